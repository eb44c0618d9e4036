// Where an installed holdfast puts compiled code: never into the package, and never where another user could replace it.
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';

const CHECKOUT = join(import.meta.dirname, '../../..');
const NOBODY = 65534;
const ASK = `import { cacheFolder } from './bin/cache.mjs';
try { console.log(cacheFolder()); } catch ({ message }) { console.log(message); }`;

/** A machine with holdfast's bin/, as in the npm package. */
function machine() {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-machine-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [holdfast, home, temporary] = [join(root, 'holdfast'), join(root, 'home'), join(root, 'tmp')];
  for (const folder of [join(holdfast, 'node_modules/esbuild'), home, temporary])
    mkdirSync(folder, { recursive: true });
  cpSync(join(CHECKOUT, 'bin'), join(holdfast, 'bin'), { recursive: true });
  writeFileSync(join(holdfast, 'node_modules/esbuild/package.json'), '{}');
  const cache = (env: NodeJS.ProcessEnv = {}): string =>
    spawnSync(process.execPath, ['--input-type=module', '--eval', ASK], {
      cwd: holdfast,
      env: { TMPDIR: temporary, ...env },
      encoding: 'utf8',
    }).stdout.trim();
  return {
    holdfast,
    home,
    temporary,
    fallback: join(temporary, `holdfast-cache-${process.getuid?.()}`),
    cache,
  };
}

test("is in the user's cache, with a link to the packages", () => {
  const { holdfast, home, cache } = machine();
  const folder = cache({ HOME: home });
  expect(dirname(folder)).toBe(join(home, '.cache/holdfast'));
  expect(realpathSync(join(folder, 'node_modules'))).toBe(join(holdfast, 'node_modules'));
  expect(dirname(cache({ HOME: home, XDG_CACHE_HOME: join(home, 'other') }))).toBe(
    join(home, 'other/holdfast'),
  );
});

test('is in the temporary folder without a home', () => {
  const { fallback, cache } = machine();
  expect(dirname(cache())).toBe(fallback);
});

test('is not in a folder that others can write to, nor behind a link', () => {
  const { home, fallback, cache } = machine();
  mkdirSync(fallback);
  chmodSync(fallback, 0o777);
  expect(cache()).toBe(`no folder for compiled code: other users can write to ${fallback}`);
  rmSync(fallback, { recursive: true });
  symlinkSync(home, fallback);
  expect(cache()).toBe(`no folder for compiled code: ${fallback} is a link, not a folder`);
});

describe.runIf(process.getuid?.() === 0)('beside another user', () => {
  test('is not in their folder, although it has the right name', () => {
    const { fallback, cache } = machine();
    mkdirSync(fallback, { mode: 0o700 });
    chownSync(fallback, NOBODY, NOBODY);
    expect(cache()).toBe(`no folder for compiled code: ${fallback} belongs to another user (uid ${NOBODY})`);
    expect(readdirSync(fallback)).toEqual([]);
  });

  test('is not in their checkout or their home, as under sudo', () => {
    const { holdfast, home, fallback, cache } = machine();
    writeFileSync(join(holdfast, 'package-lock.json'), '{}');
    const inCheckout = join(holdfast, 'node_modules/.cache/holdfast');
    expect(cache({ HOME: home })).toBe(inCheckout);
    for (const folder of [inCheckout, home]) chownSync(folder, NOBODY, NOBODY);
    expect(dirname(cache({ HOME: home }))).toBe(fallback);
    expect(readdirSync(home)).toEqual([]);
  });
});
