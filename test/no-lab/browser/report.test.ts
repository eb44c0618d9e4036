// The details of report.html in a real browser: sections, timelines and printing.
import type { Page } from 'playwright-core';
import { describe, expect } from 'vitest';
import { NIGHT, recordedReport } from '../../fixtures/example/example.ts';
import { BAD_RUNS } from '../../fixtures/runs/bad-runs.ts';
import { goodRun } from '../../fixtures/runs/good-run.ts';
import { reportOf } from '../../fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../../harness/record/events.ts';
import { overflowOf, saveScreenshot, test } from './pages.ts';

const good = reportOf(goodRun());

function badRun(wrong: string): JournalEvent[] {
  return BAD_RUNS.find((run) => run.wrong === wrong)?.events() ?? [];
}

/** Charts are drawn only when their section is open and near the viewport. */
async function scrollToChart(page: Page): Promise<void> {
  await page.locator('details:has(.chart) > summary').first().click();
  await page.locator('.chart').first().scrollIntoViewIfNeeded();
  await page.waitForSelector('.timeline svg');
}

describe('report.html from disk', () => {
  test('opens without errors and without network requests', async ({ open }) => {
    const { page, problems } = await open(good);
    await scrollToChart(page);
    await saveScreenshot(page, 'good');
    expect(problems).toEqual([]);
    await page.close();
  });

  test.for([
    ['the API never came back', 'FAIL'],
    ['the sampler stood still', 'INCONCLUSIVE'],
    ['the record ends in the middle', 'INVALID'],
  ] as const)('shows a run in which %s', async ([wrong, verdict], { open }) => {
    const { page, problems } = await open(reportOf(badRun(wrong)));
    await scrollToChart(page);
    await saveScreenshot(page, wrong.replaceAll(' ', '-'));
    expect(await page.locator('header h1 strong').textContent()).toBe(verdict);
    expect(problems).toEqual([]);
    await page.close();
  });

  test('shows the values of result.json', async ({ open }) => {
    const { page } = await open(good);
    const [scenario] = good.result.scenarios;
    const text = (await page.locator('main').textContent()) ?? '';
    for (const { name, limit, explanation } of scenario?.checks ?? []) {
      expect(text).toContain(name);
      expect(text).toContain(limit);
      expect(text).toContain(explanation);
    }
    for (const { name, samples, failures } of scenario?.probes ?? []) {
      const row = page.locator('tr', { hasText: name }).filter({ hasText: String(samples) });
      expect(await row.count()).toBeGreaterThan(0);
      expect((await row.first().textContent()) ?? '').toContain(String(failures));
    }
    await page.close();
  });

  test('marks folded sections with a triangle', async ({ open }) => {
    const { page } = await open(good);
    const displays = await page
      .locator('summary')
      .evaluateAll((all) => all.map((one) => getComputedStyle(one).display));
    expect(new Set(displays)).toEqual(new Set(['list-item']));
    await page.close();
  });

  test(
    'zooms by key, button and drag, and describes what is under the pointer',
    { tags: ['night'] },
    async ({ open }) => {
      const { page } = await open(good);
      const timeline = page.locator('.timeline');
      const ticks = async (): Promise<string[]> => page.locator('.timeline .tick').allTextContents();
      await scrollToChart(page);
      const whole = await ticks();
      await timeline.focus();
      await page.keyboard.press('+');
      const closer = await ticks();
      expect(closer).not.toEqual(whole);
      await page.keyboard.press('0');
      expect(await ticks()).toEqual(whole);
      await page.getByRole('button', { name: 'fault' }).click();
      expect(await ticks()).not.toEqual(whole);
      await page.getByRole('button', { name: 'all', exact: true }).click();
      const box = await timeline.boundingBox();
      if (!box) throw new Error('no timeline');
      await page.mouse.move(box.x + 400, box.y + 60);
      await page.mouse.down();
      await page.mouse.move(box.x + 700, box.y + 60, { steps: 5 });
      expect(await page.locator('.readout').textContent()).toMatch(/^[+−][\d.]+ s · /);
      expect((await page.locator('.selection').boundingBox())?.width).toBeCloseTo(300, -1);
      await page.mouse.up();
      expect(await ticks()).not.toEqual(whole);
      await page.close();
    },
  );

  test(
    'opens with four lanes, and shows the others and the latency with one key',
    { tags: ['night'] },
    async ({ open }) => {
      const { page } = await open(good);
      const lanes = page.locator('.timeline .name');
      await scrollToChart(page);
      expect(await lanes.allTextContents()).toEqual(['Fault', 'VIP holder', 'API', 'Application']);
      await page.getByRole('button', { name: 'more lanes' }).press('Enter');
      expect(await lanes.count()).toBe(4 + (good.scenarios[0]?.chart.rows.length ?? NaN));
      expect(await page.locator('.timeline .latency').count()).toBe(1);
      await page.getByRole('button', { name: 'hide the other lanes' }).click();
      expect(await lanes.count()).toBe(4);
      await page.close();
    },
  );

  test.for([
    { width: 390, dark: false },
    { width: 390, dark: true },
    { width: 1280, dark: true },
  ])(
    'fits a window of $width pixels, dark: $dark',
    { tags: ['night'] },
    async ({ width, dark }, { open }) => {
      const { page, problems } = await open(good, { width, dark });
      await scrollToChart(page);
      await saveScreenshot(page, `good-${width}${dark ? '-dark' : ''}`);
      expect(await overflowOf(page)).toBeLessThanOrEqual(0);
      expect(problems).toEqual([]);
      await page.close();
    },
  );

  test(
    'leads from a row of the table to its timeline, with the keyboard',
    { tags: ['night'] },
    async ({ open }) => {
      const { page } = await open(recordedReport(NIGHT));
      expect(await page.locator('details[open]').count()).toBe(0);
      await page.getByRole('link', { name: 'Active node: link flaps' }).first().focus();
      await page.keyboard.press('Enter');
      await page.waitForSelector('#flap-vip-holder-link[open] .timeline svg');
      expect(await page.locator('details[open]').count()).toBe(1);
      const timeline = await page.locator('#flap-vip-holder-link .timeline').boundingBox();
      expect(timeline?.y).toBeLessThan(100);
      await page.close();
    },
  );

  test('prints tables as wide as the paper', { tags: ['night'] }, async ({ open }) => {
    // A4 without its margins.
    const { page } = await open(recordedReport(NIGHT), { width: 718 });
    await page.emulateMedia({ media: 'print' });
    const widest = await page.locator('table:visible').evaluateAll((all) => {
      return Math.max(...all.map((table) => table.getBoundingClientRect().right));
    });
    expect(widest).toBeLessThanOrEqual(718);
    await page.close();
  });

  test('prints the whole timeline, with each mark at its time', async ({ open }) => {
    const { page } = await open(good);
    await scrollToChart(page);
    const measure = () =>
      page.locator('.timeline svg').evaluate((svg) => {
        const { left, width, right } = svg.getBoundingClientRect();
        const marks = [...svg.querySelectorAll('rect')].map((one) => one.getBoundingClientRect());
        return {
          right,
          places: marks.filter((one) => one.width > 0).map((one) => (one.left - left) / width),
        };
      });
    const onScreen = await measure();
    await page.emulateMedia({ media: 'print' });
    // A4 without its margins.
    await page.setViewportSize({ width: 718, height: 1000 });
    const onPaper = await measure();
    expect(onScreen.places.length).toBeGreaterThan(4);
    expect(onPaper.right).toBeLessThanOrEqual(718);
    expect(onPaper.places).toEqual(onScreen.places.map((place) => expect.closeTo(place, 2)));
    await page.close();
  });

  test('prints what is open, with its chart', { tags: ['night'] }, async ({ open }) => {
    const { page } = await open(reportOf(badRun('the API never came back')));
    await page.evaluate(() => {
      document.querySelector('details:has(.chart)')?.setAttribute('open', '');
      dispatchEvent(new Event('beforeprint'));
    });
    expect(await page.locator('.timeline svg').count()).toBe(1);
    expect(await page.locator('details[open]').count()).toBe(1);
    expect((await page.pdf()).length).toBeGreaterThan(20_000);
    await page.close();
  });
});
