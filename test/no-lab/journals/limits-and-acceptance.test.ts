// What a limit covers, where it applies, and what an accepted weakness or an outage without an end does to it.
import { expect, test } from 'vitest';
import type { AcceptedWeakness } from '../../../harness/domain/weakness.ts';
import { hasUndecidedOutage } from '../../../harness/judge/assembly/certain-failure.ts';
import { warnOfUnknownScenarios } from '../../../harness/judge/promise/limits.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';
import { renderReportMarkdown } from '../../../harness/report/reporters/markdown.ts';
import { renderTerminal } from '../../../harness/report/reporters/terminal.ts';
import { parseSettings } from '../../../harness/run/options/settings-file.ts';
import { weakness } from '../../support/verdicts.ts';
import { measuredLonger, onIdleMachine, RESET, secondsSinceFault, withSamples } from './lengthen.ts';
import { caseRecord, journalRecord, reportOfRecord, storedRecord } from './stored.ts';
import { withLimit } from './worsen.ts';

const verdictOf = (record: ScenarioRecord): string => judgeScenario(record).verdict;
const screenOf = (record: ScenarioRecord): string =>
  renderTerminal(reportOfRecord(record), { isBrief: true }).replaceAll(/\s+/g, ' ');

function accepting(record: ScenarioRecord, accept: readonly AcceptedWeakness[]): ScenarioRecord {
  return { ...record, run: { ...record.run, accept } };
}

function failing(record: ScenarioRecord, probes: string, fromS: number, toS = Infinity): ScenarioRecord {
  const change = probes === 'api-read-patient' ? { durationMs: 9_000, firstByteMs: 9_000 } : RESET;
  return withSamples(onIdleMachine(record), probes, [fromS, toS], ({ ok }) => ok && change);
}

test('api-access covers the writes that a limit on api leaves out, and the first screen says so', () => {
  const [narrow, whole] = ['api', 'api-access'].map((subject) =>
    withLimit(storedRecord('etcd-full'), `${subject} outage 5s`),
  );
  expect(screenOf(narrow as ScenarioRecord)).toMatch(
    /PASS .* leaves out API reads and API writes \(API writes failed until the repair\)/,
  );
  expect(screenOf(whole as ScenarioRecord)).toMatch(
    /FAIL .*API writes failed until the repair; your limit is 5 s/,
  );
  expect(screenOf(whole as ScenarioRecord)).not.toContain('leaves out');
});

test.each([
  ['single-failures', 'power-off-vip-holder', 'fail'],
  ['single-failures', 'kill-apiserver', 'fail'],
  ['single-failures', 'power-off-all-masters', 'pass'],
  ['single-failures', 'packet-loss-on-vip-holder', 'pass'],
  ['soak, power-off-*', 'power-off-all-masters', 'fail'],
  ['soak, power-off-*', 'kill-apiserver', 'pass'],
])('a tight limit in %s gives %s the verdict %s', (scope, scenario, verdict) => {
  const [limit = ''] = parseSettings(`limits:\n  api-access outage in ${scope}: 1s`, 'holdfast.yaml').limits;
  expect(verdictOf(withLimit(storedRecord(scenario), limit))).toBe(verdict);
});

test('a design that cannot survive a single failure does not escape the limit', () => {
  const { violations = [] } = judgeScenario(
    withLimit(caseRecord('balancer-only-connects'), 'api-access outage 15s in single-failures'),
  );
  expect(violations.map(({ check }) => check)).toContain('limits-kept');
});

test('a limit for a misspelt scenario is an error, and one for an unknown scenario a warning', () => {
  const warn = (scope: string): string[] => warnOfUnknownScenarios([`dns outage 1s in ${scope}`], ['soak']);
  expect(() => warn('single-failure')).toThrow('unknown scenario "single-failure"');
  expect(['s*', 'drain-db'].map(warn)).toEqual([[], [expect.stringContaining('matches no scenario')]]);
});

