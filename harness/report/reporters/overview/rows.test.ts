import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { changed, failed, isBetween } from '../../../../test/fixtures/runs/altered.ts';
import { BAD_RUNS } from '../../../../test/fixtures/runs/bad-runs.ts';
import { goodRun, MOMENTS, NODES, SUCCESSOR } from '../../../../test/fixtures/runs/good-run.ts';
import { reportOf, reportOfText } from '../../../../test/fixtures/runs/record-of.ts';
import { allTrials, worstOfEachFailure } from '../../../judge/account/trials.ts';
import { DEFAULT_LIMIT } from '../../../judge/promise/limits.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import type { JournalEvent } from '../../../record/events.ts';
import type { RunReport } from '../../report.ts';
import { toTrendRun } from '../../trend/measures.ts';
import { renderReportMarkdown } from '../markdown.ts';
import { rowOfTrial, untriedWeakSpots } from './rows.ts';
import { rowLine } from './text.ts';

const failuresOf = (results: readonly ScenarioResult[]) => worstOfEachFailure(allTrials(results));
const textOf = (results: readonly ScenarioResult[]): string[] =>
  failuresOf(results).map((one) => rowLine(rowOfTrial(one)));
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
  test('is survived only if every client was back before the fault was healed', () => {
    expect(textOf(stored('scenarios/power-off-vip-holder'))).toEqual([
      'Survives – Active node: power off (API down for 3.5 s; the design allows 4.1 s)',
    ]);
    expect(textOf(resultsOf(goodRun()))).toEqual([
      'Recovers – Active node: power off (API down for 3.4 s; the design allows 4.1 s; No pod could start for 12 s)',
    ]);
  });

  test('that lasts until the repair has the time to recover instead of a length', () => {
    const [early, late] = [2_000, 6_000].map((ms) =>
      failuresOf(withoutWorker(NODES[0], MOMENTS.healedMs + ms)),
    );
    expect(early).toMatchObject([{ label: 'Worker: power off', loss: { cost: { kind: 'until repair' } } }]);
    expect((late?.[0]?.loss?.cost.lowerMs ?? 0) - (early?.[0]?.loss?.cost.lowerMs ?? 0)).toBeCloseTo(
      4_000,
      -3,
    );
  });

  test('has the default limit of the API beside a limit on another client, and is not told that it is its own', () => {
    const rowWith = (limit: string): string[] =>
      textOf(
        resultsOf(
          changed('scenario.started', (event) => ({
            ...event,
            limits: [limit, DEFAULT_LIMIT],
            hasDefaultLimit: true,
          })),
        ),
      );
    expect(rowWith('dns outage 5m')).toEqual([expect.stringContaining('; the design allows 4.1 s')]);
    expect(rowWith('api outage 9s')).toEqual([expect.stringContaining('; your limit is 9')]);
  });

  test('is unclear if the fault was healed before the API could be expected back', () => {
    const events = changed('fault.healed', (event) => ({ ...event, fromMs: MOMENTS.faultToMs + 2_000 }));
    expect(failuresOf(resultsOf(events))).toMatchObject([
      { result: 'unclear', loss: { cost: { upperMs: undefined } } },
    ]);
  });

  test('stays one beside other work on the machine', () => {
    const untilRepair = changed('sample', (sample) =>
      sample.probe.startsWith('api-') && isBetween(sample, MOMENTS.faultToMs, MOMENTS.healedMs + 2_000)
        ? failed(sample)
        : sample,
    );
    const busy = { busyCores: 1.98, labCores: 0.9 };
    const starved = untilRepair.map((event) => (event.type === 'machine' ? { ...event, ...busy } : event));
    expect(textOf(resultsOf(untilRepair))).toEqual([
      expect.stringMatching(/^Fails – Active node: .* until the repair/),
    ]);
    expect(textOf(resultsOf(starved))).toEqual(textOf(resultsOf(untilRepair)));
  });

  test('is as bad as in its worst scenario', () => {
    const bad = BAD_RUNS.find(({ wrong }) => wrong === 'the API never came back')?.events() ?? [];
    expect(textOf([...resultsOf(goodRun()), ...resultsOf(bad)])).toEqual([
      expect.stringMatching(
        /^Fails – Active node: power off \(API down, with no recovery; In 1 of 2 tries\)$/,
      ),
    ]);
  });

  test.each(['the fault has no evidence', 'the sampler stood still', 'nothing was broken'])(
    'has a row without figures if %s',
    (wrong) => {
      const rows = failuresOf(resultsOf(BAD_RUNS.find((one) => one.wrong === wrong)?.events() ?? []));
      expect(rows).toMatchObject([{ label: 'power-off-vip-holder', result: 'unclear' }]);
      expect(rows[0]?.loss).toBeUndefined();
    },
  );
});

