import { expect, test } from 'vitest';
import { detectStaleRead, WatchDeliveryTracker } from './answer-rules.ts';

/** Change n has the revision 11 + n. */
function rulesBrokenBy(delivered: readonly number[], unacknowledged?: number): readonly string[] {
  const account = new WatchDeliveryTracker(10);
  for (const change of [0, 1, 2, 3]) account.expect(change);
  if (unacknowledged !== undefined) account.stopExpecting(unacknowledged);
  return delivered.flatMap((change) => account.deliver(change, 11 + change)).map(({ rule }) => rule);
}

test.each([
  [[0, 1, 2, 3], []],
  [[0, 1], []],
  [[0, 1, 3], ['missed change']],
  [[0, 1, 1, 2], ['repeated change']],
  [
    [0, 2, 1, 3],
    ['missed change', 'change out of order'],
  ],
])('a watch that delivers %j breaks %j', (delivered, rules) => {
  expect(rulesBrokenBy(delivered)).toEqual(rules);
});

test('a change that was not acknowledged may arrive or not', () => {
  expect([rulesBrokenBy([0, 2], 1), rulesBrokenBy([0, 1, 2], 1)]).toEqual([[], []]);
});

test.each([
  [undefined, 1],
  [60, 0],
])('a silent watch is wrong only while its reads work (failed read: %s)', (failed, breaches) => {
  const account = new WatchDeliveryTracker(10);
  const found = Array.from({ length: 120 }, (_, change) => {
    account.expect(change);
    return account.afterRead(change === failed ? undefined : change);
  });
  expect(found.flat()).toHaveLength(breaches);
});

test.each([
  [20, 20, 0],
  [25, undefined, 0],
  [19, undefined, 1],
  [25, 19, 1],
])('after revision 20, a list at %d with an object at %s has %d breaches', (ofList, ofObject, breaches) => {
  expect(detectStaleRead({ change: 1, revision: 20, highest: 20 }, ofList, ofObject)).toHaveLength(breaches);
});
