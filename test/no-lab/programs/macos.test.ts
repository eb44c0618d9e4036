// Commands that need no cluster, on macOS or its stand-in.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { ESBUILD_FOR_LINUX, likeMacOsScript, likeMacOsVariables } from '../../support/like-macos.ts';
import { ROOT } from '../../support/manual.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-macos-'));
afterAll(() => rmSync(folder, { recursive: true }));
const programs = join(folder, 'programs');
const isStandIn = process.platform !== 'darwin';
if (isStandIn) execFileSync('sh', ['-euc', likeMacOsScript(programs, process.execPath)]);
const variables = isStandIn
  ? likeMacOsVariables(programs, join(ROOT, 'node_modules', ESBUILD_FOR_LINUX))
  : {};

function holdfast(...words: readonly string[]): { readonly status: number | null; readonly text: string } {
  // vitest.config.ts hides the engine, so `down` finds no lab of this machine.
  const own = { HOLDFAST_STATE_DIR: join(folder, 'state') };
  const env = { ...process.env, ...variables, ...own };
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(ROOT, 'bin/holdfast.mjs'), ...words], {
    cwd: folder,
    env,
    encoding: 'utf8',
  });
  if (isStandIn) expect(readFileSync(join(programs, 'refused'), 'utf8')).toBe('');
  return { status, text: `${stdout}${stderr}` };
}

test.each([['run'], ['up'], ['doctor']])(
  '%s says that no engine responds',
  { tags: ['night'] },
  (command) => {
    const { status, text } = holdfast(command);
    expect([status, text]).toEqual([4, expect.stringMatching(/the Docker Engine at .* does not respond/)]);
  },
);

test.each([
  [['lint', 'three-etcd'], /three-etcd/],
  [['predict'], /power-off/],
  [['down'], /./],
])('%j works', (words, expected) => {
  const { status, text } = holdfast(...words);
  expect([0, 1], text).toContain(status);
  expect(text).toMatch(expected);
});

test('report works', { tags: ['night'] }, () => {
  mkdirSync(join(folder, 'run'));
  writeFileSync(
    join(folder, 'run/journal.jsonl'),
    gunzipSync(readFileSync(join(ROOT, 'test/fixtures/example/night.jsonl.gz'))),
  );
  expect(holdfast('report', 'run').text).toMatch(/^verdict: fail/);
  expect(existsSync(join(folder, 'run/report.html'))).toBe(true);
});