test('faults are not blamed for an outage that came before them, and one without a limit is not survived', () => {
  const hang = failuresOf(stored('cases/soak-with-lost-quorum')).find(({ label }) =>
    label.endsWith('apiserver hangs'),
  );
  expect(hang?.result).toBe('unclear');
  expect(hang?.loss?.cost.upperMs).toBeLessThan(4_000);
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
  expect(failuresOf(resultsOf(events))).toMatchObject([
    { label: 'VIP holder: power off + VIP holder: CPU overload' },
  ]);
});

test('each failure has its row, also with the same reason', () => {
  expect(textOf(stored('cases/worker-without-pods-off', 'scenarios/etcd-member-down'))).toEqual([
    'Weak spot – Worker: power off (API down until the repair, back 8 s later; etcd needs 2 of its 2 members)',
    expect.stringMatching(/^Weak spot – etcd member: stopped .*etcd needs 2 of its 2 members/),
  ]);
});

test('losing every host is no weakness', () => {
  expect(failuresOf(stored('scenarios/cold-boot-cluster', 'scenarios/power-off-all-masters'))).toMatchObject([
    { label: 'All hosts: power off', result: 'recovers' },
    { label: 'All control-plane nodes: power off', result: 'recovers' },
  ]);
});

test('a weakness that the design predicts has a row until a scenario has shown it', () => {
  const untried = (name: string): string[] => untriedWeakSpots(storedReport(name)).map(({ label }) => label);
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
  expect(renderReportMarkdown(after(6_000))).toMatch(
    /^\| Active node: apiserver hangs \| [\d.–]+ s \| up to 6\.0 s \|/m,
  );
  expect(renderReportMarkdown(after(6_000))).toMatch(/^# PASS: [^]*Since the last run:\*\* No worse/);
  expect(renderReportMarkdown(after(2_000))).toMatch(
    /^# WORSE: .* grew from 2 s to 6\.9 s[^]*\| Recovers, but worse \|/,
  );
});

test.each([
  [
    'scenarios/cut-vip-holder-from-etcd',
    'The start of new pods had been failing for 5.0 s when the record ended',
  ],
  [
    'scenarios/partition-masters',
    'Unclear – All control-plane nodes: split (No pod could start for at least 25 s; the design allows 1 min 30 s; ',
  ],
  ['scenarios/etcd-full', 'Weak spot – etcd: database full (API writes failed until the repair'],
  [
    'recorded/v1.36.2-etcd-member-down',
    'Fails – etcd member: stopped (API reads failed until the repair; The API answered',
  ],
  ['recorded/v1.36.2-drop-vrrp-only', 'Fails – Active node: VRRP dropped (API down until the repair'],
  ['recorded/v1.36.2-power-off-vip-holder', 'Survives – Active node: power off (API down for 2.6 s'],
])('%s: %s', (name, text) => {
  expect(textOf(stored(name))).toEqual([expect.stringContaining(text)]);
});

test('an outage that no limit judged has a row of its own only if it is much longer than the survived one', () => {
  const good = stored('scenarios/power-off-vip-holder');
  const beside = (lowerMs: number): string[] => {
    const unclear = allTrials(good).flatMap(({ loss, ...trial }) =>
      loss
        ? { ...trial, result: 'unclear' as const, loss: { ...loss, cost: { ...loss.cost, lowerMs } } }
        : [],
    );
    return worstOfEachFailure([...allTrials(good), ...unclear]).map(({ result }) => result);
  };
  expect(beside(4_000)).toEqual(['survives']);
  expect(beside(9_000)).toEqual(['unclear', 'survives']);
});
