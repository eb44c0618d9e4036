import { describe, expect, test } from 'vitest';
import { BAD_RUNS } from '../../../test/fixtures/runs/bad-runs.ts';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { historyOf } from '../../../test/fixtures/runs/history-of.ts';
import { reportOf } from '../../../test/fixtures/runs/record-of.ts';
import type { RunResultFile } from '../../judge/result/result.ts';
import { renderIndexPage } from './index-page.ts';

function night(index: number, events = goodRun()): RunResultFile {
  const { result } = reportOf(events);
  const startedAt = new Date(Date.parse(result.run.startedAt) + index * 86_400_000).toISOString();
  return {
    ...result,
    run: {
      ...result.run,
      id: `2026020${index}-020000-000${index}`,
      startedAt,
      commit: String(index).repeat(40),
    },
  };
}

function slower(result: RunResultFile): RunResultFile {
  const scenarios = result.scenarios.map((one) => ({
    ...one,
    outages: one.outages.map((outage) => ({ ...outage, lowerMs: outage.lowerMs + 10_000 })),
  }));
  return { ...result, scenarios };
}

const failed = BAD_RUNS.find(({ wrong }) => wrong === 'the API never came back')?.events();
const nights = [night(1), night(2, failed), night(3)];
const html = renderIndexPage(historyOf(nights, { unreadable: ['20260204-020000-0004: <cut off>'] }), {
  style: 'body {}',
});

describe('the index of all runs', () => {
  test('links to the report of each run, newest first', () => {
    const links = [...html.matchAll(/<td><a href="([^"]+)">/g)].map(([, href]) => href);
    expect(links).toEqual(nights.map(({ run }) => `${run.id}/report.html`).reverse());
    expect(html).toContain('power-off-vip-holder: fail');
  });

  test('draws the outage of each run, and a grid that shows what is flaky', () => {
    expect(html).toMatch(/<path class="values" d="M0\.5 [\d.]+L1\.5 [\d.]+L2\.5 [\d.]+"/);
    expect([...html.matchAll(/<rect\s+class="(\w+)"/g)].map(([, kind]) => kind)).toEqual([
      'passed',
      'failed',
      'passed',
    ]);
    expect(html).toMatch(/flaky:<\/b> failed in 1 of 3 runs/);
    expect(html).toMatch(/banner good.*PASS.*No regression/);
    expect(html).not.toMatch(/[▁-█]/);
  });

  test('is red if only the gate fails, and begins with the regression, its limit and its commit', () => {
    const page = renderIndexPage(historyOf([night(1), slower(night(2)), slower(night(3))]), {
      style: '',
    });
    expect(page).toMatch(
      /banner bad.*WORSE.*The API outage in power-off-vip-holder grew from 3\.4 s to 13 s\./,
    );
    expect(page.match(/class="card regression"/g)).toHaveLength(1);
    expect(page).toMatch(
      /It began on 2026-02-02, with commit 22222222; the last good commit is 11111111\.[^]*the gate allows 6\.6 s[^]*slower in 2 of 3 runs/,
    );
  });

  test('is not green if the newest result is damaged', () => {
    expect(renderIndexPage(historyOf(nights, { isNewestDamaged: true }), { style: '' })).toMatch(
      /banner unsure.*its result is damaged/,
    );
  });

  test('draws a year of passes as one bar', () => {
    const first = night(1);
    const year = Array.from({ length: 365 }, (_, day) => ({
      ...first,
      run: { ...first.run, id: `20260201-020000-${1000 + day}` },
    }));
    expect(
      renderIndexPage(historyOf(year), { style: '', last: 365 }).match(/<rect\s+class="passed/g),
    ).toHaveLength(1);
  });

  test('lists unreadable runs, escaped, and loads nothing from a network', () => {
    expect(html).toContain('0004: &lt;cut off&gt;');
    expect(html).not.toMatch(/(src|href)="(https?:)?\/\//);
  });

  test('is a valid page without any runs', () => {
    expect(renderIndexPage(historyOf([]), { style: '' })).toContain('There is no run with a result yet.');
  });
});
