import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { InFlightSamples } from './in-flight-samples.ts';

const HEALED = 100n;

class Samples {
  readonly underWay = new InFlightSamples();
  readonly recorded: bigint[] = [];

  /** @returns a function that ends the sample */
  begin(startNs: bigint, isPod = true): (ok: boolean) => Promise<void> {
    let end: (result: { ok: boolean }) => void = () => undefined;
    const taking = new Promise<{ ok: boolean }>((resolve) => (end = resolve));
    const definition = isPod ? { name: 'new-pod', task: 'new-pod' as const } : { name: 'api' };
    this.underWay.add({ definition, startNs }, taking, () => this.recorded.push(startNs));
    return (ok) => {
      end({ ok });
      return nextTurn();
    };
  }

  /** The starts of the abandoned samples, as soon as it does not wait. */
  settle(healedNs: bigint | undefined): () => Promise<readonly bigint[] | 'waits'> {
    const settled = this.underWay.settle(healedNs).then((left) => left.map(({ startNs }) => startNs));
    return () => Promise.race([settled, nextTurn('waits' as const)]);
  }
}

describe('the end of a scenario', () => {
  test('abandons a pending pod after one that ran since the healing, and never records it', async () => {
    const samples = new Samples();
    await samples.begin(110n)(true);
    const end = samples.begin(120n);
    expect(await samples.settle(HEALED)()).toEqual([120n]);
    await end(false);
    expect(samples.recorded).toEqual([110n]);
  });

  test.each([
    ['the pod before it failed', 110n, false, 120n, true, HEALED],
    ['the pod before it was created during the fault', 90n, true, 120n, true, HEALED],
    ['a later pod has run, which would leave a gap', 130n, true, 120n, true, HEALED],
    ['every sample counts', 110n, true, 120n, true, undefined],
    ['it is no pod', 110n, true, 120n, false, HEALED],
  ])('waits for a sample if %s', async (_, otherNs, ok, startNs, isPod, healedNs) => {
    const samples = new Samples();
    await samples.begin(otherNs)(ok);
    const end = samples.begin(startNs, isPod);
    const state = samples.settle(healedNs);
    expect(await state()).toBe('waits');
    await end(false);
    expect(await state()).toEqual([]);
    expect(samples.recorded).toEqual([otherNs, startNs]);
  });
});
