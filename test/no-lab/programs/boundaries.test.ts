// The import rules bite: each is shown a small tree that breaks it.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const DEPCRUISE = join(ROOT, 'node_modules/dependency-cruiser/bin/dependency-cruiser.mjs');

/** Cruises a tree of these files under our rules. @returns what dependency-cruiser said */
function cruise(files: Readonly<Record<string, string>>): {
  readonly exitCode: number | null;
  readonly output: string;
} {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-boundaries-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(join(ROOT, '.dependency-cruiser.cjs'), join(folder, '.dependency-cruiser.cjs'));
  const all = { 'tsconfig.json': '{}', 'harness/util/b.ts': 'export const b = 1;\n', ...files };
  for (const [file, text] of Object.entries(all)) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
  }
  const folders = ['harness', 'scenarios', 'test'];
  for (const one of folders) mkdirSync(join(folder, one), { recursive: true });
  const command = [DEPCRUISE, '--config', '.dependency-cruiser.cjs', ...folders];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { cwd: folder, encoding: 'utf8' });
  return { exitCode: status, output: `${stdout}${stderr}` };
}

test('a tree that keeps the rules passes', () => {
  const { exitCode, output } = cruise({
    'harness/hosts/a.ts': "import { b } from '../util/b.ts';\nexport const a = b;\n",
  });
  expect(output).toContain('no dependency violations found');
  expect(exitCode).toBe(0);
});

test('every rule fails a tree that breaks it', () => {
  const { exitCode, output } = cruise({
    'harness/util/a.ts': "import '../hosts/c.ts';\n",
    'harness/hosts/c.ts': "import '../../test/support/c.ts';\n",
    'test/support/c.ts': "import '../../harness/cli/a.ts';\n",
    'harness/cli/a.ts': '',
    'harness/judge/a.ts': "import '../report/c.ts';\nimport 'node:fs';\n",
    'harness/report/c.ts': '',
    'scenarios/a.ts': "import '../harness/util/b.ts';\n",
    'harness/run/a.ts': "import './c.ts';\n",
    'harness/run/c.ts': "import './a.ts';\n",
  });
  expect(exitCode).not.toBe(0);
  const broken = [...output.matchAll(/error ([\w-]+):/g)].map(([, rule]) => rule).toSorted();
  expect(broken).toEqual([
    'imports-of-hosts',
    'imports-of-judge',
    'imports-of-util',
    'judge-is-pure',
    'no-cycles',
    'only-the-command-imports-the-command-line',
    'scenarios-import-only-the-index',
  ]);
});
