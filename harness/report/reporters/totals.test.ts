// All reports agree: values are parsed from their texts and compared with the result.
import { describe, expect, test } from 'vitest';
import { BAD_RUNS } from '../../../test/fixtures/runs/bad-runs.ts';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../../test/fixtures/runs/record-of.ts';
import { type Verdict, VERDICTS } from '../../judge/result/verdict.ts';
import { formatRoundedTimeRange } from '../../util/text.ts';
import type { RunReport } from '../report.ts';
import { REPORTERS } from './index.ts';
import { renderTerminal } from './terminal.ts';

type Totals = Readonly<Record<Verdict, number>>;

function counted(count: (verdict: Verdict) => number): Totals {
  return Object.fromEntries(VERDICTS.map((verdict) => [verdict, count(verdict)])) as Totals;
}

function matches(text: string, pattern: RegExp): number {
  return [...text.matchAll(pattern)].length;
}

/** Counts the checks in each file by verdict. */
const READERS: Readonly<Record<string, (text: string) => Totals>> = {
  'report.html': (html) =>
    counted((verdict) => matches(html, new RegExp(`<td><span class="verdict ${verdict}">${verdict}<`, 'g'))),
  'report.md': (markdown) =>
    counted((verdict) => matches(markdown, new RegExp(String.raw`^\| [\w-]+ \| \**${verdict}\** `, 'gm'))),
  'metrics.prom': (metrics) =>
    counted((verdict) => {
      const found = metrics.matchAll(
        new RegExp(`^holdfast_scenario_checks\\{.*verdict="${verdict}"\\} (\\d+)$`, 'gm'),
      );
      return [...found].reduce((sum, [, value]) => sum + Number(value), 0);
    }),
};

function filesOf(report: RunReport): Readonly<Record<string, string>> {
  return Object.assign(
    {},
    ...REPORTERS.map(({ render }) => render(report, { script: '', style: '' })),
  ) as Record<string, string>;
}

describe('all renderings of a run', () => {
  const runs = [
    { wrong: 'none', events: goodRun },
    ...BAD_RUNS,
    { wrong: 'only the first line exists', events: () => goodRun().slice(0, 1) },
  ];

  // One test for each run, because rendering takes most of the time.
  test.each(runs)('are complete and agree (defect of the run: $wrong)', { tags: ['night'] }, ({ events }) => {
    const report = reportOf(events());
    const files = filesOf(report);
    expect(filesOf(report), 'rendered again').toEqual(files);
    for (const text of Object.values(files)) {
      expect(text).not.toMatch(/undefined|NaN|\[object/);
      expect(text.endsWith('\n')).toBe(true);
    }
    expect(renderTerminal(report)).not.toMatch(/undefined|NaN|\[object|\u001B/);

    const checks = report.result.scenarios.flatMap((scenario) => scenario.checks);
    const totals = counted((verdict) => checks.filter((check) => check.verdict === verdict).length);
    for (const [file, read] of Object.entries(READERS)) {
      expect([file, read(files[file] ?? '')]).toEqual([file, totals]);
    }
    const { fail, inconclusive, invalid } = totals;
    const skipped = report.result.scenarios.flatMap(({ notJudged = [] }) => notJudged).length;
    const missing = report.plan.length - report.result.scenarios.length;
    expect(files['junit.xml']).toContain(
      `tests="${checks.length + missing + skipped}" failures="${fail}" errors="${inconclusive + invalid + missing}"`,
    );

    const { verdict } = report.result;
    const contradiction = verdict === 'pass' ? /^Fails /m : /^Survives /m;
    expect(renderTerminal(report)).not.toMatch(contradiction);
    expect(files['report.html']).toContain(`<h1><strong>${verdict.toUpperCase()}</strong>`);
    expect(files['report.md']?.split('\n')[0]).toContain(verdict.toUpperCase());
    expect(files['metrics.prom']).toContain(`holdfast_run_verdict{verdict="${verdict}"} 1\n`);
    expect(JSON.parse(files['result.json'] ?? '{}')).toMatchObject({ verdict });
  });

  test('agree on the longest outage', () => {
    const report = reportOf(goodRun());
    const files = filesOf(report);
    const outage = report.result.scenarios[0]?.outages.find(({ probe }) => probe === 'api-vip-new');
    const length = formatRoundedTimeRange(outage?.lowerMs ?? NaN, outage?.upperMs);
    expect(files['report.html']).toContain(`API: ${length}`);
    expect(files['report.md']).toContain(`API: ${length}`);
    const [lower, upper] = [outage?.lowerMs ?? NaN, outage?.upperMs ?? NaN].map((ms) => ms / 1000);
    expect(files['metrics.prom']).toContain(`probe="api-vip-new",bound="lower"} ${lower ?? ''}\n`);
    expect(files['metrics.prom']).toContain(`probe="api-vip-new",bound="upper"} ${upper ?? ''}\n`);
  });
});
