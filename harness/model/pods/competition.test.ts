import { expect, test } from 'vitest';
import { type App, big, podsOf } from '../../../test/support/workloads.ts';
import type { ClusterPods } from '../../domain/workloads/pods.ts';
import { seededRandom } from '../../util/random.ts';
import { PodRecovery } from './recovery.ts';

/** Says for each workload on w-3 whether all its pods return. Only w-1 has room, 4 cores of it. */
function returnsOf(apps: Record<string, App>, more?: Partial<ClusterPods>): readonly (boolean | undefined)[] {
  const pods = podsOf({ ...apps, filler: { on: 'w-2', requests: { cpu: 4000 } } }, more);
  const loss = { failing: new Set(['w-3']), down: new Set<string>() };
  const recovery = new PodRecovery(pods, loss, { noticeMs: 0, canSchedule: true });
  return pods.workloads.slice(0, -1).map((one) => recovery.of(one.pods, one.wanted, 'sudden').returns);
}

const app = (cpu: number, on = 'w-3'): App => ({ on, requests: { cpu } });
const OPEN = undefined;

test.each<[string, Record<string, App>, readonly (boolean | undefined)[]]>([
  ['room for one of three', { a: big('w-3'), b: big('w-3'), c: big('w-3') }, [OPEN, OPEN, OPEN]],
  ['room for two of three', { a: app(2000), b: app(2000), c: app(2000) }, [OPEN, OPEN, OPEN]],
  [
    'a pod without requests fits in any order',
    { a: big('w-3'), b: app(0), c: big('w-3') },
    [OPEN, true, OPEN],
  ],
  ['all fit', { a: app(2000), b: app(1000, 'w-3 w-3') }, [true, true]],
  ['a pod that never fits is no rival', { a: app(5000), b: big('w-3') }, [false, true]],
  ['too many replicas fit in no order', { a: big('w-3'), b: big('w-3 w-3') }, [OPEN, false]],
  [
    'a pod that is evicted sooner gets the room',
    { a: big('w-3'), b: { ...big('w-3'), tolerations: [] }, c: big('w-3') },
    [false, true, false],
  ],
])('%s', (_, apps, expected) => {
  expect(returnsOf(apps)).toEqual(expected);
});

test('a pod may not return if the pod of its webhook competes', () => {
  const selector = { matchLabels: { app: 'c' } };
  const guard = {
    name: 'guard',
    namespaces: ['shop'],
    selector,
    isConditional: false,
    backends: ['shop/hook-0'],
  };
  const apps = { a: app(2000), hook: app(2000), b: app(2000), c: app(0) };
  expect(returnsOf(apps, { webhooks: [guard] })).toEqual([OPEN, OPEN, OPEN, OPEN]);
});

function ordersOf(indexes: readonly number[]): readonly (readonly number[])[] {
  if (indexes.length === 0) return [[]];
  return indexes.flatMap((first) =>
    ordersOf(indexes.filter((other) => other !== first)).map((rest) => [first, ...rest]),
  );
}

test('a certain answer holds in every order', () => {
  const random = seededRandom(1);
  const wrong = Array.from({ length: 300 }).flatMap(() => {
    const sizes = Array.from(
      { length: 3 + Math.floor(3 * random()) },
      () => 250 * Math.ceil(16 * random() ** 2),
    );
    const answers = returnsOf(Object.fromEntries(sizes.map((cpu, index) => [`app${index}`, app(cpu)])));
    const holdsIn = (order: readonly number[]): boolean => {
      let free = 4000;
      return order.every((index) => {
        const fits = (sizes[index] ?? 0) <= free;
        if (fits) free -= sizes[index] ?? 0;
        return (answers[index] ?? fits) === fits;
      });
    };
    return ordersOf([...sizes.keys()]).every(holdsIn) ? [] : `${sizes.join()}: ${answers.join()}`;
  });
  expect(wrong).toEqual([]);
});
