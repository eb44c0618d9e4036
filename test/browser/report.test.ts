// The page in a real browser, opened from disk as a reader would.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { describe, expect, test as base } from 'vitest';
import { NIGHT, recordedReport } from '../fixtures/example/example.ts';
import { BAD_RUNS } from '../fixtures/runs/bad-runs.ts';
import { goodRun } from '../fixtures/runs/good-run.ts';
import { reportOf } from '../fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../harness/record/events.ts';
import { buildPageAssets } from '../../harness/report/page-assets.ts';
import type { RunReport } from '../../harness/report/report.ts';
import { writeReports } from '../../harness/report/reports.ts';
import { renderIndexPage } from '../../harness/report/trend/index-page.ts';
import { launchChromium } from './chromium.ts';

/** Folder for screenshots, for manual review. */
const SCREENSHOTS = process.env['HOLDFAST_PICTURES'];

const good = reportOf(goodRun());

interface Opened {
  readonly page: Page;
  /** Errors, warnings and network requests. */
  readonly problems: string[];
}

type Open = (report: RunReport, options?: { width?: number; dark?: boolean }) => Promise<Opened>;

interface Shared {
  readonly browser: Browser;
  readonly open: Open;
}

const test = base.extend<Shared>({
  browser: [
    // Vitest requires a pattern here; this fixture needs no others.
    async ({}, use) => {
      const browser = await launchChromium();
      await use(browser);
      await browser.close();
    },
    { scope: 'file' },
  ],
  open: async ({ browser }, use) => {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-page-'));
    await use((report, options = {}) => open(browser, folder, report, options));
    rmSync(folder, { recursive: true });
  },
});

async function open(
  browser: Browser,
  folder: string,
  report: RunReport,
  options: { width?: number; dark?: boolean },
): Promise<Opened> {
  writeReports(folder, report, await buildPageAssets());
  const page = await browser.newPage({
    viewport: { width: options.width ?? 1280, height: 800 },
    colorScheme: options.dark ? 'dark' : 'light',
  });
  const problems: string[] = [];
  page.on('console', (message) => {
    if (message.type() === 'error' || message.type() === 'warning') problems.push(message.text());
  });
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('request', (request) => {
    if (!/^(file|data):/.test(request.url())) problems.push(`requested ${request.url()}`);
  });
  await page.goto(pathToFileURL(join(folder, 'report.html')).href);
  await page.waitForSelector('html[data-ready]');
  return { page, problems };
}

function badRun(wrong: string): JournalEvent[] {
  return BAD_RUNS.find((run) => run.wrong === wrong)?.events() ?? [];
}

/** Charts are drawn only when they are near the viewport. */
async function scrollToChart(page: Page): Promise<void> {
  await page.locator('.chart').first().scrollIntoViewIfNeeded();
  await page.waitForSelector('.timeline svg');
}

async function saveScreenshot(page: Page, name: string): Promise<void> {
  if (SCREENSHOTS === undefined) return;
  mkdirSync(SCREENSHOTS, { recursive: true });
  await page.evaluate(() => scrollTo(0, 0));
  await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`) });
  await page.screenshot({ path: join(SCREENSHOTS, `${name}-whole.png`), fullPage: true });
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
      await page.waitForSelector('.timeline svg');
      expect(await lanes.allTextContents()).toEqual(['Fault', 'VIP holder', 'API', 'Application']);
      expect(
        await page.locator('.timeline').evaluate((one) => one.getBoundingClientRect().bottom),
      ).toBeLessThan(500);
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
      const overflow = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
      expect(overflow).toBeLessThanOrEqual(0);
      expect(problems).toEqual([]);
      await page.close();
    },
  );

  test('opens nothing but failures', async ({ open }) => {
    const passed = await open(good);
    expect(await passed.page.locator('details[open]').count()).toBe(0);
    await passed.page.close();
    const failed = await open(reportOf(badRun('the API never came back')));
    expect(await failed.page.locator('details[open] > summary h2').allTextContents()).toEqual([
      'power-off-vip-holder',
    ]);
    await failed.page.close();
  });

  test.for([1280, 400])(
    'shows on the first screen of %d pixels what failed in a night, how bad it was, why, and what helps',
    { tags: ['night'] },
    async (width, { open }) => {
      const night = recordedReport(NIGHT);
      const { page } = await open(night, { width });
      // The cause of the longest outage comes first, although the other cause had more effect in all.
      const [second, first] = night.result.causes ?? [];
      const texts = [
        '9 of 25 scenarios failed; API: 37 % for 14.4 s',
        first?.remedy ?? 'no remedy',
        '10.10.110.100 · kube-vip',
        'two holders of the VIP: 11.1 s, limit 250 ms',
        second?.title ?? 'no cause',
        '16.3–16.5 s',
      ];
      expect(
        await page.evaluate(() => document.documentElement.scrollWidth - innerWidth),
      ).toBeLessThanOrEqual(0);
      for (const text of texts) {
        const box = await page.getByText(text).first().boundingBox();
        expect((box?.y ?? Infinity) + (box?.height ?? 0), text).toBeLessThanOrEqual(800);
      }
      await page.close();
    },
  );

  test(
    'leads from a row of the table to its timeline, with the keyboard',
    { tags: ['night'] },
    async ({ open }) => {
      const { page } = await open(recordedReport(NIGHT));
      expect(await page.locator('details[open]').count()).toBe(0);
      await page.getByRole('link', { name: 'VIP holder: link flaps' }).first().focus();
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

  test('prints what is open, with its chart', { tags: ['night'] }, async ({ open }) => {
    const { page } = await open(reportOf(badRun('the API never came back')));
    await page.evaluate(() => dispatchEvent(new Event('beforeprint')));
    expect(await page.locator('.timeline svg').count()).toBe(1);
    expect(await page.locator('details[open]').count()).toBe(1);
    expect((await page.pdf()).length).toBeGreaterThan(20_000);
    await page.close();
  });
});

test('the index of all runs can be filtered by verdict', async ({ browser }) => {
  const page = await browser.newPage();
  const bad = reportOf(badRun('the API never came back'));
  await page.setContent(renderIndexPage([good.result, bad.result], { style: '', unreadable: [] }));
  const runs = page.locator('#runs tbody tr:visible');
  expect(await runs.count()).toBe(2);
  await page.getByLabel('verdict').selectOption('fail');
  expect(await runs.locator('.verdict').allTextContents()).toEqual(['fail']);
  await page.close();
});
