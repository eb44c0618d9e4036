import type { V1Pod } from '@kubernetes/client-node';
import { expect, it } from 'vitest';
import { isPodReady } from './readiness.ts';

const running = { started: true, state: { running: {} } };

/** What the API sends. */
function pod(ready: string, containerStatuses: readonly object[], readinessProbe?: object): object {
  const conditions = [{ type: 'Ready', status: ready }];
  return { spec: { containers: [{ readinessProbe }] }, status: { conditions, containerStatuses } };
}

it.each([
  ['is ready as kubelet says', pod('True', []), true],
  ['is ready when its container has started, before kubelet says so', pod('False', [running]), true],
  ['is not ready when only its readiness probe is missing', pod('False', [running], {}), false],
  ['is not ready before its startup probe has passed', pod('False', [{ ...running, started: false }]), false],
  ['is not ready when its container has ended', pod('False', [{ ...running, state: {} }]), false],
  ['is not ready without a container', pod('False', []), false],
  ['is not ready without a status', {}, false],
])('a pod %s', (_, seen, expected) => {
  expect(isPodReady(JSON.parse(JSON.stringify(seen)) as V1Pod)).toBe(expected);
});
