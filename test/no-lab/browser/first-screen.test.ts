// What a reader sees of a report and of the trend before any click.
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { buildPageAssets } from '../../../harness/report/page-assets.ts';
import { BAD_COMMIT, NIGHT, recordedReport } from '../../fixtures/example/example.ts';
import { trendPageOf } from '../../fixtures/example/history.ts';
import { overflowOf, saveScreenshot, test } from './pages.ts';

const SCREEN_HEIGHT = 800;

async function bottomOf(page: Page, selector: string): Promise<number> {
  const box = await page.locator(selector).last().boundingBox();
  return box ? box.y + box.height : Infinity;
}

test('a bad commit has its limit, its picture and its line on the first screen, and no ID', async ({
  open,
}) => {
  const report = recordedReport(BAD_COMMIT);
  const { page, problems } = await open(report);
  await saveScreenshot(page, 'bad-commit');
  for (const part of ['.picture .down', '.place code', '.rows .limit:text("your limit is 15 s")'])
    expect(await bottomOf(page, part), part).toBeLessThan(SCREEN_HEIGHT);
  const text = await page.locator('main').innerText();
  expect(text.match(/The VIP stays on a host/g)).toHaveLength(1);
  const ids = report.result.scenarios.flatMap(({ probes, checks }) => [...probes, ...checks]);
  expect(ids.filter(({ name }) => name.includes('-') && text.includes(name))).toEqual([]);
  expect(problems).toEqual([]);
  await page.close();
});

test.for([
  { width: 1280, last: '.rows tr.bad >> nth=3' },
  { width: 400, last: '.action' },
])(
  'a failed night answers the four questions within a screen of $width pixels',
  { tags: ['night'] },
  async ({ width, last }, { open }) => {
    const { page } = await open(recordedReport(NIGHT), { width });
    await saveScreenshot(page, `night-${width}`);
    expect(await page.locator('section.card h2').allTextContents()).toEqual([
      'What it survives',
      'What that cost',
      'Since the last run',
      'Do first',
    ]);
    expect(await bottomOf(page, last)).toBeLessThan(SCREEN_HEIGHT);
    expect(await overflowOf(page)).toBeLessThanOrEqual(0);
    expect(await page.locator('.rows tr.bad:visible').count()).toBe(7);
    expect(await page.locator('details[open]').count()).toBe(0);
    await page.close();
  },
);

test.for([1280, 400])(
  'the trend of a year begins with its regression, at %d pixels',
  { tags: ['night'] },
  async (width, { browser }) => {
    const page = await browser.newPage({ viewport: { width, height: SCREEN_HEIGHT } });
    const html = trendPageOf(365, (await buildPageAssets()).style);
    await page.setContent(html);
    await saveScreenshot(page, `year-${width}`);
    expect(await page.locator('.regression').innerText()).toMatch(
      /power-off-vip-holder[^]*with commit[^]*deploy\/keepalived\.conf[^]*the gate allows/,
    );
    expect(await bottomOf(page, '.grid-of-runs .flaky')).toBeLessThan(SCREEN_HEIGHT);
    expect(await overflowOf(page)).toBeLessThanOrEqual(0);
    expect(html.length).toBeLessThan(500_000);
    await page.close();
  },
);
