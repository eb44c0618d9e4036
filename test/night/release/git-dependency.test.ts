// Installs holdfast from a git repository, as users do it before there is a release, or to try a branch.
import { execFile, spawnSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, test } from 'vitest';
import { WITHOUT_COMPILER } from '../../support/npm-package.ts';

const CHECKOUT = join(import.meta.dirname, '../../..');
/** Commits the files of this checkout to a new repository, with changes that are not committed here yet. */
const COMMIT = `
  git ls-files -z --cached --others --exclude-standard | tar --create --null --files-from=- --ignore-failed-read | tar --extract --directory "$1"
  cd "$1"
  git init --quiet
  git add .
  git -c user.name=test -c user.email=test@localhost commit --quiet --message test`;

const folder = await mkdtemp(join(tmpdir(), 'holdfast-git-'));
afterAll(() => rm(folder, { recursive: true }));

test('npm install git+file://… gives a command that runs a lab', async () => {
  const [repository, project] = [
    await mkdtemp(join(folder, 'repository-')),
    await mkdtemp(join(folder, 'project-')),
  ];
  await promisify(execFile)('sh', ['-euc', COMMIT, 'sh', repository], { cwd: CHECKOUT });
  await writeFile(join(project, 'package.json'), '{}');
  const run = (command: string, ...args: readonly string[]): { code: number | null; said: string } => {
    const env = { ...process.env, ...WITHOUT_COMPILER };
    const { status, stdout, stderr } = spawnSync(command, args, { cwd: project, env, encoding: 'utf8' });
    return { code: status, said: stdout + stderr };
  };
  // npm 12 installs no git dependencies unless it is told to; earlier versions ignore the flag or have it on.
  const installed = run('npm', 'install', '--prefer-offline', '--allow-git=all', `git+file://${repository}`);
  expect(installed.code, installed.said).toBe(0);
  expect(run('npx', '--no-install', 'holdfast', '--version').said).toMatch(/^\d+\.\d+\.\d+\n$/);
  const linted = run('npx', '--no-install', 'holdfast', 'lint');
  expect(linted.said).toMatch(/^reference: /);
  // The reference design has weaknesses.
  expect(linted.code).toBe(1);
  const ran = run(
    'npx',
    '--no-install',
    'holdfast',
    'run',
    'kill-apiserver',
    '--topology',
    'single',
    '--retries',
    '0',
  );
  expect(ran.code, ran.said).toBe(0);
});
