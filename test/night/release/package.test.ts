// The npm package, installed into an empty folder, and a link to this checkout. Tests on clusters use the package too.
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { chmod, chown, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import * as index from '../../../harness/index.ts';
import { bundledPackages } from '../../support/bundled.ts';
import { documentedProgram } from '../../support/documented-program.ts';
import { installPackage } from '../../support/npm-package.ts';

const CHECKOUT = join(import.meta.dirname, '../../..');
const TSC = join(CHECKOUT, 'node_modules/typescript/bin/tsc');
const RECORDED = join(
  import.meta.dirname,
  '../../fixtures/runs/recorded/power-off-vip-holder-all-series.jsonl.gz',
);
const folder = await installPackage();
/** With what `npm install <path of the checkout>` creates. */
const linked = await mkdtemp(join(tmpdir(), 'holdfast-link-'));
await mkdir(join(linked, 'node_modules'));
await symlink(CHECKOUT, join(linked, 'node_modules/holdfast'));

async function run(...argv: readonly [string, ...string[]]): Promise<string> {
  const [file, ...args] = argv;
  return (await promisify(execFile)(file, args, { cwd: folder })).stdout;
}

const holdfast = (...words: readonly string[]): Promise<string> =>
  run(join(folder, 'node_modules/.bin/holdfast'), ...words);

afterAll(
  () => Promise.all([folder, linked].map((path) => rm(path, { recursive: true, force: true }))),
  60_000,
);

test('the command works', async () => {
  expect(await holdfast('--help')).toContain('Would my cluster survive?');
  expect(await holdfast('list', 'scenarios')).toContain('power-off-vip-holder');
  expect(await holdfast('predict')).toMatch(/^power-off-vip-holder +3\.88 s/m);
  await writeFile(join(folder, 'journal.jsonl'), gunzipSync(await readFile(RECORDED)));
  expect(await holdfast('judge', '.')).toContain('power-off-vip-holder');
}, 60_000);

test('scenarios of the user can be written with types, and run', async () => {
  expect(await holdfast('init', 'chaos')).toContain('created holdfast.yaml');
  const example = 'chaos/isolated-master.scenario.ts';
  expect(await holdfast('run', example, '--dry-run')).toContain('dry run on reference');
  const types =
    "import { scenario } from 'holdfast/harness/index.ts';\n// @ts-expect-error\nscenario({ hypothesis: 1 });\n";
  await writeFile(join(folder, 'chaos/types.ts'), types);
  const compilerOptions = { module: 'nodenext', strict: true, noEmit: true };
  await writeFile(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['chaos'] }));
  await run(TSC, '--project', '.');
}, 180_000);

test.runIf(process.getuid?.() === 0)(
  'installed by root, it runs the scenarios of another user, with or without a home',
  async () => {
    const nobody = { uid: 65534, gid: 65534 };
    const home = await mkdtemp(join(tmpdir(), 'holdfast-user-'));
    onTestFinished(() => rm(home, { recursive: true }));
    await Promise.all([chmod(folder, 0o755), chown(home, nobody.uid, nobody.gid)]);
    const asUser = async (HOME: string, ...words: readonly string[]): Promise<string> => {
      const { PATH, HOLDFAST_KUBERNETES, DOCKER_HOST } = process.env;
      const env = {
        PATH,
        HOLDFAST_KUBERNETES,
        DOCKER_HOST,
        HOME,
        TMPDIR: home,
        HOLDFAST_STATE_DIR: join(home, 'state'),
      };
      const command = join(folder, 'node_modules/.bin/holdfast');
      return (await promisify(execFile)(command, words, { cwd: home, env, ...nobody })).stdout;
    };
    await asUser(home, 'init', 'chaos');
    for (const HOME of [home, '/nonexistent']) {
      expect(await asUser(HOME, 'run', 'chaos/isolated-master.scenario.ts', '--dry-run')).toContain(
        'dry run on reference',
      );
    }
    for (const cache of ['.cache/holdfast', `holdfast-cache-${nobody.uid}`]) {
      const [installation = ''] = readdirSync(join(home, cache));
      expect(readdirSync(join(home, cache, installation))).toEqual(['node_modules']);
    }
  },
  120_000,
);

