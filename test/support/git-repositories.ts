// Real Git repositories in a folder that lasts for one test.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

const FUNCTIONS = `git() { command git -c protocol.file.allow=always -c init.defaultBranch=main -c user.name=test -c user.email=test@example.com "$@"; }
new() { mkdir -p "$ROOT/$1"; cd "$ROOT/$1"; git init -q; }
commit() { git add -A; git commit -qm Change; }
crypt() { git config filter.crypt.clean base64; git config filter.crypt.smudge 'base64 -d'; }`;

/**
 * Runs a script in a new folder, which it finds in $ROOT. `new <name>` enters a new repository there, `commit` commits all files, and
 * `crypt` configures a filter of that name.
 */
export function makeRepositories(script: string): string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-git-test-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  execFileSync('bash', ['-ec', `${FUNCTIONS}\n${script}`], {
    cwd: root,
    env: { ...process.env, ROOT: root },
    stdio: 'pipe',
  });
  return root;
}
