// What the terminal and the top of the page say about real runs.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { BAD_COMMIT as BAD_COMMIT_JOURNAL, NIGHT } from '../../fixtures/example/example.ts';
import { reportOfText } from '../../fixtures/runs/record-of.ts';
import { recordedText } from '../../fixtures/runs/recorded/read.ts';
import { renderTerminal } from '../../../harness/report/reporters/terminal.ts';
import { renderJunitXml } from '../../../harness/report/reporters/junit.ts';
import { checkRunForRegressions } from '../../../harness/report/trend/last-time.ts';
import { toTrendRun } from '../../../harness/report/trend/measures.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';
import { commandsOn } from '../../support/manual.ts';
import { rowsOf } from '../../support/overview.ts';
import { caseRecord, reportOfRecord, storedRecord, storedText } from './stored.ts';
import { type Failures, withLimit, worsened } from './worsen.ts';

const brief = (journal: string): string => renderTerminal(reportOfText(journal), { isBrief: true });
const rowsOfJournal = (journal: string) => rowsOf(reportOfText(journal));
const PASSED = storedText('power-off-vip-holder');
const BAD_COMMIT = gunzipSync(readFileSync(BAD_COMMIT_JOURNAL)).toString();
const WATCHED = recordedText('v1.33.4-watched-upgrade');

test('a failed night fits one screen, with verdict, remedy and the next step', () => {
  const text = brief(gunzipSync(readFileSync(NIGHT)).toString());
  const height = text.split('\n').reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / 120)), 0);
  expect(height).toBeLessThan(40);
  expect(text).toMatch(/^\nFAIL A hanging kube-vip [^]*→ Set .*election-timeout[^]*To run it again: /);
  expect(text.match(/^Fails /gm), 'one row for each failure that fits').toHaveLength(5);
  expect(text).toContain('The report has 4 more rows');
  expect(text, 'the longest outages are in their rows').toMatch(
    /^Fails +Active node: isolated +API down for 20 s/m,
  );
});

test('an upgrade is one loss, whose steps are done', () => {
  const journal = storedText('upgrade-interrupted');
  expect(brief(journal)).toMatch(/^Survives +(Active|Standby) node: upgrade /m);
  expect(renderTerminal(reportOfText(journal))).toMatch(/kubelet-upgrade on \S+ done/);
});

test.each([
  ['docs/tutorial.md', 'run power-off-vip-holder', PASSED],
  ['README.md', 'run stop-balancer-on-vip-holder', BAD_COMMIT],
  ['docs/watch.md', 'watch --limit', WATCHED],
])('%s shows what %s printed', (page, start, journal) => {
  const output = commandsOn(page).flatMap((one) => (one.words.join(' ').startsWith(start) ? one.output : []));
  expect(output).not.toEqual([]);
  for (const line of output) expect(brief(journal)).toContain(line.replace(' …', ''));
});

test('the table has each outage beside its promise or limit', () => {
  expect(rowsOfJournal(PASSED)[0]).toMatchObject({
    figure: 'API down for 3.5 s',
    limit: { text: 'the design allows 4.1 s' },
  });
  expect(
    rowsOfJournal(storedText('etcd-member-down'))[0],
    'the length of the fault is no result',
  ).toMatchObject({ result: 'weak', bar: { ms: Infinity }, limit: undefined });
  expect(rowsOfJournal(BAD_COMMIT)).toMatchObject([
    { figure: 'API down until the repair', limit: { text: 'your limit is 15 s' }, notes: [] },
  ]);
  expect(rowsOfJournal(WATCHED)[0]).toMatchObject({ result: 'fails', limit: { ms: 1_000 } });
});

const lanesOf = (journal: string) =>
  (reportOfText(journal).scenarios[0]?.chart.overview ?? []).map(({ name, spans }) => [
    name,
    ...spans.flatMap(([, , kind, label]) => (kind === 'good' ? [] : label)),
  ]);

