import { describe, expect, test } from 'vitest';
import { changed, failed, isBetween } from '../../../../test/fixtures/runs/altered.ts';
import { goodRun, MOMENTS, NODES } from '../../../../test/fixtures/runs/good-run.ts';
import { NODE_AWAY, nodeCutOff } from '../../../../test/fixtures/runs/measurement-runs.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../../record/events.ts';
import { enoughSamples } from './enough-samples.ts';
import { samplersOf } from '../../timeline/measurement/samplers.ts';

describe('a prober on a node', () => {
  test('may be missing while a fault keeps its host down, and while the host boots', () => {
    const record = recordOf(nodeCutOff(NODE_AWAY.fromMs, NODE_AWAY.untilMs));
    expect(enoughSamples.judge(record)).toMatchObject({ verdict: 'pass' });
  });

  test('that exits early is expected to sample until the last prober stops', () => {
    const events = nodeCutOff(NODE_AWAY.fromMs, Infinity).map((event) =>
      event.type === 'probes.stopped' && event.from === NODES[0]
        ? { ...event, atMs: 64_400, ordered: false, reason: 'prober ended by itself: exit code 137' }
        : event,
    );
    const due = samplersOf(recordOf(events)).map(({ from, dueUntilMs }) => [from, dueUntilMs]);
    expect(due).toContainEqual([NODES[0], MOMENTS.probesStoppedMs]);
  });

  test('may begin late only in a watch', () => {
    const late = goodRun().filter(
      (event) => event.type !== 'sample' || event.probe !== `service-from-${NODES[0]}` || event.atMs > 70_000,
    );
    const watched = late.map((event): JournalEvent =>
      event.type === 'scenario.started' ? { ...event, changedByOthers: true } : event,
    );
    expect(enoughSamples.judge(recordOf(late)).verdict).toBe('inconclusive');
    expect(enoughSamples.judge(recordOf(watched)).verdict).toBe('pass');
  });

  test('must not be missing before the fault', () => {
    const record = recordOf(nodeCutOff(60_500, MOMENTS.faultFromMs - 200));
    expect(enoughSamples.judge(record).explanation).toContain('has a gap of');
  });
});

test('a series without samples is invalid, unless the run was killed while its first sample was pending', () => {
  const silent = goodRun().filter((event) => event.type !== 'sample' || event.probe !== 'api-write');
  const killed = silent.filter(({ atMs }) => atMs < MOMENTS.faultFromMs + 1_000);
  expect(enoughSamples.judge(recordOf(silent)).verdict).toBe('invalid');
  expect(enoughSamples.judge(recordOf(killed)).verdict).toBe('inconclusive');
});

describe('the control series', () => {
  test('makes only those outages doubtful during which it was slow or failed', () => {
    const slow = changed('sample', (sample) =>
      sample.probe === 'control' && isBetween(sample, 65_000, 65_100)
        ? { ...sample, durationMs: 260 }
        : sample,
    );
    expect(enoughSamples.judge(recordOf(slow)).explanation).toContain(
      'The outage of api-vip-new at 1 min 4 s is doubtful: the control series took 260 ms at the same time.',
    );
    const later = changed('sample', (sample) =>
      sample.probe === 'control' && isBetween(sample, 93_000, 93_100) ? failed(sample) : sample,
    );
    expect(enoughSamples.judge(recordOf(later)).verdict).toBe('pass');
  });

  test('may take up to a quarter of its timeout', () => {
    const busy = changed('sample', (sample) =>
      sample.probe === 'control' ? { ...sample, durationMs: 250 } : sample,
    );
    expect(enoughSamples.judge(recordOf(busy)).verdict).toBe('pass');
  });
});

test('the explanation counts all samples, series and samplers', () => {
  expect(enoughSamples.judge(recordOf(goodRun())).explanation).toBe(
    '4909 samples from 25 series and 3 samplers in 36.0 s.',
  );
});