test('it has the licence of every package that is bundled, and npm lists them', async () => {
  const dist = join(folder, 'node_modules/holdfast/dist');
  const bundled = await Promise.all(
    bundledPackages(dist).map(async (path) => {
      const manifest = await readFile(join(CHECKOUT, path, 'package.json'), 'utf8');
      return JSON.parse(manifest) as { name: string; version: string };
    }),
  );
  expect(bundled.length).toBeGreaterThan(10);
  const licenses = await readFile(join(dist, 'THIRD-PARTY-LICENSES.txt'), 'utf8');
  const listed = await run('npm', 'ls', '--all', '--omit=dev', '--parseable');
  for (const { name, version } of bundled) {
    expect(licenses).toContain(`===== ${name}@${version} (`);
    expect(listed).toContain(`/node_modules/${name}\n`);
  }
}, 60_000);

const IMPORTS = `
import * as library from 'holdfast';
import * as file from 'holdfast/harness/index.ts';
import result from 'holdfast/docs/result.schema.json' with { type: 'json' };
import settings from 'holdfast/docs/settings.schema.json' with { type: 'json' };
import metadata from 'holdfast/package.json' with { type: 'json' };
console.log(JSON.stringify([Object.keys(library), library.scenario === file.scenario, result.type, settings.type, metadata.name]));
`;

test.each([
  ['the package', folder],
  ['a checkout', linked],
])(
  'programs can import from %s',
  async (_, cwd) => {
    await writeFile(join(cwd, 'imports.mjs'), IMPORTS);
    const { stdout } = await promisify(execFile)(process.execPath, ['--no-warnings', 'imports.mjs'], { cwd });
    const [names, ...others] = JSON.parse(stdout) as [string[], ...unknown[]];
    expect(names).toEqual(expect.arrayContaining(Object.keys(index)));
    expect(others).toEqual([true, 'object', 'object', 'holdfast']);
  },
  60_000,
);

test('the program in docs/library.md has correct types, and reports a wrong name once', async () => {
  const program = documentedProgram();
  await writeFile(join(folder, 'program.js'), program.replace('power-off-vip-holder', 'power-of-vip-holder'));
  const compilerOptions = { module: 'nodenext', strict: true, noEmit: true, checkJs: true };
  const config = { compilerOptions, files: ['program.js'] };
  await writeFile(join(folder, 'tsconfig.program.json'), JSON.stringify(config));
  await run(TSC, '--project', 'tsconfig.program.json');
  const { status, stdout, stderr } = spawnSync(process.execPath, ['program.js'], {
    cwd: folder,
    encoding: 'utf8',
  });
  expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
  expect(stderr.match(/UsageError: unknown scenario or suite "power-of-vip-holder"/g)).toHaveLength(1);
  expect(stderr).toContain("hint: 'did you mean power-off-vip-holder?'");
  expect(existsSync(join(folder, 'reports'))).toBe(false);
}, 180_000);

test.each(['holdfast/harness/index.ts', join(CHECKOUT, 'harness/index.ts')])(
  'scenarios can import %s',
  async (specifier) => {
    const example = await readFile(join(CHECKOUT, 'fixtures/init/isolated-master.scenario.ts'), 'utf8');
    const path = join(linked, 'imports.scenario.ts');
    await writeFile(path, example.replace("'holdfast'", JSON.stringify(specifier)));
    const { stdout } = await promisify(execFile)(join(CHECKOUT, 'bin/holdfast.mjs'), [
      'run',
      path,
      '--dry-run',
    ]);
    expect(stdout).toContain('dry run on reference');
  },
  60_000,
);
