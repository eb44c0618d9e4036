// Each violation is explained and accepted by itself, and every medium begins with the gravest.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { apiClientSamples } from '../../../harness/judge/verdict/causes/cause.ts';
import { exitCodeOf } from '../../../harness/judge/result/result.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';
import { chatOf } from '../../support/overview.ts';
import { reportHtml } from '../../../harness/report/reporters/html/page.ts';
import { renderJunitXml } from '../../../harness/report/reporters/junit.ts';
import { renderReportMarkdown } from '../../../harness/report/reporters/markdown.ts';
import { commandToRerunUndecided } from '../../../harness/report/reporters/repeat-command.ts';
import { renderTerminal } from '../../../harness/report/reporters/terminal.ts';
import { buildReportFromJournal } from '../../../harness/report/reports.ts';
import { toTrendRun } from '../../../harness/report/trend/measures.ts';
import {
  loadAcceptedFindings,
  loadAcceptedWeaknesses,
} from '../../../harness/run/options/accepted-findings.ts';
import { parseSettings } from '../../../harness/run/options/settings-file.ts';
import { weakness } from '../../support/verdicts.ts';
import { edited, failed } from './edits.ts';
import { caseRecord, caseText, reportOfRecord, storedRecord } from './stored.ts';
import { type Failures, withLimit, worsened } from './worsen.ts';

const NAME = 'vip-released-at-the-last-moment';
const CAUSE = 'kube-vip-misses-renewal';
const KNOWN = caseRecord(NAME);
const LOSSY = worsened(KNOWN, { kind: 'lost writes' }).record;

const screenOf = (record: ScenarioRecord): string =>
  renderTerminal(reportOfRecord(record), { isBrief: true }).trim();

function accepting(record: ScenarioRecord, upToS: number, scenario = '*', cause = CAUSE): ScenarioRecord {
  const accept = weakness(cause, [scenario], upToS, 'ticket 42').map((entry) => ({
    ...entry,
    overLimits: true,
  }));
  return { ...record, run: { ...record.run, accept } };
}

function down(
  record: ScenarioRecord,
  harm: Pick<Failures, 'capabilities' | 'from' | 'forMs'>,
): ScenarioRecord {
  const quiet = { ...record, events: record.events.filter(({ type }) => type !== 'machine') };
  return worsened(quiet, { kind: 'failures', burst: 1, period: 1, failure: 'reset', ...harm }).record;
}

