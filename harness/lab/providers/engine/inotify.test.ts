import { execSync } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  originalInotifyLimits,
  originalInotifyLimitsLabel,
  areInotifyLimitsSufficient,
  raisedInotifyLimits,
  type InotifyLimits,
  setInotifyLimitsScript,
} from './inotify.ts';

async function readInotifyLimits(folder: string): Promise<InotifyLimits> {
  const read = async (name: string): Promise<number> => Number(await readFile(join(folder, name), 'utf8'));
  return {
    max_user_instances: await read('max_user_instances'),
    max_user_watches: await read('max_user_watches'),
  };
}

async function inKernelFolder(body: (folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-inotify-'));
  try {
    await writeFile(join(folder, 'max_user_instances'), '128\n');
    await writeFile(join(folder, 'max_user_watches'), '600000\n');
    await body(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

test('raises only limits that are too low, and restores them from the label', () =>
  inKernelFolder(async (folder) => {
    const before = await readInotifyLimits(folder);
    expect(areInotifyLimitsSufficient(before)).toBe(false);
    const label = originalInotifyLimitsLabel(before, []);
    execSync(setInotifyLimitsScript(raisedInotifyLimits(before), folder));
    expect(await readInotifyLimits(folder)).toEqual({ max_user_instances: 1024, max_user_watches: 600_000 });
    const former = originalInotifyLimits(label);
    expect(former).toEqual(before);
    if (former) execSync(setInotifyLimitsScript(former, folder));
    expect(await readInotifyLimits(folder)).toEqual(before);
  }));

test('a second lab copies the original limits from the first, so that the last one can restore them', () => {
  const first = originalInotifyLimitsLabel({ max_user_instances: 128, max_user_watches: 8192 }, []);
  const second = originalInotifyLimitsLabel({ max_user_instances: 1024, max_user_watches: 524_288 }, [
    {},
    first,
  ]);
  expect(originalInotifyLimits(second)).toEqual({ max_user_instances: 128, max_user_watches: 8192 });
});

test('needs no label when the limits suffice', () => {
  const label = originalInotifyLimitsLabel({ max_user_instances: 1024, max_user_watches: 524_288 }, []);
  expect(originalInotifyLimits(label)).toBeUndefined();
});
