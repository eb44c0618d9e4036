import { describe, expect, test } from 'vitest';
import { BAD_RUNS } from '../../../test/fixtures/runs/bad-runs.ts';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../../test/fixtures/runs/record-of.ts';
import type { RunResultFile } from '../../judge/result.ts';
import { renderIndexPage } from './index-page.ts';

function night(index: number, events = goodRun()): RunResultFile {
  const { result } = reportOf(events);
  const startedAt = new Date(Date.parse(result.run.startedAt) + index * 86_400_000).toISOString();
  return { ...result, run: { ...result.run, id: `2026020${index}-020000-000${index}`, startedAt } };
}

const failed = BAD_RUNS.find(({ wrong }) => wrong === 'the API never came back')?.events();
const nights = [night(1), night(2, failed), night(3)];
const html = renderIndexPage(nights, { style: 'body {}', unreadable: ['20260204-020000-0004: <cut off>'] });

describe('the index of all runs', () => {
  test('links to the report of each run, newest first', () => {
    const links = [...html.matchAll(/<td><a href="([^"]+)">/g)].map(([, href]) => href);
    expect(links).toEqual(nights.map(({ run }) => `${run.id}/report.html`).reverse());
    expect(html).toContain('power-off-vip-holder: fail');
  });

  test('shows the history of each measure, and flaky scenarios', () => {
    expect(html.match(/title="([\d.]+ m?s(, )?){3}">[▁-█]{3}</g)?.length).toBeGreaterThan(2);
    expect(html).toContain('Flaky scenarios');
    expect(html).toContain('No regression in');
  });

  test('lists unreadable runs, escaped, and loads nothing from a network', () => {
    expect(html).toContain('0004: &lt;cut off&gt;');
    expect(html).not.toMatch(/(src|href)="(https?:)?\/\//);
  });

  test('is a valid page without any runs', () => {
    expect(renderIndexPage([], { style: '', unreadable: [] })).toContain('holdfast: 0 runs');
  });
});