test('lost writes come before a known cause in every medium, and that cause does not explain them', () => {
  const report = reportOfRecord(LOSSY);
  expect(screenOf(LOSSY)).toMatch(
    /^FAIL .* damages data: \d+ acknowledged writes lost\.[^]*Data was lost[^]*no outage explains that[^]*A healthy host/,
  );
  expect(renderReportMarkdown(report)).toMatch(/^# FAIL: .* \d+ acknowledged writes lost/);
  expect(reportHtml(report, { script: '', style: '' })).toMatch(
    /FAIL<\/strong> <span>[^<]* \d+ acknowledged writes lost/,
  );
  expect(chatOf(report)).toMatch(
    /^.* acknowledged writes lost[^]*acknowledged but missing[^]*A healthy host/,
  );
  const [, first] = renderJunitXml(report).split('<testcase ');
  expect(first).toMatch(/name="acknowledged-writes-kept"[^]*<failure/);
  expect(first).not.toContain('cause:');
  expect(report.result).toMatchObject({ causes: [{ name: CAUSE }], unexplained: [KNOWN.started.scenario] });
});

test.each([
  [
    'an outage of something else',
    { capabilities: ['service'], from: 0, forMs: 8_000 },
    /(Unexplained: |no known cause[^]*)sample app down/i,
  ],
  [
    'an outage long after it',
    { capabilities: ['api'], from: 0.8, forMs: 2_500 },
    /(Unexplained: |no known cause[^]*)API down for 2\.\d s/,
  ],
  [
    'an outage that does not end',
    { capabilities: ['api'], from: 0, forMs: Infinity },
    /^FAIL .*API.*, and even the repair does not end that/,
  ],
] as const)('a cause neither explains nor lets the user accept %s', (_, harm, shown) => {
  const record = accepting(caseRecord('holder-without-bandwidth'), 600, '*', 'impaired-holder-keeps-vip');
  expect(screenOf(record)).toMatch(/^PASS /);
  expect(screenOf(down(record, harm))).toMatch(/^FAIL /);
  expect(screenOf(down(record, harm))).toMatch(shown);
});

test.each([0, 100, 200])(
  'a share of failures to the end cannot be accepted, also if it starts %i ms later',
  (laterMs) => {
    const limited = withLimit(caseRecord('haproxy-checks-every-10s'), 'api outage 5s');
    const record = accepting(limited, 90, '*', 'balancer-keeps-lost-server');
    const samples = apiClientSamples(record);
    const fromMs = (samples.findLast(({ ok }) => !ok)?.atMs ?? 0) + laterMs;
    const lost = new Set(samples.filter(({ atMs }) => atMs > fromMs).filter((_, index) => index % 3 === 0));
    const events = record.events.map((one) =>
      one.type === 'sample' && lost.has(one) ? failed(one, 'reset') : one,
    );
    expect(screenOf(record)).toMatch(/^PASS /);
    expect(screenOf({ ...record, events })).toMatch(/^FAIL .*API.*, and even the repair does not end that/);
  },
);

test('a cause does not explain failures that continue after its mechanism has ended', () => {
  const harm = {
    capabilities: ['api', 'api-read', 'api-write'],
    from: 'end of the outage',
    forMs: Infinity,
  } as const;
  const { record } = worsened(KNOWN, { ...harm, kind: 'failures', burst: 1, period: 3, failure: 'reset' });
  const [gravest] = judgeScenario(record).violations ?? [];
  expect(gravest?.harm).toBe('recovery');
  expect(gravest?.causes).toBeUndefined();
});

test('a cause that ends with the healing does not explain an outage that lasts 20 s longer', () => {
  const causesOf = (record: ScenarioRecord): unknown =>
    judgeScenario(record)
      .violations?.filter(({ probe }) => probe === 'api-vip-new')
      .map(({ causes }) => causes);
  const record = withLimit(caseRecord('only-one-master'), 'api outage 1s');
  const longer = down(record, { capabilities: ['api'], from: 'end of the outage', forMs: 20_000 });
  expect(causesOf(record)).toEqual([['no-other-master']]);
  expect(causesOf(longer)).toContain(undefined);
});

test('a watch without limits judges nothing, but fails if writes are lost', () => {
  const watched = caseRecord('watch-graceful-restart');
  const record = { ...watched, started: { ...watched.started, checks: ['scenario-completed'], limits: [] } };
  expect(screenOf(record)).toMatch(/^WATCHED /);
  expect(screenOf(worsened(record, { kind: 'lost writes' }).record)).toMatch(
    /^FAIL The change damaged data: \d+ acknowledged writes lost/,
  );
});

test('an accepted weakness passes, and stays visible', () => {
  const record = accepting(KNOWN, 30);
  const report = reportOfRecord(record);
  expect(exitCodeOf(report.result)).toBe(0);
  expect(screenOf(record)).toMatch(
    /^PASS .*this weak spot is accepted[^]*\nWeak spot [^]*Accepted up to 30\.0 s: ticket 42/,
  );
  expect(chatOf(report)).toMatch(/^• Weak spot .*ticket 42/m);
  expect(renderJunitXml(report)).toMatch(/failures="0"[^]*<skipped[^]*ticket 42/);
  expect(toTrendRun(report.result).scenarios[0]?.failedChecks).toEqual([]);
});

test.each([
  ['it lasts longer', accepting(KNOWN, 1), 'only 1.0 s are accepted'],
  ['the entry names another scenario', accepting(KNOWN, 30, 'soak'), 'A healthy host'],
  ['the entry names another cause', accepting(KNOWN, 30, '*', 'brief-takeover'), 'A healthy host'],
  ['data was lost too', accepting(LOSSY, 600), 'acknowledged writes lost'],
])('a weakness fails if %s', (_, record, text) => {
  expect(screenOf(record)).toMatch(/^FAIL /);
  expect(screenOf(record)).toContain(text);
});

test('an accepted weakness does not hide a limit that nothing measured', () => {
  const record = withLimit(withLimit(KNOWN, 'api outage 1s'), 'shop outage 1s');
  expect(judgeScenario(accepting(record, 30)).verdict).toBe('invalid');
});

test('the entry that the report suggests makes the run pass, beside the findings of lint', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-accept-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [entries = ''] = /^accept:\n( {2}-.*\n)+/m.exec(renderReportMarkdown(reportOfRecord(KNOWN))) ?? [];
  const file = join(folder, 'holdfast.yaml');
  writeFileSync(
    file,
    `${entries.replace('reason: ""', 'reason: known')}  - { id: no-check, where: cp-1, reason: known }\n`,
  );
  const journal = join(folder, 'journal.jsonl');
  writeFileSync(journal, caseText(NAME));
  expect(buildReportFromJournal(journal).result.verdict).toBe('fail');
  expect(buildReportFromJournal(journal, { accept: loadAcceptedWeaknesses(file) }).result.verdict).toBe(
    'pass',
  );
  expect(loadAcceptedFindings(file)).toEqual([{ id: 'no-check', where: 'cp-1', reason: 'known' }]);
});

