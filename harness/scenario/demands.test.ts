import { describe, expect, it } from 'vitest';
import type { JournalEvent } from '../record/events.ts';
import { clockOriginNow, createRunClock } from '../util/clock.ts';
import { createDemand } from './demands.ts';

const NEVER = new AbortController().signal;

function recording(signal = NEVER): {
  readonly events: JournalEvent[];
  readonly demand: ReturnType<typeof createDemand>;
} {
  const events: JournalEvent[] = [];
  const recorder = { append: (event: JournalEvent): void => void events.push(event) };
  return { events, demand: createDemand(recorder, createRunClock(clockOriginNow()), signal) };
}

describe('a demand', () => {
  it('that is met in time is recorded with its duration', async () => {
    const { events, demand } = recording();
    const answers = ['3 of 6', '5 of 6', undefined];
    expect(await demand('six pods', 5_000, () => Promise.resolve(answers.shift()))).toBe(true);
    expect(events).toMatchObject([
      { type: 'demand', what: 'six pods', kept: true, found: 'as expected', limitMs: 5_000 },
    ]);
    const [event] = events;
    expect(event?.type === 'demand' ? event.atMs - event.fromMs : 0).toBeGreaterThan(400);
  });

  it('that is not met is recorded with the last finding, even if that is an error', async () => {
    const { events, demand } = recording();
    const missing = (): Promise<string> => Promise.reject(new Error('no apiserver answered'));
    expect(await demand('six pods', 300, missing)).toBe(false);
    expect(events).toMatchObject([{ kept: false, found: 'no apiserver answered' }]);
  });

  it('without a timeout is checked once', async () => {
    const { events, demand } = recording();
    let attempts = 0;
    const missing = (): Promise<string> => Promise.resolve(`asked ${(attempts += 1)} times`);
    expect(await demand('six pods', 0, missing)).toBe(false);
    expect(events).toEqual([expect.objectContaining({ found: 'asked 1 times' })]);
    expect(events[0]).not.toHaveProperty('limitMs');
  });

  it('ends when the scenario is aborted', async () => {
    const { events, demand } = recording(AbortSignal.abort(new Error('told to stop')));
    await expect(demand('six pods', 5_000, () => Promise.resolve('3 of 6'))).rejects.toThrow('told to stop');
    expect(events).toEqual([]);
  });
});
