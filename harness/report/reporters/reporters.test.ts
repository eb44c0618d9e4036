import { describe, expect, test } from 'vitest';
import { BAD_RUNS, changed } from '../../../test/fixtures/runs/bad-runs.ts';
import { goodRun, HOLDER, MOMENTS, SUCCESSOR } from '../../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../../test/fixtures/runs/record-of.ts';
import type { RunResultFile } from '../../judge/result/result.ts';
import type { JournalEvent } from '../../record/events.ts';
import type { RunReport } from '../report.ts';
import { REPORTERS } from './index.ts';
import { renderJunitXml } from './junit.ts';
import { renderReportMarkdown, renderToleranceMarkdown } from './markdown.ts';
import { renderTerminal } from './terminal.ts';

const ASSETS = { script: '', style: '' };
const good = judged(goodRun());

test('every reporter has a unique name and file', () => {
  expect(new Set(REPORTERS.map(({ name }) => name)).size).toBe(REPORTERS.length);
  expect(new Set(REPORTERS.map(({ file }) => file)).size).toBe(REPORTERS.length);
});

test('result.json contains the result', () => {
  const text = REPORTERS[0]?.render(good, ASSETS)['result.json'] ?? '';
  expect(JSON.parse(text)).toEqual(JSON.parse(JSON.stringify(good.result)));
});

