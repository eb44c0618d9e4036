import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { changed, failed, isBetween } from '../../../test/fixtures/runs/altered.ts';
import { BAD_RUNS } from '../../../test/fixtures/runs/bad-runs.ts';
import { goodRun, MOMENTS, NODES, SUCCESSOR } from '../../../test/fixtures/runs/good-run.ts';
import { reportOf, reportOfText } from '../../../test/fixtures/runs/record-of.ts';
import type { ScenarioResult } from '../../judge/result.ts';
import type { JournalEvent } from '../../record/events.ts';
import type { RunReport } from '../report.ts';
import { toTrendRun } from '../trend/measures.ts';
import { buildFailureRows } from './failure-rows.ts';
import { measuredAndUntestedRows, failureTable, failureRowLines } from './sections/failure-table.ts';
import { renderTerminal } from './terminal.ts';

const textOf = (results: readonly ScenarioResult[]): string[] => failureRowLines(buildFailureRows(results));
const resultsOf = (events: readonly JournalEvent[]) => reportOf(events).result.scenarios;
const storedReport = (name: string): RunReport =>
  reportOfText(gunzipSync(readFileSync(`test/fixtures/runs/${name}.jsonl.gz`)).toString());
const stored = (...names: string[]) => names.flatMap((name) => storedReport(name).result.scenarios);

/** The API does not answer while a worker has no power. */
function withoutWorker(node: string, untilMs = MOMENTS.healedMs + 2_000): readonly ScenarioResult[] {
  const events = goodRun().map((event): JournalEvent => {
    if (event.type === 'fault.prepared') return { ...event, target: node, effect: { hostsDown: [node] } };
    if (event.type !== 'sample' || !event.probe.startsWith('api-')) return event;
    return isBetween(event, MOMENTS.faultToMs, untilMs) ? failed(event) : event;
  });
  return resultsOf(events);
}

