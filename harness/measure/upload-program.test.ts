import { chownSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { LocalHost } from '../hosts/local-host.ts';
import { uploadProgram } from './upload-program.ts';

const host = new LocalHost('observer', '127.0.0.1');
const shared = mkdtempSync(join(tmpdir(), 'holdfast-programs-'));
afterAll(() => rmSync(shared, { recursive: true }));

test('creates the folder, and uses it again', async () => {
  const folder = join(shared, 'own');
  await uploadProgram(host, 'prober.mjs', 'first', folder);
  expect(readFileSync(await uploadProgram(host, 'prober.mjs', 'second', folder), 'utf8')).toBe('second');
});

test('refuses a link', async () => {
  const [link, target] = [join(shared, 'link'), mkdtempSync(join(shared, 'target-'))];
  symlinkSync(target, link);
  await expect(uploadProgram(host, 'prober.mjs', '', link)).rejects.toThrow(`observer: ${link} belongs to`);
  expect(readdirSync(target)).toEqual([]);
});

test.runIf(process.getuid?.() === 0)('refuses a folder of another user', async () => {
  const folder = join(shared, 'foreign');
  mkdirSync(folder);
  chownSync(folder, 65534, 65534);
  await expect(uploadProgram(host, 'prober.mjs', '', folder)).rejects.toThrow('belongs to another user');
  expect(readdirSync(folder)).toEqual([]);
});
