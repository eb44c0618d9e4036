import { describe, expect, test } from 'vitest';
import { failed, isBetween } from '../../../test/fixtures/runs/altered.ts';
import { goodRun, HOLDER, MOMENTS, NODES, SUCCESSOR, THIRD } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf, reportOf } from '../../../test/fixtures/runs/record-of.ts';
import { judgeScenario } from '../../judge/assembly/judge.ts';
import type { JournalEvent, Sample } from '../../record/events.ts';
import { renderToleranceMarkdown } from './markdown.ts';
import type { StyledText } from './sections/blocks.ts';
import { TOLERANCE_COLUMNS, toleranceCells } from './tolerance.ts';

type ToleranceRow = Record<keyof typeof TOLERANCE_COLUMNS, StyledText>;

function rowOf(events: readonly JournalEvent[]): ToleranceRow {
  const cells = toleranceCells(judgeScenario(recordOf(events)), true);
  return Object.fromEntries(
    Object.keys(TOLERANCE_COLUMNS).map((name, index) => [name, cells[index]]),
  ) as ToleranceRow;
}

function samples(change: (sample: Sample) => Sample): JournalEvent[] {
  return goodRun().map((event) => (event.type === 'sample' ? change(event) : event));
}

describe('the tolerance row of a power cut', () => {
  const row = rowOf(goodRun());

  test('has the bounds of each outage, and the expected limit', () => {
    expect(row['API write'].text).toMatch(/^3\.\d–3\.\d s$/);
    // The takeover limit and, on a persistent connection, the time until the client notices the outage.
    expect(row['API write'].note).toBe('≤ 5.1 s');
    expect(row.VIP).toEqual({ text: 'no holder 3.5 s', tone: 'cost', note: '≤ 3.9 s' });
  });

  test('allows new connections only two probe intervals more than the takeover', () => {
    expect(row.API.note).toBe('≤ 4.1 s');
  });

  test('shows how long leases were not renewed', () => {
    expect(row.scheduling.note).toBe('≤ 23.8 s');
    expect(row.scheduling.text).toMatch(/^1\d\.\d–\d\d\.\d s$/);
  });

  test('has "none" where nothing failed', () => {
    expect(row.service).toEqual({ text: 'none', tone: 'none', note: '≤ 1.0 s' });
  });
});

test('two holders are expected when a master is cut off from the adverts of the others', () => {
  const others = [SUCCESSOR, THIRD];
  const cuts = others.flatMap((other) => [
    { from: HOLDER, to: other, traffic: 'vrrp' as const },
    { from: other, to: HOLDER, traffic: 'vrrp' as const },
  ]);
  const events = goodRun().map((event) =>
    event.type === 'fault.prepared' ? { ...event, kind: 'drop-vrrp', effect: { cuts } } : event,
  );
  expect(rowOf(events).VIP.note).toBe('two holders');
});

describe('an outage', () => {
  test('that lasted until the fault was healed is marked', () => {
    const row = rowOf(
      samples((sample) =>
        sample.probe === 'api-write' && isBetween(sample, MOMENTS.faultToMs, MOMENTS.healedMs + 900)
          ? failed(sample)
          : sample,
      ),
    );
    expect(row['API write'].text).toBe('until repair + 1.9 s');
  });

  test('that never ended is marked', () => {
    const row = rowOf(
      samples((sample) =>
        sample.probe === 'api-read-quorum' && sample.atMs > MOMENTS.faultToMs ? failed(sample) : sample,
      ),
    );
    expect(row['API read'].text).toBe('no recovery');
  });

  test('of the service on a single node is shown', () => {
    const isDown = (sample: Sample): boolean =>
      sample.probe === `logapi-${NODES[0]}` && isBetween(sample, 70_000, 73_000);
    expect(rowOf(samples((sample) => (isDown(sample) ? failed(sample) : sample))).service.text).toBe(
      '2.9–3.1 s',
    );
  });

  test('after the healing stands beside the limit of that time', () => {
    const isDown = (sample: Sample): boolean =>
      sample.probe === 'api-vip-new' && isBetween(sample, 78_000, 80_000);
    expect(rowOf(samples((sample) => (isDown(sample) ? failed(sample) : sample))).API).toMatchObject({
      text: '2.1 s after repair',
      note: '≤ 1.4 s',
    });
  });
});

test('the matrix has a row for each scenario, with its verdict', () => {
  const text = renderToleranceMarkdown(reportOf(goodRun()));
  expect(text).toMatch(/^# Fault tolerance of topology seed\n/);
  expect(text).toMatch(/\| power-off-vip-holder \| \*\*pass\*\* \| .* \| no holder 3\.5 s \[≤ 3\.9 s\] \|/);
});
