import { expect, test } from 'vitest';
import type { FaultPrepared, ProbeDefinition } from './events.ts';
import { loadTopology } from '../config/read-topology.ts';
import { describeUntested } from '../domain/topology/owners.ts';
import { upgradeStoredEvent, upgradeStoredTestbed } from './upgrade.ts';

const api: ProbeDefinition = {
  name: 'api-read-quorum',
  kind: 'https',
  url: 'https://10.10.102.21:6443/api/v1/namespaces/holdfast/configmaps/holdfast-probe',
  connection: 'reused',
  capability: 'api-read',
  intervalMs: 200,
  timeoutMs: 1000,
};
const powerOff: FaultPrepared = {
  type: 'fault.prepared',
  atMs: 1,
  id: 'f1',
  kind: 'power-off',
  target: 'master1',
  params: {},
  limitMs: 60_000,
};

test('probes get the host that they are about, and whether they read from the cache', () => {
  const cached = { ...api, url: 'https://10.10.102.21:6443/api/v1/configmaps?limit=1&resourceVersion=0' };
  const dns: ProbeDefinition = { ...api, kind: 'dns', capability: 'dns', from: 'node1' };
  const apiserver: ProbeDefinition = { ...api, capability: 'apiserver', host: 'master1' };
  const probes = [api, cached, dns, apiserver];
  expect(upgradeStoredEvent({ type: 'probes.started', atMs: 1, probes })).toEqual({
    type: 'probes.started',
    atMs: 1,
    probes: [api, { ...cached, cached: true }, { ...dns, host: 'node1' }, apiserver],
  });
});

test('the end of probes was ordered if its text says so', () => {
  const ended = (reason: string): object => ({ type: 'probes.stopped', atMs: 1, reason });
  const ordered = (reason: string): unknown => upgradeStoredEvent(ended(reason) as never);
  expect(ordered('stopped by the harness')).toMatchObject({ ordered: true });
  expect(ordered('SIGTERM')).toMatchObject({ ordered: false });
});

test('a power cut gets its effect', () => {
  expect(upgradeStoredEvent(powerOff)).toEqual({ ...powerOff, effect: { hostsDown: ['master1'] } });
  const own = { ...powerOff, effect: { hostsDown: ['master1'], hostsComeBack: ['master1'] } };
  const other = { ...powerOff, kind: 'something' };
  expect([own, other].map(upgradeStoredEvent)).toEqual([own, other]);
});

test.each([
  ['timed out after 15000 ms waiting for 250 ms', 'timed out after 15.0 s waiting for 250 ms'],
  ['timed out (limit 210000 ms)', 'timed out (limit 3 min 30 s)'],
  ['900–1100 ms, 50 ± 1000 ms', '900–1100 ms, 50 ± 1000 ms'],
])('the stored text "%s" is read as "%s"', (stored, read) => {
  const evidence = [{ witness: 'disk', holds: true, detail: stored }];
  expect(upgradeStoredEvent({ type: 'note', atMs: 1, text: stored })).toMatchObject({ text: read });
  expect(upgradeStoredEvent({ type: 'fault.evidence', atMs: 1, id: 'f1', evidence })).toMatchObject({
    evidence: [{ detail: read }],
  });
});

test("times in the user's notes, in log lines and in responses stay as they are", () => {
  const text = 'took 15000 ms';
  for (const event of [
    { type: 'note', atMs: 1, text, by: 'user' },
    { type: 'logs.collected', atMs: 1, lines: [{ text }], missing: [] },
    { type: 'sample', atMs: 1, ok: false, status: 500, detail: text },
  ])
    expect(upgradeStoredEvent(event as never)).toMatchObject(event);
});

test('a failed steady state gets its unmet conditions, without those that were not checked', () => {
  const findings = ['a: yes', 'b: not checked, no pods', 'c: no, not on cp-a'];
  const event = upgradeStoredEvent({ type: 'steady', atMs: 1, when: 'after', ok: false, findings });
  expect(event).toMatchObject({ unmet: ['c: no, not on cp-a'] });
});

test('collected logs get the host and name of each incomplete log', () => {
  const missing = ['cp-a, kube-vip: it logged more than 1 MiB', 'cp-b: exit code 1, sh: failed'];
  const event = upgradeStoredEvent({ type: 'logs.collected', atMs: 1, lines: [], missing });
  expect(event).toMatchObject({ incomplete: [{ host: 'cp-a', log: 'kube-vip' }] });
});

test("a stored lab whose DNS and pod network were replaced is not taken for the user's own", () => {
  const outcome = { hasLeftCluster: true, standIns: ['an empty manifest'] };
  const topology = { ...loadTopology('stacked').topology, userFiles: { hosts: {} }, provision: { outcome } };
  expect(describeUntested(upgradeStoredTestbed({ topology } as never).topology as never)).toBe(
    'Not tested: your pod network and DNS (holdfast supplied its own); what the lab replaced, which had an empty manifest.',
  );
});