test('an outage that only the repair ended can be accepted only as such', () => {
  const record = caseRecord('keepalived-without-check');
  const [long, endless] = ([3600, 'repair'] as const).map((upTo) =>
    accepting(record, weakness('vip-does-not-move', ['*'], upTo, 'known')),
  );
  expect(renderReportMarkdown(reportOfRecord(record))).toContain('upTo: repair');
  expect(screenOf(long as ScenarioRecord)).toMatch(/FAIL .* only "upTo: repair" accepts/);
  expect(screenOf(endless as ScenarioRecord)).toMatch(/PASS .* Accepted until the repair/);
});

test('a length accepts an outage that ended by itself, and no longer one', () => {
  const record = caseRecord('vip-released-at-the-last-moment');
  const within = (upToS: number): ScenarioRecord =>
    accepting(record, weakness('kube-vip-misses-renewal', ['*'], upToS, 'known'));
  const lengthsMs = (judgeScenario(within(1)).violations ?? []).map(
    ({ acceptance }) => acceptance?.lengthMs ?? NaN,
  );
  const neededS = Math.max(...lengthsMs) / 1000;
  expect([neededS + 0.01, neededS - 0.01].map(within).map(verdictOf)).toEqual(['pass', 'fail']);
});

test('more failures do not prove an accepted cause', () => {
  const accept = weakness('second-holder-cannot-serve', ['*'], 'repair', 'known');
  const slow = failing(accepting(storedRecord('isolate-vip-holder'), accept), 'api-.*', 0, 5);
  expect([slow, failing(slow, 'api-.*', 8, 10)].map(verdictOf)).toEqual(['fail', 'fail']);
});

test('an accepted cause in etcd does not excuse a Service', () => {
  const record = accepting(
    caseRecord('votes-behind-a-backoff'),
    weakness('etcd-elects-no-leader', ['*'], 'repair', 'known'),
  );
  expect([record, failing(record, 'logapi-.*', 16, 29)].map(verdictOf)).toEqual(['pass', 'fail']);
});

test('apiservers that no fault has hit do not excuse clients by failing too', () => {
  const record = caseRecord('dqlite-elects-a-leader');
  const healedS = secondsSinceFault(record, judgeScenario(record).faults[0]?.healedAtMs ?? NaN);
  const down = ['api-.*', 'api.*'].map((probes) => failing(record, probes, healedS + 0.5, healedS + 40));
  expect(down.map(verdictOf)).toEqual(['fail', 'fail']);
});

test.each(['dns-.*', 'logapi-.*', 'api-write', 'api-read-patient', 'api-watch', 'new-pod'])(
  '%s that still fails at the end is never a pass',
  (probes) => {
    const record = measuredLonger(caseRecord('split-ends-during-the-failover'), 30);
    const { finishedAtMs = NaN } = judgeScenario(record);
    const intervalS = probes === 'new-pod' ? 5 : 0.5;
    expect(verdictOf(record)).toBe('pass');
    expect(
      verdictOf(failing(record, probes, secondsSinceFault(record, finishedAtMs) - 4 * intervalS)),
    ).not.toBe('pass');
  },
);

test('the run waits for a client without a limit for 100 s after the steady state, and then fails', () => {
  const record = storedRecord('isolate-standby');
  const { recoveredAtMs = NaN, finishedAtMs = NaN } = judgeScenario(record);
  const [early, late] = [97, 103].map((seconds) =>
    failing(measuredLonger(record, seconds - (finishedAtMs - recoveredAtMs) / 1000), 'api-read-patient', 1),
  ) as [ScenarioRecord, ScenarioRecord];
  expect([early, late].map(verdictOf)).toEqual(['inconclusive', 'fail']);
  expect([record, early, late].map((one) => hasUndecidedOutage(one))).toEqual([false, true, false]);
});

test('an apiserver that is ready without etcd, but loses the VIP in time, is only reported', () => {
  expect(judgeScenario(journalRecord('recorded/v1.36.2-cut-vip-holder-from-etcd'))).toMatchObject({
    verdict: 'pass',
    mispredicted: [expect.stringContaining('should have failed')],
  });
});
