// Folded journals of long watches: small, and with the same results as whole ones.
import { expect, test } from 'vitest';
import { sampleAt } from '../../test/fixtures/runs/sample-at.ts';
import { summarizeSamples } from '../judge/assembly/probe-results.ts';
import { countOpenShiftDisruptions } from '../judge/timeline/per-second.ts';
import { availabilityBounds, sortedByTime, streaksOf } from '../judge/timeline/streaks.ts';
import type { JournalEvent, ProbeDefinition, Sample } from './events.ts';
import { FoldingJournal, representedSampleCount } from './folding.ts';

const HOUR_MS = 3_600_000;
const PROBE: ProbeDefinition = {
  ...{ name: 'api-vip-new', kind: 'https', url: 'https://api.example.com/readyz', connection: 'new' },
  ...{ capability: 'api', intervalMs: 100, timeoutMs: 1_000 },
};

/** In the order in which they end: a timeout arrives after good samples that started later. */
function samplesOf(forMs: number, isDown: (atMs: number) => boolean): readonly Sample[] {
  const samples = Array.from({ length: forMs / 100 }, (_, index) => {
    const atMs = index * 100;
    return isDown(atMs) ? sampleAt(atMs, false, 1_000) : sampleAt(atMs, true, 5 + (index % 7));
  });
  return samples.toSorted((one, other) => one.atMs + one.durationMs - (other.atMs + other.durationMs));
}

function folded(samples: readonly Sample[]): readonly Sample[] {
  const events: JournalEvent[] = [];
  const journal = new FoldingJournal({ append: (event) => void events.push(event) });
  journal.append({ type: 'probes.started', atMs: 0, probes: [PROBE] });
  for (const sample of samples) journal.append(sample);
  journal.append({ type: 'probes.stopped', atMs: 0, ordered: true, reason: '' });
  return events.filter((event) => event.type === 'sample');
}

test('outages, availability and latencies stay the same', () => {
  const isBetween = (atMs: number, fromMs: number, toMs: number): boolean => atMs >= fromMs && atMs < toMs;
  const whole = samplesOf(
    HOUR_MS,
    (atMs) =>
      isBetween(atMs, 900_000, 909_200) ||
      isBetween(atMs, 1_800_000, 2_400_000) ||
      // Every tenth request is lost for a minute.
      (isBetween(atMs, 3_000_000, 3_060_000) && atMs % 1_000 === 0),
  );
  const some = folded(whole);
  expect(some.length).toBeLessThan(whole.length / 5);
  const resultOf = (samples: readonly Sample[]): unknown => {
    const { latencyMs, ...counts } = summarizeSamples(samples);
    expect(latencyMs).toEqual({ p50: 8, p95: 11, p99: 11, max: 11 });
    const [outages, available] = [streaksOf(samples), availabilityBounds(samples)];
    return { counts, outages, available, perSecond: countOpenShiftDisruptions(samples) };
  };
  expect(resultOf(some)).toEqual(resultOf(whole));
});

test('a gap in the samples stays visible', () => {
  const whole = samplesOf(HOUR_MS, () => false).filter(({ atMs }) => atMs < 2_000_000 || atMs > 2_000_700);
  const starts = sortedByTime(folded(whole)).map((sample) => sample.folded?.fromMs ?? sample.atMs);
  expect(starts).toContain(2_000_800);
});

test('a steady night needs little space', () => {
  const some = folded(samplesOf(12 * HOUR_MS, () => false));
  expect(some.reduce((sum, sample) => sum + representedSampleCount(sample), 0)).toBe(432_000);
  const bytes = some.reduce((sum, sample) => sum + JSON.stringify(sample).length, 0);
  expect(bytes / 12).toBeLessThan(200_000);
});
