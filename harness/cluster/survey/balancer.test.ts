import { expect, test } from 'vitest';
import { hostSurvey } from '../../../test/support/hosts/host-survey.ts';
import { detectBalancer } from './balancer.ts';
import type { SurveyedVip } from './vip.ts';

const VIP: SurveyedVip = {
  address: '10.0.0.10',
  prefixLength: 32,
  port: 6443,
  facts: { by: 'keepalived' },
  instances: [],
};
const haproxyCfg = `defaults
  timeout connect 10s
frontend main
  bind :9445
  default_backend masters
backend masters
  option httpchk GET /readyz
  server cp-a 10.0.0.11:6443 check check-ssl verify none inter 1s fall 2
`;

const balancers = [
  { program: 'haproxy', files: [{ path: '/haproxy.cfg', hostPath: '/haproxy.cfg', text: haproxyCfg }] },
] as const;
const MASTER = { programs: { 'kube-apiserver': { words: [] } } };

test.each([
  '-A PREROUTING -d 10.0.0.10/32 -p tcp -m tcp --dport 6443 -m comment --comment LB -j REDIRECT --to-ports 9445',
  '\t\tip daddr 10.0.0.10 tcp dport 6443 counter packets 7 bytes 420 redirect to :9445 comment "LB"',
])('HAProxy is found behind the rule %s', (rule) => {
  const { balancer } = detectBalancer([hostSurvey('cp-a', { ...MASTER, balancers, redirects: [rule] })], VIP);
  expect(balancer).toMatchObject({ port: 9445, noticeMs: expect.any(Number) as number });
  const forAnother = rule.replace('10.0.0.10', '10.0.0.100');
  expect(
    detectBalancer([hostSurvey('cp-a', { ...MASTER, balancers, redirects: [forAnother] })], VIP),
  ).toEqual({});
});
