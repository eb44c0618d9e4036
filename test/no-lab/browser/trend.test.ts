// The trend's page in a real browser: its first screen, its list of runs and the filter.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import type { RunResultFile } from '../../../harness/judge/result/result.ts';
import { buildPageAssets } from '../../../harness/report/page-assets.ts';
import { renderIndexPage } from '../../../harness/report/trend/index-page.ts';
import { goodRun } from '../../fixtures/runs/good-run.ts';
import { historyOf } from '../../fixtures/runs/history-of.ts';
import { reportOf } from '../../fixtures/runs/record-of.ts';
import { test } from './pages.ts';

const { result } = reportOf(goodRun());

function night(day: number, topology: string, longerMs = 0): RunResultFile {
  const run = {
    ...result.run,
    id: `2026020${day}-020000-0001`,
    startedAt: `2026-02-0${day}T02:00:00Z`,
    topology,
  };
  const scenarios = result.scenarios.map((one) => ({
    ...one,
    outages: one.outages.map((outage) => ({ ...outage, lowerMs: outage.lowerMs + longerMs })),
  }));
  return { ...result, run, scenarios };
}

/** The cluster "east" gets worse on the second day. The newest run is of "west", and passes. */
async function openTrend(browser: Browser): Promise<Page> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-trend-'));
  const runs = [night(1, 'east'), night(2, 'east', 10_000), night(3, 'west')];
  const { style } = await buildPageAssets();
  writeFileSync(join(folder, 'index.html'), renderIndexPage(historyOf(runs), { style }));
  for (const { run } of runs) {
    mkdirSync(join(folder, run.id));
    writeFileSync(join(folder, run.id, 'report.html'), `<h1>${run.id}</h1>`);
  }
  const page = await browser.newPage();
  onTestFinished(() => page.close().then(() => rmSync(folder, { recursive: true })));
  await page.goto(pathToFileURL(join(folder, 'index.html')).href);
  return page;
}

const listed = (page: Page) => page.locator('#runs tbody tr:visible .verdict').allTextContents();

test('the trend opens with its worst cluster, and a point leads to its run', async ({ browser }) => {
  const page = await openTrend(browser);
  expect(await page.locator('header:visible').innerText()).toMatch(/^WORSE[^]*east/);
  const point = page.locator('.regression svg a').last();
  expect(await point.textContent()).toContain('2026-02-02: 13 s');
  await point.click();
  expect(await page.locator('h1').textContent()).toBe('20260202-020000-0001');
});

test('the list of runs names a worse run, and its filter outlasts Enter and Back', async ({ browser }) => {
  const page = await openTrend(browser);
  await page.getByText('All runs').click();
  expect(await listed(page)).toEqual(['pass', 'worse', 'pass']);
  await page.getByLabel('search').fill('east');
  await page.getByLabel('search').press('Enter');
  expect(await listed(page)).toEqual(['worse', 'pass']);
  await page.getByLabel('verdict').selectOption('worse');
  await page.locator('#runs tbody tr:visible a').click();
  await page.goBack();
  await expect.poll(() => listed(page)).toEqual(['worse']);
});
