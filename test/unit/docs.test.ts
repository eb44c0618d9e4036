// What can be named is in the documentation, and nothing is there that cannot.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { EXAMPLE, NIGHT, textsIn, writeReportsOf } from '../../fixtures/example/example.ts';
import { scenarioNames } from '../../harness/scenario/files.ts';
import { FAULTS } from '../../harness/faults/index.ts';
import { SUITES } from '../../scenarios/suites.ts';

test('docs/faults.md has a row for each fault', () => {
  const text = readFileSync(new URL('../../docs/faults.md', import.meta.url), 'utf8');
  const rows = [...text.matchAll(/^\| `([^`]+)` +\|/gm)].map(([, name]) => name);
  expect(rows.toSorted()).toEqual(FAULTS.map(({ name }) => name).toSorted());
});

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

test('docs/scenarios.md names every scenario and suite', () => {
  const text = readFileSync(new URL('../../docs/scenarios.md', import.meta.url), 'utf8');
  const missing = [...scenarioNames(), ...Object.keys(SUITES)].filter(
    (name) => !text.includes(`\`${name}\``),
  );
  expect(missing).toEqual([]);
});
