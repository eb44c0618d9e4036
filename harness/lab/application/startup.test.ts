import { expect, test } from 'vitest';
import { listingApi, podWith } from '../../../test/support/application.ts';
import { createStartupPoller } from './startup.ts';

const crashing = (restarts: number): object =>
  podWith({ name: 'web' }, { terminated: { exitCode: 1 } }, restarts);
const starting = podWith({ name: 'db' }, { running: {} });
const justRestarted = {
  ...crashing(1),
  status: {
    conditions: [{ type: 'Ready', status: 'True' }],
    containerStatuses: [
      {
        ready: true,
        restartCount: 1,
        state: {
          running: {
            get startedAt() {
              return new Date();
            },
          },
        },
      },
    ],
  },
};
const unschedulable = {
  ...crashing(0),
  status: { conditions: [{ reason: 'Unschedulable', message: 'no volume' }] },
};
const job = { metadata: { namespace: 'shop', name: 'migrate' }, spec: {}, status: { phase: 'Running' } };

test.each([
  [
    'a missing image',
    [[podWith({ name: 'web' }, { waiting: { reason: 'ErrImagePull' } }), starting]],
    ['shop/web'],
  ],
  ['a pod that keeps crashing', [[crashing(0)], [crashing(2)]], ['shop/web']],
  ['a pod that is ready between its crashes', [[crashing(0)], [justRestarted], [crashing(2)]], ['shop/web']],
  ['no node for a short time', Array(2).fill([unschedulable, starting]), []],
  ['no node for a long time', Array(4).fill([unschedulable, starting]), ['shop/web']],
  ['a long back-off', [[crashing(5)], [crashing(5)]], []],
  [
    'crashes while another pod starts',
    [
      [crashing(0), starting],
      [crashing(5), starting],
    ],
    [],
  ],
  ['crashes until another pod is ready', [[crashing(0), starting], [crashing(5)]], []],
  [
    'crashes while a Job runs',
    [
      [crashing(0), job],
      [crashing(5), job],
    ],
    [],
  ],
  ['a slow start after crashes', [[crashing(0)], [podWith({ name: 'web' }, { running: {} }, 3)]], []],
])('what is stuck with %s', async (_, states, expected) => {
  const cluster = { pods: [] as object[], nowMs: 0 };
  const poll = createStartupPoller(listingApi(cluster), 15_000, () => cluster.nowMs);
  let stuck: readonly string[] = [];
  for (const pods of states) {
    Object.assign(cluster, { pods, nowMs: cluster.nowMs + 20_000 });
    stuck = (await poll()).stuck.map(({ name }) => name);
  }
  expect(stuck).toEqual(expected);
});
