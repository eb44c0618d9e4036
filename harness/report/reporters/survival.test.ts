import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { changed, failed, isBetween } from '../../../fixtures/runs/altered.ts';
import { BAD_RUNS } from '../../../fixtures/runs/bad-runs.ts';
import { goodRun, MOMENTS, NODES } from '../../../fixtures/runs/good-run.ts';
import { parseRun, reportOf } from '../../../fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../record/events.ts';
import type { ScenarioReport } from '../report.ts';
import { survivalText } from './sections/survival.ts';
import { survivalOf } from './survival.ts';

function textOf(scenarios: readonly ScenarioReport[]): string[] {
  return survivalText(survivalOf(scenarios));
}

function scenariosOf(events: readonly JournalEvent[]): readonly ScenarioReport[] {
  return reportOf(events).scenarios;
}

/** The API does not answer while a worker has no power. */
function withoutWorker(node: string, untilMs = MOMENTS.healedMs + 2_000): readonly ScenarioReport[] {
  const events = goodRun().map((event): JournalEvent => {
    if (event.type === 'fault.prepared') return { ...event, target: node, effect: { hostsDown: [node] } };
    if (event.type !== 'sample' || !event.probe.startsWith('api-')) return event;
    return isBetween(event, MOMENTS.faultToMs, untilMs) ? failed(event) : event;
  });
  return scenariosOf(events);
}

describe('a loss', () => {
  test('is survived if the API was back before the fault was healed', () => {
    expect(textOf(scenariosOf(goodRun()))).toEqual([
      'Survives the loss of a control-plane node (API back after 3.4–3.6 s)',
    ]);
  });

  test('is not survived if the API was unavailable until then', () => {
    const [one, other] = NODES;
    expect(textOf(withoutWorker(one))).toEqual([
      expect.stringMatching(
        /^Does not survive the loss of a worker: no API for \d+\.\d s, until the repair, and \d\.\d s more; etcd needs 2 of its 2 members, and 1 was left$/,
      ),
    ]);
    expect(textOf([...withoutWorker(one), ...withoutWorker(other)])[0]).toContain(
      'the loss of either worker: no API',
    );
  });

  test('is unclear if the fault was healed before the API could be expected back', () => {
    const early = MOMENTS.faultToMs + 2_000;
    const events = changed('fault.healed', (event) => ({ ...event, fromMs: early }));
    expect(textOf(scenariosOf(events))).toEqual([
      'Unclear whether it survives the loss of a control-plane node: the fault was healed after 2.0 s without API',
    ]);
  });

  test('is unclear if other work on the machine may have prolonged the outage', () => {
    const untilRepair = changed('sample', (sample) =>
      sample.probe.startsWith('api-') && isBetween(sample, MOMENTS.faultToMs, MOMENTS.healedMs + 2_000)
        ? failed(sample)
        : sample,
    );
    const busy = { busyCores: 1.98, labCores: 0.9 };
    const starved = untilRepair.map((event) => (event.type === 'machine' ? { ...event, ...busy } : event));
    expect(textOf(scenariosOf(untilRepair))).toEqual([
      expect.stringMatching(/^Does not survive the loss of a control-plane node: no API/),
    ]);
    expect(textOf(scenariosOf(starved))).toEqual([
      expect.stringMatching(/^Unclear whether it survives the loss of a control-plane node/),
    ]);
  });

  test('is as bad as in its worst trial', () => {
    const [bad] = withoutWorker(NODES[0]);
    const [good] = withoutWorker(NODES[1], MOMENTS.faultToMs);
    if (!bad || !good) throw new Error('no scenario');
    expect(textOf([good])).toEqual([expect.stringMatching(/^Fails after the loss of a worker: /)]);
    expect(textOf([good, bad])).toEqual([
      expect.stringContaining('the loss of either worker (1 of 2 times): no API'),
    ]);
  });

  test.each(['the fault has no evidence', 'the sampler stood still', 'nothing was broken'])(
    'is not mentioned if %s',
    (wrong) => {
      const run = BAD_RUNS.find((one) => one.wrong === wrong);
      expect(run).toBeDefined();
      expect(textOf(scenariosOf(run?.events() ?? []))).toEqual([]);
    },
  );
});

function stored(name: string): readonly ScenarioReport[] {
  return scenariosOf(parseRun(gunzipSync(readFileSync(`fixtures/runs/${name}.jsonl.gz`)).toString()).events);
}

test('faults are not blamed for the part of an outage that came before them', () => {
  const text = textOf(stored('scenarios/soak')).join('\n');
  expect(text).toContain(
    'the loss of an etcd member: no API for 4.0 s, until the repair, and 5.2 s more; etcd',
  );
  const hang = survivalOf(stored('scenarios/soak')).find(({ loss }) => loss.startsWith('a hang of'));
  expect(hang?.upperMs).toBeLessThan(4_000);
});

test('an outage that had no limit is not called survived', () => {
  expect(textOf(stored('scenarios/soak')).join('\n')).toMatch(
    /Unclear whether it survives a hang of .*an earlier fault may still have an effect/,
  );
});

test('a known weakness is not named again for each fault that came with it', () => {
  const together = stored('cases/overlapping-faults');
  const weaknesses = (scenarios: readonly ScenarioReport[]): string[] =>
    survivalOf(scenarios).flatMap(({ outcome, loss }) => (outcome === 'lost' ? loss : []));
  expect(weaknesses(together)).toHaveLength(2);
  expect(weaknesses([...together, ...stored('scenarios/power-off-node1')])).toEqual(['the loss of a worker']);
});

test('reads count if they failed for much longer than the apiserver admitted', () => {
  expect(textOf(stored('scenarios/cut-vip-holder-from-etcd'))[0]).toContain(
    '(API reads back after 6.6–7.0 s)',
  );
});

describe('the recorded run', () => {
  test.each([
    [
      'v1.36.2-etcd-member-down',
      'Does not survive the loss of an etcd member: no API reads and writes for 12.7 s, until the repair; etcd needs 2 of its 2 members, and 1 was left',
    ],
    [
      'v1.36.2-drop-vrrp-only',
      'Does not survive the loss of VRRP adverts on a control-plane node: no API for 25.2 s, until the repair; the cluster did not recover by itself',
    ],
    [
      'v1.36.2-cut-vip-holder-from-etcd',
      'Survives the loss of the link to etcd on a control-plane node (API reads back after 8.5–8.7 s)',
    ],
    ['v1.36.2-power-off-vip-holder', 'Survives the loss of a control-plane node (API back after 2.6–2.8 s)'],
  ])('%s: %s', (name, text) => {
    expect(textOf(stored(`recorded/${name}`))).toEqual([text]);
  });
});
