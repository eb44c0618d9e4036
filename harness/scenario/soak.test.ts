import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { seededRandom } from '../util/random.ts';
import { performSchedule, type SoakChoice, soakSchedule } from './soak.ts';

const CHOICES: readonly SoakChoice[] = [
  { fault: 'power-off', on: ['master1', 'master2', 'master3'] },
  { fault: 'kill kubelet', on: ['master1', 'node1'] },
];

function schedule(seed: number, durationMs: number): ReturnType<typeof soakSchedule> {
  return soakSchedule(CHOICES, { durationMs, random: seededRandom(seed) });
}

describe('the schedule of a soak', () => {
  it('depends only on the seed', () => {
    expect(schedule(7, 600_000)).toEqual(schedule(7, 600_000));
    expect(schedule(7, 600_000)).not.toEqual(schedule(8, 600_000));
  });

  it('starts the same for any duration', () => {
    const short = schedule(7, 120_000);
    expect(schedule(7, 600_000).slice(0, short.length - 1)).toEqual(short.slice(0, -1));
  });

  it.each(Array.from({ length: 50 }, (_, seed) => seed))(
    'for seed %i never has two faults on one host',
    (seed) => {
      const planned = schedule(seed, 600_000);
      expect(planned.length).toBeGreaterThan(20);
      for (const one of planned) {
        expect(one.untilMs).toBeGreaterThan(one.fromMs);
        expect(one.untilMs).toBeLessThanOrEqual(600_000);
        const others = planned.filter(
          (other) => other !== one && other.fromMs <= one.fromMs && other.untilMs > one.fromMs,
        );
        expect(others.length).toBeLessThanOrEqual(1);
        expect(others.map(({ host }) => host)).not.toContain(one.host);
      }
      const overlapping = planned.filter(
        (one, index) => (planned[index + 1]?.fromMs ?? Infinity) < one.untilMs,
      );
      expect(overlapping.length).toBeGreaterThan(0);
    },
  );

  it('uses all faults and targets', () => {
    const used = new Set(schedule(1, 3_600_000).map(({ fault, host }) => `${fault} ${host}`));
    expect(used.size).toBe(5);
  });

  it('is an error if the duration is too short', () => {
    expect(() => schedule(7, 5_000)).toThrow('5.0 s is too short');
  });
});

describe('performing a schedule', () => {
  type Schedule = Parameters<typeof performSchedule>[1];
  const planned: Schedule = [
    { fault: 'freeze', host: 'x', fromMs: 0, untilMs: 60 },
    { fault: 'delay', host: 'y', fromMs: 30, untilMs: 90 },
  ];

  /** Performs it on a clock of its own. Returns what was done, and at which millisecond. */
  async function perform(
    schedule: Schedule,
    { unhealable, healingMs = 0 }: { readonly unhealable?: string; readonly healingMs?: number } = {},
  ): Promise<readonly string[]> {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const startedMs = performance.now();
    const done: string[] = [];
    const log = (what: string): void => void done.push(`${performance.now() - startedMs} ms: ${what}`);
    const performed = performSchedule(
      {
        inject: (fault, host) => {
          log(`inject ${fault} on ${host}`);
          const heal = async (): Promise<void> => {
            if (fault === unhealable) throw new Error('no');
            if (healingMs > 0) await new Promise((resolve) => setTimeout(resolve, healingMs));
            log(`heal ${fault}`);
          };
          return Promise.resolve({ id: fault, targets: [], leadMs: 0, heal });
        },
        observe: (durationMs) => new Promise((resolve) => setTimeout(resolve, durationMs)),
        note: () => undefined,
      },
      schedule,
    ).catch((thrown: unknown) => log(String(thrown)));
    await vi.runAllTimersAsync();
    await performed;
    return done;
  }

  const injected = ['0 ms: inject freeze on x', '30 ms: inject delay on y'];

  it('keeps faults overlapping and ends when all are healed', async () => {
    expect(await perform(planned)).toEqual([...injected, '60 ms: heal freeze', '90 ms: heal delay']);
  });

  it('continues after a fault that cannot be healed, and reports it at the end', async () => {
    expect(await perform(planned, { unhealable: 'freeze' })).toEqual([
      ...injected,
      '90 ms: heal delay',
      '90 ms: AggregateError: some faults could not be healed',
    ]);
  });

  it.each([
    ['waits for a slow healing on the same host', 'x', 60, '100 ms: inject kill on x'],
    ['does not wait for a healing on another host', 'y', 60, '70 ms: inject kill on y'],
    ['does not wait for a fault that is meant to overlap', 'x', 80, '70 ms: inject kill on x'],
  ])('%s', async (_, host, untilMs, expected) => {
    const close = [
      { fault: 'freeze', host: 'x', fromMs: 0, untilMs },
      { fault: 'kill', host, fromMs: 70, untilMs: 200 },
    ];
    expect(await perform(close, { healingMs: 40 })).toContain(expected);
  });
});