test.each([
  ['cause: acknowledged-writes-kept, upTo: 5s, reason: x', /:2:\d+: .*lost or wrong data cannot be accepted/],
  ['cause: brief-takover, upTo: 5s, reason: x', /did you mean brief-takeover/],
  ['cause: brief-takeover, upTo: 5, reason: x', /upTo: found 5, expected a duration/],
  ['cause: brief-takeover, reason: x', /upTo: found nothing/],
  ['cause: brief-takeover, upto: 5s, reason: x', /did you mean upTo/],
  ['cause: brief-takeover, upTo: 5s, reason: ""', /reason: found "", expected a text/],
])('an entry with %s is refused', (keys, error) => {
  expect(() => parseSettings(`accept:\n  - { scenario: soak, ${keys} }`, 'holdfast.yaml')).toThrow(error);
});

test('a third of the requests for 52 s is one outage for limits and for the trend, also in an older result', () => {
  const record = caseRecord('haproxy-checks-every-10s');
  expect(screenOf(withLimit(record, 'api outage 5s'))).toMatch(
    /^FAIL .* makes a third of API requests fail for 52 s; your limit is 5 s\./,
  );
  expect(toTrendRun(reportOfRecord(record).result).scenarios[0]?.measures['API outage']).toBeCloseTo(
    52_100,
    -2,
  );
});

test('an outage that the design may not survive is named as not judged', () => {
  const record = edited(storedRecord('slow-disk-of-etcd-leader'), 'the API is down during the fault');
  expect(screenOf(record)).toMatch(
    /^PASS .* until someone repairs it[^]*\nWeak spot [^]*\nNot judged: API[.,]/,
  );
});

test('a limit shows its terms', () => {
  expect(renderReportMarkdown(reportOfRecord(storedRecord('power-off-vip-holder')))).toMatch(
    /4\.079 s = missed adverts .* 3 s \+ skew time .* 0\.629 s \+ takeover allowance 0\.25 s \+ two probe intervals 0\.2 s/,
  );
});

test.each([
  ['./a.scenario.yaml ./b.scenario.yaml --keep', './b.scenario.yaml --keep'],
  ["--limit 'api outage 5s' a 'my tests/b.scenario.ts'", "'my tests/b.scenario.ts' --limit 'api outage 5s'"],
  ['--suite nightly --shard=1/2 --topology stacked', 'b --topology stacked'],
])('after "holdfast run %s", only the unclear scenario is repeated', (given, repeated) => {
  const { result } = reportOfRecord(KNOWN);
  const scenarios = result.scenarios.flatMap((one) => [
    { ...one, name: 'a', verdict: 'pass' as const },
    { ...one, name: 'b', verdict: 'inconclusive' as const },
  ]);
  const run = { ...result.run, seed: 7, command: `holdfast run ${given}` };
  expect(commandToRerunUndecided({ ...result, run, scenarios }, ['a', 'b'])).toBe(
    `holdfast run ${repeated} --seed 7`,
  );
});
