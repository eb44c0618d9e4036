import { expect, test } from 'vitest';
import { parseApplicationLogs } from './application-logs.ts';

const SENTINEL = `/var/log/pods/shop_redis-server-0_6f1c/sentinel/0.log
2027-01-05T06:00:01.5Z stdout F +switch-master mymaster`;

test('each line gets its pod and container, and a file that two workloads match counts once', () => {
  const output = `${SENTINEL}
/var/log/pods/shop_redis-haproxy-7d-x_77aa/haproxy/1.log.20270105-055900
2027-01-05T06:00:02Z stderr F /var/log/pods/a_b_c/d/0.log
${SENTINEL}`;
  expect(parseApplicationLogs(output)).toMatchObject([
    { pod: 'shop/redis-server-0', container: 'sentinel', text: '+switch-master mymaster' },
    { pod: 'shop/redis-haproxy-7d-x', container: 'haproxy', epochMs: Date.parse('2027-01-05T06:00:02Z') },
  ]);
});
