import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type CacheEntry, cacheSettings, DownloadCache } from './cache.ts';

async function open() {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-cache-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const settings = { folder, maxBytes: 250 };
  const cache = await DownloadCache.open(settings);
  const begin = async (content: Buffer) => {
    const part = await cache.beginPart();
    if (!part) throw new Error('no part');
    onTestFinished(() => part.handle.close());
    await cache.append(part, content);
    return part;
  };
  const store = async (key: string): Promise<void> => {
    const content = Buffer.alloc(100, key);
    const entry = { sha256: createHash('sha256').update(content).digest('hex'), bytes: content.length };
    await cache.store(key, await begin(content), entry as CacheEntry);
  };
  const kept = async (keys: string): Promise<string> =>
    (await Promise.all([...keys].map(async (key) => ((await cache.find(key)) ? key : '')))).join('');
  return { folder, settings, cache, begin, store, kept };
}

test('a full cache drops the file that was used longest ago, and no file of the user', async () => {
  const { folder, cache, store, kept } = await open();
  writeFileSync(join(folder, 'notes.txt'), Buffer.alloc(1000));
  for (const [index, key] of [...'ab'].entries()) {
    await store(key);
    utimesSync((await cache.find(key))?.path ?? '', index, index);
  }
  await cache.find('a');
  await store('c');
  expect(await kept('abc')).toBe('ac');
  expect(existsSync(join(folder, 'notes.txt'))).toBe(true);
});

test('unfinished files count towards the bound', async () => {
  const { begin, store, kept } = await open();
  await store('a');
  await begin(Buffer.alloc(200));
  expect(await kept('a')).toBe('');
  await expect(begin(Buffer.alloc(100))).rejects.toThrow('unfinished downloads fill the cache');
});

test('the files of a killed gateway and of holdfast 2.0 are removed', async () => {
  const { folder, settings, begin } = await open();
  const { path: running } = await begin(Buffer.alloc(1));
  // No process has such a high ID.
  const left = [join(folder, 'tmp/99999999-part'), join(folder, 'a'.repeat(64))];
  for (const path of left) writeFileSync(path, 'content');
  await DownloadCache.open(settings);
  expect([running, ...left].map((path) => existsSync(path))).toEqual([true, false, false]);
});

test.each(['4GB', '0', '-1'])('the bound %s is refused', (bound) => {
  expect(() => cacheSettings({ HOLDFAST_DOWNLOAD_CACHE_GIB: bound })).toThrow('expected a number above 0');
});
