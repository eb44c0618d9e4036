import { expect, test } from 'vitest';
import type { FaultPrepared, ProbeDefinition } from './events.ts';
import { upgradeStoredEvent } from './upgrade.ts';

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
