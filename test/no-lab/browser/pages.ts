// Opens pages from disk in a real browser, as a reader would.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { test as base } from 'vitest';
import { buildPageAssets } from '../../../harness/report/page-assets.ts';
import type { RunReport } from '../../../harness/report/report.ts';
import { writeReports } from '../../../harness/report/reports.ts';
import { launchChromium } from './chromium.ts';

/** Folder for screenshots, for manual review. */
const SCREENSHOTS = process.env['HOLDFAST_PICTURES'];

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

export const test = base.extend<Shared>({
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

export async function saveScreenshot(page: Page, name: string): Promise<void> {
  if (SCREENSHOTS === undefined) return;
  mkdirSync(SCREENSHOTS, { recursive: true });
  await page.evaluate(() => scrollTo(0, 0));
  await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`) });
  await page.screenshot({ path: join(SCREENSHOTS, `${name}-whole.png`), fullPage: true });
}

export function overflowOf(page: Page): Promise<number> {
  return page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
}
