import { mkdtempSync, readdirSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { cacheSettings, DownloadCache } from './cache.ts';

const keyOf = (letter: string): string => letter.repeat(64);

async function open() {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-cache-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const cache = await DownloadCache.open({ folder, maxBytes: 250 });
  const store = async (letter: string, expected?: string): Promise<string> => {
    const content = Readable.from([Buffer.alloc(100, letter)]);
    const { stored } = await cache.store(keyOf(letter), { status: 200, headers: {} }, content, expected);
    return join(folder, (await stored).sha256);
  };
  return { folder, cache, store };
}

test('a full cache drops the file that was used longest ago, and no file of the user', async () => {
  const { folder, cache, store } = await open();
  writeFileSync(join(folder, 'notes.txt'), Buffer.alloc(1000));
  for (const [index, letter] of [...'abc'].entries()) utimesSync(await store(letter), index, index);
  await cache.find(keyOf('a'));
  await cache.trim();
  const kept = await Promise.all(
    [...'abc'].map(async (letter) => (await cache.find(keyOf(letter))) !== undefined),
  );
  expect(kept).toEqual([true, false, true]);
  expect(readdirSync(folder)).toHaveLength(5);
});

test('a file with another digest than expected is not kept, and a cut one is not found', async () => {
  const { folder, cache, store } = await open();
  await expect(store('a', keyOf('0'))).rejects.toThrow('does not have the digest');
  expect(readdirSync(folder)).toEqual([]);
  truncateSync(await store('b'), 50);
  expect(await cache.find(keyOf('b'))).toBeUndefined();
});

test.each(['4GB', '0', '-1'])('the bound %s is refused', (bound) => {
  expect(() => cacheSettings({ HOLDFAST_DOWNLOAD_CACHE_GIB: bound })).toThrow('expected a number above 0');
});
