import { execSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { makeRepositories } from '../../../test/support/git-repositories.ts';
import { loadTopology } from '../read-topology.ts';
import { checkOutBase, requireLfsContent } from './base-checkout.ts';
import { filesOfProvision } from './repository.ts';
import { findRevision } from './revision.ts';

const lab = (provision = 'a.sh', more = ''): string =>
  `printf 'hosts: [{ name: a, address: 10.1.0.11 }]\\nprovision: [${provision}]\\n${more}' > lab.yaml`;
const ROLE = 'new role; echo v1 > role.yml; commit; echo v2 > role.yml; commit';
const VENDOR = `${ROLE}; new repo; ${lab()}; git submodule -q add ../role vendor; git -C vendor checkout -q HEAD~; commit`;
const RAISE = 'git -C vendor checkout -q main; commit';
const CRYPT = `crypt; echo 'vars.yml filter=crypt' > .gitattributes; echo plain > vars.yml; commit`;
const clone = (flags: string): string =>
  `cd ..; mv repo origin; git clone -q ${flags} file://$ROOT/origin repo; cd repo`;
const SHALLOW = clone('--depth 2 --recurse-submodules --shallow-submodules');
const hasLfs = spawnSync('git', ['lfs', 'version']).status === 0;

afterEach(() => void vi.unstubAllEnvs());

const stateOf = (root: string): string =>
  execSync('find repo -type f -exec md5sum {} + | sort', { cwd: root }).toString();

function planOf(file: string) {
  const { provision } = loadTopology(file, 'lab').topology;
  if (!provision) throw new Error('no provision');
  return provision;
}

/** Returns the text of each file that the lab of the base gets. */
function filesOfBase(root: string, name = 'HEAD~'): Readonly<Record<string, string>> {
  const plan = planOf(join(root, 'repo/lab.yaml'));
  const base = { ...findRevision(plan.folder, name), name, plan, file: 'lab.yaml' };
  const former = planOf(checkOutBase(base, join(root, 'copies/base')));
  requireLfsContent(plan, 'the working tree');
  requireLfsContent(former, name);
  const files = filesOfProvision(former);
  return Object.fromEntries(files.map((file) => [file.name, readFileSync(file.path, 'utf8')]));
}

test.each([
  ['a filter', `new repo; ${lab()}; ${CRYPT}; echo new > vars.yml; commit`, { 'vars.yml': 'plain\n' }],
  [
    'a filter with its key in .git, which the commit stops using',
    `new repo; ${lab()}; ${CRYPT}; echo -d > .git/key; git config filter.crypt.smudge 'base64 $(cat $(git rev-parse --git-dir)/key)'
     git rm -q .gitattributes vars.yml; commit`,
    { 'vars.yml': 'plain\n' },
  ],
  [
    'line endings',
    `new repo; ${lab()}; echo '*.bat eol=crlf' > .gitattributes; echo a > a.bat; commit; rm a.bat; commit`,
    { 'a.bat': 'a\r\n' },
  ],
  ['a moved submodule', `${VENDOR}; git mv vendor other; commit`, { 'vendor/role.yml': 'v1\n' }],
  ['a removed submodule', `${VENDOR}; git rm -q vendor; commit`, { 'vendor/role.yml': 'v1\n' }],
  ['a raised submodule of a shallow clone', `${VENDOR}; ${RAISE}; ${SHALLOW}`, { 'vendor/role.yml': 'v1\n' }],
  [
    'a removed submodule of a new clone',
    `${VENDOR}; git rm -q vendor; commit; ${SHALLOW}; git config protocol.file.allow always`,
    { 'vendor/role.yml': 'v1\n' },
  ],
  [
    'a raised submodule with a filter, in a shallow clone',
    `new role; ${CRYPT}; echo new > vars.yml; commit
     new repo; ${lab()}; git submodule -q add ../role vendor; git -C vendor checkout -q HEAD~; commit; ${RAISE}; ${SHALLOW}; cd vendor; crypt`,
    { 'vendor/vars.yml': 'plain\n' },
  ],
  [
    'a submodule of a removed submodule',
    `${ROLE}; new outer; git submodule -q add ../role inner; commit
     new repo; ${lab()}; git submodule -q add ../outer; git submodule -q update --init --recursive; commit; git rm -q outer; commit`,
    { 'outer/inner/role.yml': 'v2\n' },
  ],
  [
    'a link that the commit changes',
    `new repo; ${lab()}; echo 1 > one; echo 2 > two; ln -s one link; commit; ln -sf two link; commit`,
    { link: '1\n' },
  ],
  [
    'a link out of the repository that with names',
    `mkdir keys; echo key > keys/a; new repo; ${lab('{ run: a.sh, with: [keys] }')}; ln -s ../keys; commit; touch b; commit`,
    { 'keys/a': 'key\n' },
  ],
  [
    'an ignored file that only the base names',
    `new repo; ${lab('{ run: a.sh, with: [key] }')}; echo key | tee key > .gitignore; commit; ${lab()}; commit`,
    { key: 'key\n' },
  ],
  [
    'the Dockerfile of the first topology',
    `new repo; touch a.sh; commit; ${lab('a.sh', 'image: lab.Dockerfile')}; echo FROM > lab.Dockerfile; commit`,
    { 'lab.Dockerfile': 'FROM\n' },
  ],
])('the base has %s, and the repository stays as it is', (_, script, expected) => {
  const root = makeRepositories(script);
  const before = stateOf(root);
  expect(filesOfBase(root)).toMatchObject(expected);
  expect(stateOf(root)).toBe(before);
});

test('the base gets no file that the commit adds under with', () => {
  const root = makeRepositories(`new repo; ${lab('{ run: a.sh, with: [vars] }')}; echo key > .gitignore
    mkdir vars; touch vars/old vars/key; commit; touch vars/new new; ${lab('{ run: a.sh, with: [vars, new] }')}; commit`);
  expect(Object.keys(filesOfBase(root))).toEqual(['.gitignore', 'lab.yaml', 'vars/key', 'vars/old']);
});

test('an unchanged submodule that is not checked out is empty in both revisions', () => {
  const root = makeRepositories(`${VENDOR}; touch new; commit; ${clone('')}`);
  expect(Object.keys(filesOfBase(root))).toEqual(['.gitmodules', 'lab.yaml']);
});

test("in a hook, the index of the user's repository stays as it is", () => {
  const root = makeRepositories(`new repo; ${lab()}; touch old; commit; mv old new; commit`);
  const index = join(root, 'repo/.git/index');
  const before = readFileSync(index);
  vi.stubEnv('GIT_INDEX_FILE', index).stubEnv('GIT_DIR', join(root, 'repo/.git'));
  expect(Object.keys(filesOfBase(root))).toEqual(['lab.yaml', 'old']);
  expect(readFileSync(index)).toEqual(before);
});

const POINTER = `printf 'version https://git-lfs.github.com/spec/v1\\noid sha256:${'a'.repeat(64)}\\nsize 3\\n' > tool`;

test.each([
  [
    'a filter that fails',
    `new repo; ${lab()}; ${CRYPT}; touch new; commit; git config filter.crypt.smudge false`,
    /cannot check out the base at \w+: .*vars\.yml: smudge filter crypt failed/s,
  ],
  [
    'a submodule whose remote is gone',
    `${VENDOR}; ${RAISE}; ${SHALLOW}; rm -rf ../role`,
    /cannot check out the base's submodule vendor/,
  ],
  [
    'a submodule with a protocol that Git forbids',
    `${VENDOR}; git rm -q vendor; commit; ${SHALLOW}`,
    /submodule vendor.*transport 'file' not allowed/s,
  ],
  [
    'a raised submodule that is not checked out',
    `${VENDOR}; ${RAISE}; ${clone('')}`,
    /changes the submodule vendor, which is not checked out/,
  ],
  [
    'a pointer in the base',
    `new repo; ${lab()}; ${POINTER}; commit; rm tool; commit`,
    /tool in HEAD~ is a pointer/,
  ],
  [
    'a pointer in the working tree',
    `new repo; ${lab()}; commit; ${POINTER}; commit`,
    /tool in the working tree is a pointer/,
  ],
])('%s is refused', (_, script, message) => {
  const root = makeRepositories(script);
  expect(() => filesOfBase(root)).toThrow(
    expect.objectContaining({ exitCode: 3, message: expect.stringMatching(message) as string }),
  );
});

const LFS = `new repo; ${lab()}; git lfs install --local; git lfs track tool; echo old > tool; commit; echo new > tool; commit`;

test.skipIf(!hasLfs).each([
  ['is here', LFS],
  [
    'must be downloaded',
    `${LFS}; GIT_LFS_SKIP_SMUDGE=1; export GIT_LFS_SKIP_SMUDGE; ${clone('--depth 2')}; git lfs install --local; git lfs pull`,
  ],
])('the base has a file of Git LFS that %s', (_, script) => {
  const root = makeRepositories(script);
  vi.stubEnv('GIT_LFS_SKIP_SMUDGE', '1');
  const files = filesOfBase(root);
  expect([files['tool'], Object.keys(files)]).toEqual(['old\n', ['.gitattributes', 'lab.yaml', 'tool']]);
});

test.skipIf(!hasLfs)('a file that Git LFS has lost is refused', () => {
  const root = makeRepositories(`${LFS}; rm -r .git/lfs/objects`);
  expect(() => filesOfBase(root)).toThrow(/cannot check out the base.*tool/s);
});