describe('a failure', () => {
  test('is survived if the API was back before the fault was healed', () => {
    expect(textOf(resultsOf(goodRun()))).toEqual([
      'Survives – VIP holder: power off (API outage: 3.4–3.6 s)',
    ]);
  });

  test('that lasts until the repair has the time to recover instead of a length', () => {
    const [early, late] = [2_000, 6_000].map((ms) =>
      buildFailureRows(withoutWorker(NODES[0], MOMENTS.healedMs + ms)),
    );
    expect(early).toMatchObject([{ label: 'Worker: power off', api: { kind: 'until repair' } }]);
    expect((late?.[0]?.api?.lowerMs ?? 0) - (early?.[0]?.api?.lowerMs ?? 0)).toBeCloseTo(4_000, -3);
  });

  test('is unclear if the fault was healed before the API could be expected back', () => {
    const events = changed('fault.healed', (event) => ({ ...event, fromMs: MOMENTS.faultToMs + 2_000 }));
    expect(buildFailureRows(resultsOf(events))).toMatchObject([
      { outcome: 'unclear', api: { upperMs: undefined } },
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
    expect(textOf(resultsOf(untilRepair))).toEqual([
      expect.stringMatching(/^Fails – VIP holder: .* until repair/),
    ]);
    expect(textOf(resultsOf(starved))).toEqual([expect.stringMatching(/^Inconclusive – VIP holder: /)]);
  });

  test('is as bad as in its worst scenario', () => {
    const bad = BAD_RUNS.find(({ wrong }) => wrong === 'the API never came back')?.events() ?? [];
    expect(textOf([...resultsOf(goodRun()), ...resultsOf(bad)])).toEqual([
      expect.stringMatching(
        /^Fails – VIP holder: power off \(API outage: no recovery, limit .*1 of 2 times\)$/,
      ),
    ]);
  });

  test.each(['the fault has no evidence', 'the sampler stood still', 'nothing was broken'])(
    'has a row without figures if %s',
    (wrong) => {
      const rows = buildFailureRows(resultsOf(BAD_RUNS.find((one) => one.wrong === wrong)?.events() ?? []));
      expect(rows).toMatchObject([{ label: 'power-off-vip-holder', outcome: 'unclear' }]);
      expect(rows[0]?.api).toBeUndefined();
    },
  );
});

test('faults are not blamed for an outage that came before them, and one without a limit is not survived', () => {
  const hang = buildFailureRows(stored('cases/soak-with-lost-quorum')).find(({ label }) =>
    label.endsWith('apiserver hangs'),
  );
  expect(hang?.outcome).toBe('unclear');
  expect(hang?.api?.upperMs).toBeLessThan(4_000);
});

test('a second fault on the host that took over is a fault of the VIP holder', () => {
  const [id, atMs] = ['second', MOMENTS.healedMs - 3_000];
  const second: JournalEvent[] = [
    { type: 'fault.prepared', atMs, id, kind: 'cpu-hog', target: SUCCESSOR, params: {}, effect: {} },
    { type: 'fault.injected', atMs: atMs + 100, id, fromMs: atMs, toMs: atMs + 100 },
    {
      type: 'fault.evidence',
      atMs: atMs + 200,
      id,
      evidence: [{ witness: 'load', holds: true, detail: 'busy' }],
    },
    { type: 'fault.healed', atMs: MOMENTS.healedMs, fromMs: MOMENTS.healedMs - 860, id, by: 'scenario' },
  ];
  const events = goodRun().flatMap((event) => (event.type === 'fault.healed' ? [...second, event] : event));
  expect(buildFailureRows(resultsOf(events))).toMatchObject([
    { label: 'VIP holder: power off + VIP holder: CPU overload' },
  ]);
});

test('failures with one cause are one row', () => {
  expect(textOf(stored('cases/worker-without-pods-off', 'scenarios/etcd-member-down'))).toEqual([
    'Known weakness – Worker: power off (API outage: until repair + 8.2 s; etcd needs 2 of its 2 members; same cause: etcd member: stopped; new pods: until repair + 17.5 s, limit 1 min 33 s)',
  ]);
});

test('losing every host is no weakness', () => {
  expect(
    buildFailureRows(stored('scenarios/cold-boot-cluster', 'scenarios/power-off-all-masters')),
  ).toMatchObject([
    { label: 'All hosts: power off', outcome: 'expected', application: { kind: 'until repair' } },
    { label: 'All control-plane nodes: power off', outcome: 'expected', application: { upperMs: 0 } },
  ]);
});

test('a weakness that the design predicts has a row until a scenario has shown it', () => {
  const untried = (name: string): string[] =>
    measuredAndUntestedRows(storedReport(name)).flatMap(({ label, scenario }) => (scenario ? [] : label));
  expect(untried('scenarios/power-off-vip-holder')).toEqual(['Worker: power off']);
  expect(untried('scenarios/power-off-node1')).toEqual([]);
});

test('the last run is the newest one that tried the same failure', () => {
  const [report, other] = [storedReport('scenarios/hang-apiserver-on-vip-holder'), reportOf(goodRun())];
  const night = toTrendRun(report.result);
  const after = (upperMs: number): RunReport => {
    const scenarios = night.scenarios.map((one) => ({
      ...one,
      measures: { 'API outage': upperMs },
      failures: one.failures?.map((failure) => ({
        ...failure,
        api: { kind: 'outage', lowerMs: 0, upperMs } as const,
      })),
    }));
    return { ...report, earlier: [toTrendRun(other.result), { ...night, scenarios }, night] };
  };
  const previous = (upperMs: number) =>
    failureTable(measuredAndUntestedRows(report), after(upperMs)).rows[0]?.cells[0]?.previous;
  expect([previous(6_000), previous(2_000)]).toEqual(['6.0 s', '2.0 s, now worse']);
  expect(renderTerminal(after(2_000))).toContain('Worse than last time:');
  expect(renderTerminal(after(6_000))).not.toContain('Worse');
});

test.each([
  [
    'scenarios/cut-vip-holder-from-etcd',
    'VIP holder: cut off from etcd (API outage: 6.6–7.0 s (reads); new-pod had been failing for 5.0 s when the record ended)',
  ],
  [
    'scenarios/partition-masters',
    'Inconclusive – All control-plane nodes: split (API outage: 5.3 s after repair; new-pod had been failing for 25.0 s when the record ended; new pods: at least 25.0 s, limit 1 min 30 s)',
  ],
  ['scenarios/etcd-full', 'Known weakness – etcd: database full (API outage: until repair (writes); '],
  ['recorded/v1.36.2-etcd-member-down', 'Fails – etcd member: stopped (API outage: until repair'],
  ['recorded/v1.36.2-drop-vrrp-only', 'Fails – VIP holder: VRRP dropped (API outage: until repair'],
  ['recorded/v1.36.2-power-off-vip-holder', 'Survives – VIP holder: power off (API outage: 2.6–2.8 s)'],
])('%s: %s', (name, text) => {
  expect(textOf(stored(name))).toEqual([expect.stringContaining(text)]);
});

test('an outage that no limit judged has a row of its own only if it is much longer than the survived one', () => {
  const good = resultsOf(goodRun());
  const beside = (lowerMs: number): string[] => {
    const api = { kind: 'outage', lowerMs } as const;
    const failures = [{ label: 'VIP holder: power off', outcome: 'unclear', api } as const];
    return buildFailureRows([...good, ...good.map((one) => ({ ...one, failures }))]).map(
      ({ outcome }) => outcome,
    );
  };
  expect(beside(4_000)).toEqual(['survives']);
  expect(beside(9_000)).toEqual(['survives', 'unclear']);
});
