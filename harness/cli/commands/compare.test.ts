import { describe, expect, test } from 'vitest';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../../test/fixtures/runs/record-of.ts';
import type { RunResultFile } from '../../judge/result/result.ts';
import { compareRuns, renderComparisonMarkdown, renderComparisonText } from './compare.ts';

const { result } = reportOf(goodRun());
const other: RunResultFile = {
  ...result,
  run: { ...result.run, id: '20260201-020000-0001', topology: 'three-etcd' },
  scenarios: result.scenarios.map((scenario) => ({ ...scenario, verdict: 'fail', outages: [] })),
};

describe('runs side by side', () => {
  test('have their verdicts and measures in one row each', () => {
    const { rows } = compareRuns([result, other]);
    expect(rows).toMatchObject([{ scenario: 'power-off-vip-holder', verdicts: ['pass', 'fail'] }]);
    const outage = rows[0]?.measures.find(({ measure }) => measure === 'API outage');
    expect(outage?.values[0]).toBeGreaterThan(3000);
    expect(outage?.values[1]).toBe(0);
  });

  test('show a dash for missing values, and scenarios that were not run', () => {
    const text = renderComparisonText(compareRuns([result, { ...other, scenarios: [] }]));
    expect(text).toMatch(/^power-off-vip-holder +pass +not run$/m);
    expect(text).toMatch(/^ {2}takeover +3\.48 s +–$/m);
    expect(text.split('\n')[0]).toContain('20260201-020000-0001 (three-etcd, ');
  });

  test('become a Markdown table with a row per scenario', () => {
    const [head, , row] = renderComparisonMarkdown(compareRuns([result, other, other])).split('\n');
    expect(head?.match(/v1\.\d+\.\d+, \d{4}-\d\d-\d\d/g)).toHaveLength(3);
    expect(row).toMatch(/^\| power-off-vip-holder \| pass \| 3\.\d+ s \| [^|]+ \| fail \| 0 ms \|/);
  });
});
