// Findings about running clusters, from what holdfast reads of them.
import { describe, expect, test } from 'vitest';
import type { EtcdStatus, RequiredWebhook } from '../../domain/inspection.ts';
import type { EtcdMember } from '../../domain/snapshot.ts';
import { applyRules } from '../index.ts';
import { lintCertificates } from './certificates.ts';
import { lintEtcd } from './etcd.ts';
import { lintWebhooks } from './webhooks.ts';

const DAY_MS = 86_400_000;
const NOW_MS = Date.parse('2026-12-24T12:00:00Z');

describe('a certificate', () => {
  test.each([
    ['of a year that expired yesterday', 365, -1, false, ['mistake certificate-expired']],
    ['of a year with 20 days left', 365, 20, false, ['weakness certificate-expires']],
    ['of a year with 40 days left', 365, 40, false, []],
    // kubelet renews its own this late.
    ['of a day with 3 hours left', 1, 3 / 24, false, []],
    ['of an authority with 100 days left', 3650, 100, true, ['weakness certificate-expires']],
    ['of an authority with 200 days left', 3650, 200, true, []],
  ])('%s', (_, days, leftDays, isCa, expected) => {
    const untilMs = NOW_MS + leftDays * DAY_MS;
    const certificate = { where: 'cp-1:/a.crt', isCa, untilMs, fromMs: untilMs - days * DAY_MS };
    const findings = lintCertificates([certificate], NOW_MS);
    expect(findings.map(({ id, severity }) => `${severity} ${id}`)).toEqual(expected);
  });

  test('is reported with its day', () => {
    const [finding] = lintCertificates(
      [{ where: 'a', isCa: false, fromMs: 0, untilMs: Date.parse('2027-01-05T08:00:00Z') }],
      NOW_MS,
    );
    expect(finding?.what).toBe('a certificate expires on 2027-01-05, in 11 days');
  });
});

const MIB = 1024 ** 2;
const HEALTHY: EtcdStatus = {
  members: ['a', 'b', 'c'].map((host) => {
    return { host, version: '3.6.9', sizeBytes: 50 * MIB, usedBytes: 40 * MIB, quotaBytes: 2048 * MIB };
  }),
  alarms: [],
};
const withVersion = (...versions: readonly string[]): Partial<EtcdStatus> => ({
  members: HEALTHY.members.map((member, index) => ({ ...member, version: versions[index] ?? '3.6.9' })),
});
const [FIRST] = HEALTHY.members;
const full = (usedMib: number): Partial<EtcdStatus> => ({
  members: FIRST ? [{ ...FIRST, sizeBytes: 1800 * MIB, usedBytes: usedMib * MIB }] : [],
});

test.each<[string, Partial<EtcdStatus>, string[]]>([
  ['healthy', {}, []],
  ['full', { alarms: [{ alarm: 'NOSPACE', host: 'a' }] }, ['mistake etcd-alarm']],
  ['nearly full', full(1700), ['weakness etcd-nearly-full']],
  ['in the middle of an upgrade', withVersion('3.6.10'), ['weakness etcd-versions-differ']],
  [
    'of a version that loses consistency',
    withVersion('3.5.1', '3.5.1', '3.5.1'),
    Array(3).fill('mistake etcd-loses-consistency'),
  ],
  [
    'of a version that cannot go to 3.6',
    withVersion('3.5.25', '3.5.25', '3.5.25'),
    Array(3).fill(['note etcd-stale-after-pause', 'note etcd-before-3.6']).flat(),
  ],
  ['of the last 3.5', withVersion('3.5.30', '3.5.30', '3.5.30'), []],
])('an etcd that is %s', (_, change, expected) => {
  const { findings } = applyRules({ etcdStatus: { ...HEALTHY, ...change } });
  expect(findings.map(({ id, severity }) => `${severity} ${id}`)).toEqual(expected);
});

test('a defragmentation is recommended only if it helps', () => {
  const remedies = [1700, 300].map((usedMib) => lintEtcd({ ...HEALTHY, ...full(usedMib) })[0]?.remedy);
  expect(remedies[0]).not.toContain('defragment');
  expect(remedies[1]).toContain('only 300 MiB are in use: defragment');
});

test.each<[string, Partial<RequiredWebhook>, string]>([
  ['is ready', {}, 'weakness webhook-blocks-recovery'],
  ['has no pod', { readyOn: [] }, 'mistake webhook-without-backend'],
  ['has conditions', { isConditional: true }, 'note webhook-blocks-recovery'],
  ['is outside', { service: undefined, readyOn: undefined }, 'weakness webhook-blocks-recovery'],
])('a webhook that %s', (_, change, expected) => {
  const webhook = {
    name: 'w',
    where: 'w',
    blocks: ['nodes'],
    service: 'ns/w',
    readyOn: ['a', 'b'],
    isConditional: false,
  };
  const [finding] = lintWebhooks([{ ...webhook, ...change }]);
  expect(`${finding?.severity} ${finding?.id}`).toBe(expected);
  expect(finding?.consequence).toContain('nodes');
});

test.each<[readonly string[] | undefined, string[]]>([
  [['a', 'b'], []],
  [['a', 'a'], ['webhook-on-one-node']],
  [[''], []],
  [[], ['webhook-without-backend']],
  [undefined, []],
])('a webhook for the pods of applications that is ready on %j', (readyOn, ids) => {
  const webhook = { name: 'w', where: 'w', blocks: [], service: 'ns/w', readyOn, isConditional: false };
  expect(lintWebhooks([webhook]).map(({ id }) => id)).toEqual(ids);
});

describe('what is broken now', () => {
  const member = (host: string, more: Partial<EtcdMember> = {}): EtcdMember => ({
    id: host,
    name: host,
    host,
    isVoter: true,
    health: 'healthy',
    ...more,
  });
  const [DOWN, NO_LEADER] = [
    { broken: 'does not answer' },
    { broken: 'is not healthy (RAFT NO LEADER)', cause: 'reports-unhealthy' },
  ] as const;

  test.each<[string, readonly EtcdMember[], string[]]>([
    ['a member that is down', [member('a'), member('b', { health: DOWN })], ['b']],
    ['a learner', [member('a'), member('b', { isVoter: false })], ['b']],
    [
      'a member that never started',
      [
        member('a'),
        member('a', {
          name: 'https://d:2380',
          health: { broken: 'has never started', cause: 'never-started' },
        }),
      ],
      ['https://d:2380'],
    ],
    [
      'a member that has only lost its leader',
      [member('a', { health: NO_LEADER }), member('b', { health: DOWN })],
      ['b'],
    ],
  ])('%s', (_, etcd, places) => {
    expect(applyRules({ etcd }).findings.map(({ id, where }) => [id, where])).toEqual(
      places.map((where) => ['etcd-member-missing', where]),
    );
  });

  test('an apiserver without its member is no finding of its own', () => {
    const { findings } = applyRules({
      etcd: [member('a'), member('b', { health: DOWN })],
      apiservers: [
        { host: 'a', health: DOWN },
        { host: 'b', health: DOWN },
      ],
    });
    expect(findings.map(({ id, where }) => `${id} ${where}`)).toEqual([
      'etcd-member-missing b',
      'apiserver-not-ready a',
    ]);
  });
});
