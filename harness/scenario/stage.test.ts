import { describe, expect, test, vi } from 'vitest';
import { fakeLab, type FakeLab } from '../../test/support/hosts/fake-lab.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { loadTopology } from '../config/read-topology.ts';
import type { JournalEvent } from '../record/events.ts';
import { LiveState } from '../record/live-state.ts';
import { clockOriginNow, createRunClock } from '../util/clock.ts';
import type { ExecuteScenarioOptions } from './context.ts';
import { scenario, type ScenarioDefinition } from './definition.ts';
import { FaultInjector } from './injections.ts';
import { ScenarioBodyRunner } from './stage.ts';
import type { FailoverTester } from './survivor.ts';

const { topology } = loadTopology();
const MASTER2 = '10-10-102-92.master';
const HOUR_MS = 3_600_000;

function withBody(
  body: (stage: Parameters<ScenarioDefinition<'off'>['body']>[0]) => Promise<unknown>,
): ScenarioDefinition {
  return scenario({
    hypothesis: '',
    faults: { off: { fault: 'power-off', target: 'master2' } },
    body: async (stage) => void (await body(stage)),
  });
}

async function eventsOf(
  definition: ScenarioDefinition,
  durationMs?: number,
  lab: FakeLab = fakeLab(topology),
  ask = (): Promise<void> => Promise.resolve(),
): Promise<readonly JournalEvent[]> {
  lab.observer.when('sh -c', {});
  const events: JournalEvent[] = [];
  const recorder = { append: (event: JournalEvent): void => void events.push(event) };
  const clock = createRunClock(clockOriginNow());
  const injections = new FaultInjector(lab, recorder, clock, { policy: {}, losesQuorum: true });
  const options = {
    name: 'mine',
    iteration: 1,
    seed: 1,
    definition,
    durationMs,
    testbed: { descriptor: { topology } },
    recorder,
    clock,
    signal: new AbortController().signal,
    measuring: { live: new LiveState() },
  };
  const survivor = { ask };
  await new ScenarioBodyRunner(
    options as ExecuteScenarioOptions,
    { topology } as Cluster,
    injections,
    survivor as FailoverTester,
  ).run();
  await injections.healAll();
  return events;
}

function lengthMs(events: readonly JournalEvent[]): number {
  const [injected, healed] = ['fault.injected', 'fault.healed'].map((wanted) =>
    events.find(({ type }) => type === wanted),
  );
  // The event is written after the fault's time has begun to count.
  return (healed?.atMs ?? NaN) - (injected?.type === 'fault.injected' ? injected.fromMs : NaN);
}

test('the body learns from the model whether its faults take the quorum', async () => {
  const answers: boolean[] = [];
  const definition = scenario({
    hypothesis: '',
    faults: {
      standby: { fault: 'power-off', target: 'master2' },
      member: { fault: 'power-off', target: 'node1' },
    },
    async body({ inject, isQuorumLost }) {
      for (const fault of ['standby', 'member'] as const) {
        await inject(fault);
        answers.push(isQuorumLost());
      }
    },
  });
  await eventsOf(definition);
  expect(answers).toEqual([false, true]);
});

test.each([
  [
    -5_000,
    [
      expect.stringMatching(
        /^power-off on 10-10-102-92.master began \d+\.\d s later than the scenario says$/,
      ),
    ],
  ],
  [0, []],
])('a fault that was due in %d ms is reported if it is late', async (delayMs, late) => {
  const events = await eventsOf(withBody(({ injectAfter }) => injectAfter(delayMs, 'off')));
  const caveats = events.flatMap((one) => (one.type === 'note' && one.isCaveat ? one.text : []));
  expect(caveats.filter((text) => text.includes('later'))).toEqual(late);
});

describe('--for', () => {
  test('prolongs a fault, whether the body or its end heals it', async () => {
    for (const body of [
      withBody(({ inject }) => inject('off')),
      withBody(async ({ inject }) => (await inject('off')).heal()),
    ])
      expect(lengthMs(await eventsOf(body, 300))).toBeGreaterThan(290);
  });

  test('shortens a fault', async () => {
    const definition = withBody(async ({ inject, observe, kubernetesReacts }) => {
      await inject('off');
      await observe(HOUR_MS);
      await kubernetesReacts();
    });
    expect(lengthMs(await eventsOf(definition, 50))).toBeLessThan(HOUR_MS);
  });

  test('is left to a body that reads it', async () => {
    const definition = withBody(({ inject, durationMs }) =>
      inject(durationMs === HOUR_MS ? 'off' : ('' as 'off')),
    );
    expect(lengthMs(await eventsOf(definition, HOUR_MS))).toBeLessThan(HOUR_MS);
  });

  test('is said to have no effect without a fault', async () => {
    const definition = withBody(() => Promise.resolve());
    expect(await eventsOf(definition, HOUR_MS)).toMatchObject([
      { text: expect.stringContaining('--for has no effect on mine') as string },
    ]);
    expect(await eventsOf(definition)).toEqual([]);
  });
});

describe('before a fault is healed', () => {
  test('it is confirmed once more', async () => {
    const events = await eventsOf(withBody(async ({ inject }) => (await inject('off')).heal()));
    expect(events.slice(-3)).toMatchObject([
      { type: 'fault.evidence' },
      { type: 'fault.remained', evidence: [{ holds: true }] },
      { type: 'fault.healed' },
    ]);
  });

  test('a fault that began during its waits gets the same waits', async () => {
    const [done, secondFault] = [[] as string[], Promise.withResolvers<undefined>()];
    const definition = scenario({
      hypothesis: '',
      faults: {
        first: { fault: 'power-off', target: 'master2' },
        second: { fault: 'power-off', target: 'node1' },
      },
      async body({ inject }) {
        const first = await inject('first');
        done.push('healing');
        const healed = first.heal();
        await vi.waitUntil(() => done.at(-1) === 'asked');
        await inject('second');
        done.push('second');
        secondFault.resolve(undefined);
        await healed;
        done.push('healed');
      },
    });
    await eventsOf(definition, undefined, undefined, async () => {
      if (done[done.push('asked') - 2] === 'healing') await secondFault.promise;
    });
    expect(done.join(' ')).toContain('second asked healed');
  });

  test('a host that was switched on meanwhile is noticed', async () => {
    const lab = fakeLab(topology);
    const events = await eventsOf(
      withBody(({ inject }) => inject('off').then(() => lab.power(MASTER2).on())),
      undefined,
      lab,
    );
    expect(events.at(-2)).toMatchObject({
      type: 'fault.remained',
      evidence: [{ holds: false, detail: `${MASTER2} is on` }],
    });
  });
});
