// A project that links to a checkout gets its types. Otherwise, its compiler would read the sources and report errors in them.
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, test } from 'vitest';

const CHECKOUT = join(import.meta.dirname, '../../..');
const COPY =
  'git ls-files -z --cached --others --exclude-standard | tar --create --null --files-from=- --ignore-failed-read | ' +
  'tar --extract --directory "$1"';
const run = promisify(execFile);

const folder = mkdtempSync(join(tmpdir(), 'linked-checkout-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('npm install <path of a checkout> gives the types of the library', { timeout: 180_000 }, async () => {
  const [copy, project] = [join(folder, 'checkout'), join(folder, 'project')];
  for (const path of [copy, project]) mkdirSync(path);
  await run('sh', ['-euc', COPY, 'sh', copy], { cwd: CHECKOUT });
  symlinkSync(join(CHECKOUT, 'node_modules'), join(copy, 'node_modules'));
  writeFileSync(join(project, 'package.json'), '{}');
  await run('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', copy], { cwd: project });
  writeFileSync(join(project, 'own.ts'), "import { scenario } from 'holdfast';\nvoid scenario;\n");
  const compiler = join(CHECKOUT, 'node_modules/typescript/bin/tsc');
  const options = ['--module', 'nodenext', '--strict', '--noEmit', '--listFiles', 'own.ts'];
  const { stdout } = await run(process.execPath, [compiler, ...options], { cwd: project });
  expect(stdout).toContain('/dist/types/harness/index.d.ts');
  expect(stdout).not.toContain('/checkout/harness/');
});
