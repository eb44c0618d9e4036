import { describe, expect, test } from 'vitest';
import { STACKED, STACKED_INSTANCES } from '../../../test/fixtures/runs/found-topology.ts';
import { designOf } from '../../advise/predict.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { explainError, UsageError } from '../../util/errors.ts';
import { findTopologyProblems } from './rules.ts';
import {
  type Design,
  parseChanges,
  presentSettingValues,
  changesThatLowerTo,
  requireApplicableChanges,
  SETTING_NAMES,
  formatSettingValue,
  applySettingChanges,
} from './settings.ts';
import { requireDescribedTopology } from './topology.ts';

const reference = designOf(loadTopology().topology);
const kubeVip = designOf(loadTopology('kube-vip').topology);

function changed(text: string, design = reference): Design {
  return applySettingChanges(design, parseChanges([text]));
}

const CHANGES = [
  ['keepalived.advertInterval=500ms', 0.5],
  ['keepalived.garpMasterRefresh=0s', 0],
  ['keepalived.check.interval=1s', 1],
  ['keepalived.check.fall=2', 2],
  ['keepalived.check.rise=3', 3],
  ['keepalived.check.weight=-50', -50],
  ['vip.leaseDuration=18s', 18],
  ['vip.renewDeadline=8s', 8],
  ['vip.retryPeriod=1s', 1],
  ['etcd.electionTimeout=2s', 2000],
  ['etcd.heartbeatInterval=50ms', 50],
  ['etcd.members=3', 3],
] as const;

describe.each(CHANGES)('%s', (text, value) => {
  const [change] = parseChanges([text]);
  const before = text.startsWith('vip.') ? kubeVip : reference;
  const design = changed(text, before);

  test('has its value in the changed design, which holdfast can build', () => {
    expect(change).toMatchObject({ value, text });
    if (change) expect(presentSettingValues(design, change.name)).toEqual([value]);
    if (change) expect(presentSettingValues(before, change.name)).not.toEqual([value]);
    expect(findTopologyProblems(requireDescribedTopology(design.topology), 'lab')).toEqual([]);
  });

  test('is the same in the topology and in the keepalived.conf files of a lab', () => {
    // Only version 2 has authentication.
    const plain = ({ instances }: Design): unknown =>
      instances.map((one) => ({ ...one, authentication: '' }));
    expect(plain(design)).toEqual(plain(designOf(requireDescribedTopology(design.topology))));
  });
});

test('every setting is tested, and named like in a change', () => {
  expect(CHANGES.map(([text]) => text.split('=')[0])).toEqual(SETTING_NAMES);
  expect(formatSettingValue('keepalived.advertInterval', 0.3)).toBe('300ms');
  expect(formatSettingValue('etcd.electionTimeout', 500)).toBe('500ms');
});

test.each([
  [
    'keepalived.advertIntervall=1s',
    'unknown setting "keepalived.advertIntervall"; available: keepalived.adv',
  ],
  [
    'keepalived.advertInterval',
    'keepalived.advertInterval: found no value, expected a duration\n→ example: ',
  ],
  [
    'keepalived.advertInterval=0.5',
    'found 0.5, expected a duration\n→ example: keepalived.advertInterval=500ms',
  ],
  ['keepalived.advertInterval=1.234s', 'found 1.234s, expected whole seconds from 1 to 255, or hundredths'],
  ['keepalived.check.interval=1500ms', 'found 1500ms, expected a whole number from 1 to 3600 (seconds)'],
  ['keepalived.check.fall=2s', 'found 2s, expected a whole number'],
  ['etcd.electionTimeout=1m', 'found 1m, expected a whole number from 1 to 50000 (milliseconds)'],
  ['etcd.members=9', 'found 9, expected a whole number of up to 7 members'],
  ['etcd.members=3,etcd.members=5', 'etcd.members has two values'],
])('%s is refused', (text, message) => {
  const refused = (): unknown => parseChanges([text]);
  expect(refused).toThrow(UsageError);
  try {
    refused();
  } catch (thrown) {
    expect(explainError(thrown)).toContain(message);
  }
});

test('etcd refuses an election timeout of less than five heartbeats', () => {
  const [problem, ...others] = findTopologyProblems(
    requireDescribedTopology(changed('etcd.electionTimeout=300ms').topology),
    'lab',
  );
  expect(problem?.text).toContain('found 300, expected at least 5 heartbeat intervals of 100 ms');
  expect(others).toEqual([]);
  const both = changed('etcd.electionTimeout=300ms,etcd.heartbeatInterval=60ms');
  expect(findTopologyProblems(requireDescribedTopology(both.topology), 'lab')).toEqual([]);
});

test('a third etcd member has a host like that of the topology three-etcd', () => {
  const { hosts } = loadTopology('three-etcd').topology;
  expect(changed('etcd.members=3').topology.hosts).toEqual(hosts);
  expect(() => changed('etcd.members=1')).toThrow('expected more than the 2 of reference');
});

test('an attached cluster has the changed election timeout instead of that of its survey', () => {
  const attached = { topology: STACKED, instances: STACKED_INSTANCES };
  const { topology } = changed('etcd.electionTimeout=500ms', attached);
  expect(topology.cluster?.timers.etcdElection?.value).toBe(500);
  expect(presentSettingValues(attached, 'etcd.heartbeatInterval')).toEqual([]);
});

test.each([
  ['keepalived.advertInterval=500ms', kubeVip, 'keepalived does not manage the VIP of kube-vip'],
  ['vip.leaseDuration=18s', reference, 'kube-vip does not manage the VIP of reference'],
  [
    'vip.leaseDuration=10s',
    kubeVip,
    'vip.leaseDuration: found 10, expected more than the renew deadline of 10 s',
  ],
  [
    'vip.retryPeriod=9s',
    kubeVip,
    'vip.renewDeadline: found 10, expected more than 1.2 times the retry period',
  ],
])('%s is refused for a cluster that cannot use it', (text, design, message) => {
  expect(() => requireApplicableChanges(design, parseChanges([text]))).toThrow(message);
});

test('an attached cluster has the changed lease instead of that of its survey', () => {
  const lease = { name: 'plndr-cp-lock', durationS: 15, retryPeriodS: 2 };
  const vip = { by: 'kube-vip', lease } as const;
  const topology = { ...STACKED, ...(STACKED.cluster && { cluster: { ...STACKED.cluster, vip } }) };
  const attached = { topology, instances: [] };
  expect(changed('vip.retryPeriod=1s', attached).topology.cluster?.vip.lease).toEqual({
    ...lease,
    retryPeriodS: 1,
  });
  // Older records do not have it.
  expect(presentSettingValues(attached, 'vip.renewDeadline')).toEqual([]);
});

test('only larger values are reduced', () => {
  const wanted = { 'keepalived.advertInterval': 1, 'keepalived.check.interval': 1 } as const;
  expect(changesThatLowerTo(wanted, reference).map(({ text }) => text)).toEqual([
    'keepalived.check.interval=1s',
  ]);
});
