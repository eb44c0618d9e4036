// The example reports in docs/example are current and complete. test/unit/reference generates the reference pages.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { EXAMPLE, NIGHT, textsIn, writeReportsOf } from '../fixtures/example/example.ts';

test('docs/example is what the reporters write today', { timeout: 120_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-example-'));
  await writeReportsOf(NIGHT, folder);
  const [stored, today] = [textsIn(EXAMPLE), textsIn(folder)];
  rmSync(folder, { recursive: true });
  const files = [...new Set([...stored.keys(), ...today.keys()])];
  const outdated = files.filter((file) => stored.get(file) !== today.get(file));
  expect(outdated, 'these files are outdated: run npm run example').toEqual([]);
});

test('the example has no times that a reader has to convert', () => {
  const texts = textsIn(EXAMPLE);
  for (const file of ['report.html', 'report.md', 'tolerance.md'])
    expect(texts.get(file)?.match(/.{0,40}\b\d{4,}(\.\d+)? ms\b/g), file).toBeNull();
});

test('the example report links to files that exist', () => {
  const page = new URL('../../docs/example/report.html', import.meta.url);
  const links = [...readFileSync(page, 'utf8').matchAll(/href="([^"#:]+)"/g)].map(([, link = '']) => link);
  expect(links).not.toEqual([]);
  expect(links.filter((link) => !existsSync(new URL(link, page)))).toEqual([]);
});
