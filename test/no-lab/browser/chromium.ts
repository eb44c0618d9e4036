// Starts Chromium for tests of the pages. Installs Debian's package if there is none.
import { type Browser, chromium } from 'playwright-core';
import { CHROMIUM_PROGRAM_NAMES, findOnPath } from '../../../harness/run/diagrams.ts';
import { EnvironmentError } from '../../../harness/util/errors.ts';
import { ensurePackages } from '../../support/debian-packages.ts';

export async function launchChromium(): Promise<Browser> {
  const executablePath = findOnPath(CHROMIUM_PROGRAM_NAMES) ?? (await installed());
  // Chromium's sandbox does not work for root. The pages are our own.
  return chromium.launch({ executablePath, args: process.getuid?.() === 0 ? ['--no-sandbox'] : [] });
}

/** Called once, before the tests. */
export async function ensureChromium(): Promise<void> {
  if (findOnPath(CHROMIUM_PROGRAM_NAMES) === undefined) await installed();
}

async function installed(): Promise<string> {
  await ensurePackages(['chromium', 'fonts-dejavu-core']);
  const path = findOnPath(CHROMIUM_PROGRAM_NAMES);
  if (path === undefined) throw new EnvironmentError('apt-get installed Chromium, but it is not on the PATH');
  return path;
}
