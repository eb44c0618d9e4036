// The objects are shortened ones from Kubernetes v1.4.5 and v1.20.2.
import { expect, test } from 'vitest';
import { parseLeaderElection, lastHeartbeatMs } from './heartbeats.ts';

test('a leader is read from its lease, and in old releases from an annotation', () => {
  const spec = {
    holderIdentity: '10-10-102-92.master_4d0e6a1c',
    leaseDurationSeconds: 15,
    leaseTransitions: 2,
  };
  const record =
    '{"holderIdentity":"10-10-102-92.master","leaseDurationSeconds":15,"renewTime":"2026-12-22T11:05:01Z","leaderTransitions":2}';
  const annotations = { 'control-plane.alpha.kubernetes.io/leader': record };
  const election = { hostname: '10-10-102-92.master', durationS: 15, transitions: 2 };
  expect(parseLeaderElection({ spec })).toEqual(election);
  expect(parseLeaderElection({ metadata: { annotations } })).toEqual(election);
  expect(parseLeaderElection({}).hostname).toBeUndefined();
});

test('the last sign of a kubelet is the renewal of its lease, and in old releases the heartbeat of its node', () => {
  const at = '2026-12-22T11:05:01Z';
  const conditions = [
    { type: 'OutOfDisk', lastHeartbeatTime: '2026-12-22T11:00:00Z' },
    { type: 'Ready', lastHeartbeatTime: at },
  ];
  expect(lastHeartbeatMs({ spec: { renewTime: at } })).toBe(Date.parse(at));
  expect(lastHeartbeatMs({ status: { conditions } })).toBe(Date.parse(at));
  expect(lastHeartbeatMs({})).toBe(0);
});
