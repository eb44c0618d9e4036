import { execFileSync, execSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeRepositories } from '../../../test/support/git-repositories.ts';
import type { Host } from '../../hosts/host.ts';
import { SHARED_FOLDER } from '../../hosts/provider.ts';
import { removeDeletedFiles } from './prepare.ts';

const filesNamed = (names: string) => names.split(' ').map((name) => ({ name, path: name }));

test.each([
  ['a renamed role', 'roles/a/tasks/main.yml', 'roles/b/tasks/main.yml', 'roles roles/written'],
  [
    'a deleted file',
    'roles/a/old roles/a/kept',
    'roles/a/kept',
    'roles roles/a roles/a/kept roles/a/written roles/written',
  ],
  ['a folder that becomes a file or a link', 'roles/a/main.yml', 'roles/a', 'roles roles/written'],
  [
    'a file or a link that becomes a folder',
    'roles/b',
    'roles/b/main.yml',
    'roles roles/a roles/a/written roles/written',
  ],
  [
    'a file that with no longer passes',
    '~/key roles/a/kept',
    'roles/a/new',
    'roles roles/a roles/a/written roles/written',
  ],
])("the lab's copy loses %s", async (_, before, now, left) => {
  const paths = [...before.split(' '), 'roles/written', 'roles/a/written'].map((name) =>
    name.startsWith('~/') ? name.replace('~', 'home') : join('repository', name),
  );
  const root = makeRepositories(`for path in ${paths.join(' ')}; do install -D /dev/null $path; done`);
  const run: Host['run'] = ([program = '', ...words], { stdin } = {}) => {
    const input = stdin as string;
    const local = words.map((word) => word.replace(SHARED_FOLDER, root));
    execFileSync(program, local, { input, cwd: root });
    return Promise.resolve(undefined as never);
  };
  await removeDeletedFiles(
    { run },
    { before: filesNamed(before), now: filesNamed(now) },
    AbortSignal.any([]),
  );
  const found = execSync("find . -mindepth 2 -printf '%P\\n' | cut -d / -f 2- | sort", { cwd: root });
  expect(found.toString().trim().replaceAll('\n', ' ')).toBe(left);
});