test('the timeline of a failover opens with four lanes, whose figures are those of the table', () => {
  expect(lanesOf(PASSED)).toEqual([
    ['Fault', 'power-off on 10-10-102-91.master'],
    [
      'VIP holder',
      '10-10-102-91.master',
      'no holder',
      '10-10-102-92.master',
      '2 holders',
      '10-10-102-91.master',
    ],
    ['API', 'down for 3.5–3.7 s'],
    ['Application'],
  ]);
  expect(lanesOf(WATCHED)).toContainEqual(expect.arrayContaining(['API', 'down for 4.4–4.6 s']));
});

test('a worker without power is no outage of the application, but the loss of all workers is', () => {
  expect(lanesOf(storedText('../cases/worker-without-pods-off'))).toContainEqual(['Application']);
  expect(lanesOf(storedText('cold-boot-cluster')).at(-1)?.[1]).toMatch(/^down for /);
});

const screenOf = (record: ScenarioRecord): string =>
  renderTerminal(reportOfRecord(record), { isBrief: true }).trim();

function down(
  record: ScenarioRecord,
  harm: Pick<Failures, 'capabilities' | 'from' | 'forMs'>,
): ScenarioRecord {
  const idle = { ...record, events: record.events.filter(({ type }) => type !== 'machine') };
  return worsened(idle, { kind: 'failures', burst: 1, period: 1, failure: 'reset', ...harm }).record;
}

test.each(['failover-behind-haproxy', 'haproxy-checks-every-10s'])(
  'a broken availability limit is in the headline and the row of %s',
  (name) => {
    const [headline, ...rows] = screenOf(withLimit(caseRecord(name), 'api availability 99.999%')).split(
      '\n\n',
    );
    const figure = /API: at most [\d.]+ % available, limit 99\.999 %/;
    expect(headline?.replaceAll(/\s+/g, ' ')).toMatch(figure);
    expect(rows.join(' ').replaceAll(/\s+/g, ' ')).toMatch(figure);
  },
);

test('failed requests of a rolling update and lost nodes are in the headline', () => {
  const rollout = storedRecord('roll-logapi-while-master2-down');
  expect(screenOf(down(rollout, { capabilities: ['service'], from: 0.5, forMs: 500 }))).toMatch(
    /^FAIL .*: \d+ of \d+ requests failed in the sample app\./,
  );
  expect(screenOf(caseRecord('workers-of-rke2-not-ready'))).toMatch(
    /^FAIL .*: \d other nodes? stopped being Ready\./,
  );
});

test('what did not recover leads the JUnit message, and is worse than an outage in the same check', () => {
  const failing = caseRecord('keepalived-without-check');
  const report = reportOfRecord(down(failing, { capabilities: ['service'], from: 0.5, forMs: Infinity }));
  expect(/<failure message="([^"]*)"/.exec(renderJunitXml(report))?.[1]).toMatch(
    /^logapi\S+ did not recover: /,
  );
  const before = toTrendRun(reportOfRecord(failing).result);
  expect(checkRunForRegressions(toTrendRun(report.result), [before]).regressions[0]?.text).toContain(
    'has a new violation (no recovery of service, service)',
  );
});

test.each([
  ['own', ['own probe outage']],
  ['api-read', ['API read outage']],
  ['scheduling', []],
] as const)('a longer outage of the capability %s is a regression of %j', (capability, measures) => {
  const healthy = caseRecord('dns-lost-with-the-holder');
  const [before, after] = [healthy, down(healthy, { capabilities: [capability], from: 0, forMs: 30_000 })];
  const { regressions } = checkRunForRegressions(toTrendRun(reportOfRecord(after).result), [
    toTrendRun(reportOfRecord(before).result),
  ]);
  expect(regressions.flatMap(({ measure }) => measure ?? [])).toEqual(measures);
});

test('a run that is killed during a fault says nothing about the repair', () => {
  const record = caseRecord('keepalived-without-check');
  const faultMs = record.events.find(({ type }) => type === 'fault.injected')?.atMs ?? NaN;
  const events = record.events.filter(({ atMs }) => atMs < faultMs + 16_000);
  const text = renderTerminal(reportOfRecord({ ...record, events, finished: undefined }), { isBrief: true });
  expect(text).toMatch(/^FAIL .* down for at least 1\d s, until the run ended/m);
  expect(text).not.toMatch(/the repair|no recovery/);
});
