// The real mermaid-cli draws the diagrams of reports and of the manual.
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { beforeAll, expect, test, vi } from 'vitest';
import { drawDiagrams, MERMAID_INSTALL_SPEC } from '../../../harness/run/diagrams.ts';
import { ensureChromium } from '../../no-lab/browser/chromium.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { manualPages, ROOT, textOfPage } from '../../support/manual.ts';

/** With half a gigabyte, it is only an optional dependency of holdfast. */
const INSTALLED = join(ROOT, 'node_modules/.cache', basename(MERMAID_INSTALL_SPEC));
const PROGRAMS = join(INSTALLED, 'node_modules/.bin');

beforeAll(async () => {
  await ensureChromium();
  vi.stubEnv('PATH', `${PROGRAMS}${delimiter}${process.env['PATH'] ?? ''}`);
  if (existsSync(join(INSTALLED, 'node_modules/.package-lock.json'))) return;
  mkdirSync(INSTALLED, { recursive: true });
  const words = ['install', '--prefix', INSTALLED, '--no-audit', '--no-fund', MERMAID_INSTALL_SPEC];
  await promisify(execFile)('npm', words, { env: { ...process.env, PUPPETEER_SKIP_DOWNLOAD: '1' } });
});

function folderWith(name: string, diagrams: readonly string[]): string {
  const folder = keptFolder(`diagrams/${name}`);
  mkdirSync(join(folder, 'diagrams'));
  diagrams.forEach((text, index) => writeFileSync(join(folder, `diagrams/${index}.mmd`), text));
  return folder;
}

test.each([
  ['night', 'test/fixtures/example/night.jsonl.gz', 'cp-a'],
  ['lab', 'test/fixtures/runs/recorded/power-off-vip-holder-all-series.jsonl.gz', '10-10-102-91.master'],
  ['upgrade', 'test/fixtures/runs/recorded/v1.33.4-upgrade-control-plane.jsonl.gz', '10-10-102-91.master'],
])('holdfast report --draw draws every diagram of the %s', async (name, journal, host) => {
  const folder = folderWith(name, []);
  writeFileSync(join(folder, 'journal.jsonl'), gunzipSync(readFileSync(join(ROOT, journal))));
  const { exitCode, stderr } = await startHoldfast(folder, 'report', folder, '--draw', 'svg').ended;
  expect(exitCode, stderr).toBe(0);
  const sources = readdirSync(join(folder, 'diagrams')).filter((file) => file.endsWith('.mmd'));
  expect(sources.length).toBeGreaterThan(2);
  for (const source of sources) {
    const picture = readFileSync(join(folder, 'diagrams', source.replace(/mmd$/, 'svg')), 'utf8');
    const kind = { 'topology.mmd': 'flowchart-v2', 'run.mmd': 'gantt' }[source] ?? 'sequence';
    expect(/aria-roledescription="([^"]*)"/.exec(picture)?.[1], source).toBe(kind);
  }
  expect(readFileSync(join(folder, 'diagrams/topology.svg'), 'utf8')).toContain(host);
});

test('the diagrams of the manual can be drawn', async () => {
  const blocks = manualPages().flatMap((page) => [
    ...textOfPage(page).matchAll(/^```mermaid\n([^]*?)^```$/gm),
  ]);
  const [first = ''] = await drawDiagrams(
    folderWith(
      'manual',
      blocks.map(([, text = '']) => text),
    ),
    'png',
  );
  expect(readFileSync(first).toString('latin1', 1, 4)).toBe('PNG');
});

test('a diagram with a mistake is an error', async () => {
  await expect(drawDiagrams(folderWith('mistake', ['flowchart TB\n  a --> ["b']), 'svg')).rejects.toThrow(
    /error/i,
  );
});
