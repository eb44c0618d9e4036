// Following a remedy ends its finding, and brings no other. test/night/remedies gives the same files to the real programs.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadTopology } from '../../../../harness/config/read-topology.ts';
import { lintEtcdVersion } from '../../../../harness/lint/cluster/etcd-versions.ts';
import { LINT_RULES } from '../../../../harness/lint/index.ts';
import { describeRecommendedLease } from '../../../../harness/model/kube-vip-settings.ts';
import { DAEMON_SET, edited, findingsIn, times } from './files.ts';
import { ROOT } from '../../../support/manual.ts';
import { OF_INSTALLERS, OF_NGINX } from './installer-remedies.ts';
import { OF_CHECK_SCRIPTS, OF_HAPROXY, OF_KEEPALIVED, WITHOUT_ANONYMOUS } from './remedies.ts';
import { OF_CLUSTERS, OF_KUBE_VIP } from './yaml-remedies.ts';

const REMEDIES = [
  ...OF_HAPROXY,
  ...WITHOUT_ANONYMOUS,
  ...OF_KEEPALIVED,
  ...OF_CHECK_SCRIPTS,
  ...OF_KUBE_VIP,
  ...OF_CLUSTERS,
  ...OF_NGINX,
  ...OF_INSTALLERS,
];

test.each(REMEDIES)('$id: $says', ({ id, says, before, after }) => {
  expect(findingsIn(before)).toContainEqual(
    expect.objectContaining({ id, remedy: expect.stringContaining(says) }),
  );
  expect(findingsIn(after)).toEqual([]);
});

test.each(REMEDIES)('$id is at most as severe as its rule says', ({ before }) => {
  const order = ['note', 'weakness', 'mistake'];
  for (const { id, severity } of findingsIn(before))
    expect(order.indexOf(severity), id).toBeLessThanOrEqual(
      order.indexOf(LINT_RULES.get(id)?.severity ?? ''),
    );
});

test('every finding in files has such a test, unless its remedy changes no file', () => {
  const ids = [...LINT_RULES.values()].filter(({ needs }) => needs.includes('files')).map(({ id }) => id);
  expect(new Set(ids.filter((id) => !REMEDIES.some((one) => one.id === id)))).toEqual(
    new Set(['balancer-needs-folder', 'etcd-on-masters', 'not-read']),
  );
});

test.each(['3.4.3', '3.4.23', '3.5.0', '3.5.5', '3.5.16', '3.6.0', '3.6.8'])(
  'the upgrade of etcd %s has no known defect',
  (version) => {
    const [finding] = lintEtcdVersion({ host: 'a', version }, true);
    const [, next = version] = /upgrade to (\S+)/.exec(finding?.remedy ?? '') ?? [];
    expect(next).not.toBe(version);
    expect(lintEtcdVersion({ host: 'a', version: next }, true)).toEqual([]);
  },
);

test('lint accepts the leases that the manual and the causes recommend', () => {
  const pages = readdirSync(join(ROOT, 'docs')).filter((name) => name.endsWith('.md'));
  const causes = describeRecommendedLease(loadTopology('kube-vip').topology)?.settings;
  const text = [causes, ...pages.map((name) => readFileSync(join(ROOT, 'docs', name), 'utf8'))].join();
  const leases = [
    ...text.matchAll(/vip_leaseduration=(\d+).*?vip_renewdeadline=(\d+).*?vip_retryperiod=(\d+)/gs),
    // The table in findings.md, whose first column is the election timeout.
    ...text.matchAll(/^\| \d+ s \(.*\| (\d+) +\| (\d+) +\| (\d+) +\|$/gm),
  ];
  expect(leases.length).toBeGreaterThan(2);
  for (const [, ...seconds] of leases)
    expect(
      findingsIn({ 'kube-vip.yaml': edited(DAEMON_SET, times(18, 8, 1), times(...seconds.map(Number))) }),
    ).toEqual([]);
  expect(text).not.toContain('KUBERNETES_SERVICE_HOST=127.0.0.1');
});