describe('junit.xml', () => {
  test('has a skipped test case for what was not judged', () => {
    expect(renderJunitXml(good)).toMatch(
      /name="not judged: other nodes"[^>]*>\n<skipped message="other nodes: it takes a fault of/,
    );
  });

  test('has a test case for each check, with bounds and limit', () => {
    const xml = renderJunitXml(good);
    const cases = casesIn(good.result);
    expect(xml.match(/<testcase /g)).toHaveLength(cases);
    expect(xml).toContain(
      `<testsuites name="holdfast 20260131-062720-9f3a" tests="${cases}" failures="0" errors="0">`,
    );
    expect(xml).toContain('<property name="upperMs" value="3480"/>');
    expect(xml).toContain(`value="≤ 3.879 s until ${SUCCESSOR} holds the VIP"/>`);
    expectWellFormed(xml);
  });

  test('separates failures of the product from errors of the experiment', () => {
    const report = judged(badRun('the API never came back'));
    const failed = renderJunitXml(report);
    expect(failed).toContain(`tests="${casesIn(report.result)}" failures="1" errors="0"`);
    expect(failed).toMatch(
      /<failure message="the API did not recover: api-vip-new was down .*" type="fail">/,
    );
    const stalledRun = judged(badRun('the sampler stood still'));
    const text = renderJunitXml(stalledRun);
    expect(text).toContain('failures="0" errors="1"');
    expect(text).toMatch(/<error message="The sampler stalled[^>]* type="inconclusive">/);
  });

  test('reports planned scenarios that did not start as errors', () => {
    const report = judged(goodRun().filter(({ atMs }) => atMs < MOMENTS.scenarioStartedMs));
    const xml = renderJunitXml(report);
    expect(xml).toContain('tests="1" failures="0" errors="1"');
    expect(xml).toContain('<testcase classname="not started" name="power-off-vip-holder">');
    expectWellFormed(xml);
  });

  test('has an error for each cleanup that failed', () => {
    const failed: JournalEvent = { type: 'cleanup.failed', atMs: 1e6, what: 'lab', reason: 'no answer' };
    const xml = renderJunitXml(judged([...goodRun(), failed]));
    expect(xml).toContain('<testcase classname="cleanup" name="lab">');
    expect(xml).toContain('errors="1"');
    expectWellFormed(xml);
  });

  test('is well-formed for any program output', () => {
    const special = 'a<b>&"c\'\u001B[31mred\u0000\uD800 ]]> \n2nd line';
    const report = judged(changed('scenario.finished', (event) => ({ ...event, error: special })));
    const xml = renderJunitXml(report);
    expectWellFormed(xml);
    expect(xml).toContain(`a&lt;b&gt;&amp;&quot;c'[31mred ]]&gt; &#10;2nd line`);
  });
});

describe('report.md', () => {
  const text = renderReportMarkdown(good);

  test('has verdict, table, fault, takeover and impact', () => {
    expect(text.split('\n')[0]).toBe(
      '# PASS: Losing the active node takes the API down for 3.4 s, and keeps new pods from starting for 12 s; that breaks no promise or limit.',
    );
    expect(text).toContain(
      '| Recovers | Active node: power off | API down for 3.4 s | the design allows 4.1 s',
    );
    expect(text).toContain(`- **Fault:** power-off on ${HOLDER}, which held the VIP`);
    expect(text).toContain(
      `- **VIP takeover:** ${SUCCESSOR}, 3.5 s after the fault (the design allows 3.9 s)`,
    );
    expect(text).toMatch(/- \*\*What clients lost:\*\*\s+(- )?API: 3\.4–3\.6 s, allowed 4\.1 s/);
    expect(text).toContain('holdfast run power-off-vip-holder --seed 4711');
  });

  test('lists the events of the failover in order of time', () => {
    const timeline = [...text.matchAll(/^\| ([−+][\d.]+) s \| (.*) \|$/gm)].map(([, at, what]) => ({
      at: Number(at),
      what,
    }));
    expect(timeline.map(({ at }) => at)).toEqual(timeline.map(({ at }) => at).toSorted((a, b) => a - b));
    const events = timeline.map(({ what }) => what).filter((what) => what?.includes('-h2 ') !== true);
    expect(events).toEqual([
      `power-off on ${HOLDER}`,
      'api-vip-new fails: timeout (35)',
      'api-vip-reused fails: timeout (35)',
      `VIP moved from ${HOLDER} to ${SUCCESSOR}`,
      'api-vip-new recovers',
      'api-vip-reused recovers',
      `power-off on ${HOLDER} healed`,
      `VIP moved from ${SUCCESSOR} to ${HOLDER}`,
      'all 5 nodes Ready',
    ]);
  });

  test('shows where the record of an interrupted run ends', () => {
    const report = judged(badRun('the record ends in the middle'));
    const cut = renderReportMarkdown(report);
    expect(cut).toContain('the record ends 66.0 s into the run');
    expect(cut).toMatch(/\| \+1\.6\d s \| the record ends here \|/);
  });

  test('counts time from the start of a scenario without a fault', () => {
    const events = goodRun().filter(({ type }) => !type.startsWith('fault.'));
    const text = renderReportMarkdown(
      judged(events.map((one) => (one.type === 'scenario.started' ? { ...one, faultless: true } : one))),
    );
    expect(text).toContain('| since the start | event |');
    expect(text).not.toMatch(/(after|since|during) the fault/);
  });

  test('escapes program output', () => {
    const error = 'broken | <script>alert(1)</script>\n```\n# PASS';
    const report = judged([
      ...changed('scenario.finished', (event) => ({ ...event, error })).slice(0, -1),
      { type: 'run.interrupted', atMs: 99_999, reason: error },
    ]);
    const text = renderReportMarkdown(report);
    expect(text).toContain('broken \\| &lt;script>');
    expect(text).toContain('````text\nbroken | <script>');
  });

  test('has a section for each scenario, and tolerance.md a line', () => {
    const report = judged(repeated(goodRun()));
    const row = /^\| power-off-vip-holder.* \| \*\*pass\*\* \| \*\*clean\*\* \| 3\.5 s \[≤ 3\.9 s\] \|/gm;
    expect(renderToleranceMarkdown(report).match(row)).toHaveLength(2);
    expect(renderReportMarkdown(report)).toContain('<summary>power-off-vip-holder (2): pass<');
  });

  test('shows the limit of the user if it is stricter than the design', () => {
    const text = renderReportMarkdown(judged(repeated(badRun('the user allows no outage'))));
    expect(text).toContain(
      '**Do first: The cluster works as designed, but the design is too slow for your limit.**',
    );
    expect(text).toMatch(
      /^\| Fails \| Active node: power off \| API down for 3\.4 s \| your limit is 1 ms \|/m,
    );
  });
});

describe('the terminal summary', () => {
  test('is plain text by default', () => {
    expect(renderTerminal(good)).toContain('\nPASS Losing the active node');
    const coloured = renderTerminal(good, { colors: true });
    expect(coloured).toContain('\u001B[32mPASS\u001B[0m Losing the active node');
  });

  test('explains each check that did not pass, and how to reproduce the run', () => {
    const report = judged(badRun('two hosts hold the VIP in the end'));
    const text = renderTerminal(report);
    expect(text).toContain(`${SUCCESSOR} and ${HOLDER} hold the VIP at the same time.`);
    expect(text).toContain('Reproduce this run\n  holdfast run power-off-vip-holder --seed 4711\n');
    expect(text).not.toContain('All steps of the scenario completed.');
  });

  test('of several scenarios, explains those without a clear result', () => {
    const text = renderTerminal(judged(repeated(badRun('the sampler stood still'))));
    expect(text).toContain('INCONCLUSIVE power-off-vip-holder');
    expect(text).toContain('The sampler stalled');
    expect(renderTerminal(judged(repeated(goodRun())))).not.toContain('steady-before');
  });
});

/** The same run with a second iteration of its scenario. */
function repeated(events: readonly JournalEvent[]): JournalEvent[] {
  const again = events
    .filter(({ atMs }) => atMs >= MOMENTS.scenarioStartedMs && atMs < 97_600)
    .map((event) => ({
      ...event,
      atMs: event.atMs + 40_000,
      ...('iteration' in event && { iteration: 2 }),
      ...('toMs' in event && { fromMs: event.fromMs + 40_000, toMs: event.toMs + 40_000 }),
      ...(event.type === 'fault.healed' && { fromMs: event.atMs + 39_000 }),
    }));
  return [...events.slice(0, -3), ...again, ...events.slice(-3)] as JournalEvent[];
}

function casesIn({ scenarios }: RunResultFile): number {
  return scenarios.reduce((sum, { checks, notJudged = [] }) => sum + checks.length + notJudged.length, 0);
}

/** Checks nesting, closing tags and escaping, which suffices for the XML of this reporter. */
function expectWellFormed(xml: string): void {
  const open: string[] = [];
  const markup = /<\?xml[^?]*\?>|<(\/?)([a-z]+)((?: [A-Za-z]+="[^"<\n]*")*)(\/?)>/g;
  for (const [, closing, name = '', , empty] of xml.matchAll(markup)) {
    if (closing === '/') expect(open.pop()).toBe(name);
    else if (empty !== '/' && name !== '') open.push(name);
  }
  expect(open).toEqual([]);
  expect(xml.replaceAll(markup, '')).not.toMatch(/[<>]|&(?!amp;|lt;|gt;|quot;|#10;)/);
  expect(xml).not.toMatch(/[\u0000-\u0008\u000B\u000C\u000E-\u001F]/);
}

function badRun(wrong: string): JournalEvent[] {
  const run = BAD_RUNS.find((one) => one.wrong === wrong);
  if (!run) throw new Error(`no bad run in which ${wrong}`);
  return run.events();
}

function judged(events: readonly JournalEvent[]): RunReport {
  return reportOf(events);
}
