// Compiles the TypeScript sources into plain JavaScript: in a checkout after every change, for the npm package once. Loading them
// one by one through a TypeScript loader would cost every command seconds of CPU time.
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, readdirSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { cacheFolder } from './cache.mjs';
import { licensesOf } from './licenses.mjs';
import { isCheckout } from './npm.mjs';

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));
/** In the npm package only. */
const PACKAGED = join(ROOT, 'dist');
const MODULES = {
  cli: 'harness/cli/main.ts',
  recorder: 'harness/measure/recorder/main.ts',
  scenarios: 'harness/scenario/main.ts',
  part: 'harness/run/shards/part.ts',
  proxy: 'harness/run/labs/access/main.ts',
  gateway: 'harness/lab/gateway/main.ts',
  handle: 'harness/run/handle/main.ts',
  relays: 'harness/run/handle/services/main.ts',
  // What scenarios of the user import as `holdfast`.
  index: 'harness/index.ts',
  helpers: 'harness/scenario-helpers.ts',
};
const SOURCES = ['harness', 'scenarios'];
const DAY_MS = 24 * 60 * 60 * 1000;
/** By path. Like any module, a scenario is evaluated once in a process. */
const scenarios = new Map();

/**
 * @param {string} name one of MODULES
 * @returns {Promise<string>} URL of the compiled module
 */
export async function compiled(name) {
  const folder = isCheckout() ? await compiledSources() : PACKAGED;
  return pathToFileURL(join(folder, `${name}.js`)).href;
}

async function compiledSources() {
  const cache = cacheFolder();
  const folder = join(cache, versionOfSources());
  if (!existsSync(folder)) {
    const unfinished = `${folder}.${process.pid}`;
    await compile(unfinished, JSON.stringify(pathToFileURL(`${ROOT}/`).href));
    // Otherwise a package.json above the cache would decide how Node reads the modules.
    writeFileSync(join(unfinished, 'package.json'), '{ "type": "module" }');
    try {
      renameSync(unfinished, folder);
    } catch (thrown) {
      // Another process was faster.
      rmSync(unfinished, { recursive: true, force: true });
      if (!existsSync(folder)) throw thrown;
    }
    removeOld(cache);
  }
  return folder;
}

/**
 * Compiles and loads a scenario of the user, with everything that it imports from its own folder.
 * @param {string} path absolute
 * @returns {Promise<unknown>} the module
 */
export function importScenario(path) {
  if (!scenarios.has(path)) {
    const loading = loadScenario(path);
    scenarios.set(path, loading);
    loading.catch(() => scenarios.delete(path));
  }
  return scenarios.get(path);
}

async function loadScenario(path) {
  const urls = { index: await compiled('index'), helpers: await compiled('helpers') };
  const { build } = await import('esbuild');
  const outfile = join(cacheFolder(), `scenario-${randomUUID()}.mjs`);
  await build({
    entryPoints: [path],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    sourcemap: 'inline',
    logLevel: 'silent',
    plugins: [{ name: 'holdfast', setup: (build) => useLibrary(build, urls) }],
  });
  try {
    return await import(pathToFileURL(outfile).href);
  } finally {
    rmSync(outfile, { force: true });
  }
}

/** Whichever way a scenario imports holdfast, it gets the copy that is running. */
function useLibrary({ onResolve }, urls) {
  onResolve({ filter: /^holdfast(\/harness\/index\.ts)?$/ }, () => ({ path: urls.index, external: true }));
  onResolve({ filter: /^\.{0,2}\/.*\.ts$/ }, ({ path, resolveDir }) => {
    const file = resolve(resolveDir, path);
    const source = existsSync(file) && realpathSync(file);
    const name = Object.keys(urls).find((one) => source === join(ROOT, MODULES[one]));
    return name && { path: urls[name], external: true };
  });
}

function versionOfSources() {
  const hash = createHash('sha256').update(ROOT);
  const sources = SOURCES.flatMap((folder) =>
    // Without the types, Node would ask for each of them in turn.
    readdirSync(join(ROOT, folder), { recursive: true, withFileTypes: true })
      .filter(({ name }) => /(?<!\.test)\.tsx?$/.test(name))
      .map(({ parentPath, name }) => join(parentPath, name)),
  );
  for (const file of [...sources, fileURLToPath(import.meta.url), join(ROOT, 'package.json')]) {
    const { mtimeMs, size } = statSync(file);
    hash.update(`${file} ${mtimeMs} ${size}\n`);
  }
  return hash.digest('hex').slice(0, 16);
}

/**
 * A file in scenarios/ that cannot be compiled reports its error when it is used, so that it does not stop other commands.
 * @param {string} root JavaScript expression for the URL of ROOT
 * @param {Record<string, string>} broken error by file
 */
async function compile(outdir, root, broken = {}) {
  try {
    return await compileWithout(broken, outdir, root);
  } catch (thrown) {
    const found = (thrown.errors ?? []).map(({ text, location }) => [
      location?.file ?? '',
      `${location?.file}:${location?.line}:${location?.column}: ${text}`,
    ]);
    const isNew = ([file]) => file.startsWith('scenarios/') && !(file in broken);
    if (outdir === PACKAGED || !found.some(isNew)) throw thrown;
    return compile(outdir, root, { ...broken, ...Object.fromEntries(found.filter(isNew)) });
  }
}

async function compileWithout(broken, outdir, root) {
  const { build } = await import('esbuild');
  return build({
    absWorkingDir: ROOT,
    entryPoints: MODULES,
    outdir,
    bundle: true,
    splitting: true,
    // Packages with native code, or that are too large to compile each time. supports-color is no dependency: `debug` only tries to load it.
    external: ['dockerode', 'esbuild', 'ssh2', 'testcontainers', 'supports-color'],
    banner: {
      js: `import { createRequire as requireFor } from 'node:module';
const require = requireFor(import.meta.url);
const holdfastRoot = ${root};`,
    },
    platform: 'node',
    format: 'esm',
    target: 'node26',
    sourcemap: outdir !== PACKAGED,
    metafile: outdir === PACKAGED,
    logLevel: 'silent',
    plugins: [
      { name: 'broken scenarios', setup: (build) => replaceBroken(build, broken) },
      { name: 'paths of sources', setup: keepPaths },
      { name: 'Kubernetes client', setup: dropApiReference },
    ],
  });
}

function replaceBroken({ onResolve, onLoad }, broken) {
  const failing = (file) => `throw new Error(${JSON.stringify(broken[file])});`;
  onLoad({ filter: /\.scenario\.ts$/ }, ({ path }) => {
    const file = relative(ROOT, path);
    return file in broken ? { contents: failing(file) } : undefined;
  });
  // Other files are imported by names, which CommonJS need not have.
  const namespace = 'broken';
  onResolve({ filter: /\.ts$/ }, ({ path, resolveDir }) => {
    const file = relative(ROOT, join(resolveDir, path));
    return file in broken && !file.endsWith('.scenario.ts') ? { path: file, namespace } : undefined;
  });
  onLoad({ filter: /./, namespace }, ({ path }) => ({ contents: `module.exports = {}; ${failing(path)}` }));
}

/** Modules find their files relative to their own path, which must stay that of the source. */
function keepPaths({ onLoad }) {
  onLoad({ filter: /\.ts$/ }, async ({ path }) => {
    const source = await readFile(path, 'utf8');
    const name = relative(ROOT, path);
    if (name.startsWith('node_modules') || !source.includes('import.meta.url')) return undefined;
    const contents = source.replaceAll('import.meta.url', `(holdfastRoot + ${JSON.stringify(name)})`);
    return { contents, loader: 'ts' };
  });
}

/** Half of the generated Kubernetes client is the API reference, in comments on methods, which esbuild would keep. */
function dropApiReference({ onLoad }) {
  onLoad({ filter: /@kubernetes\/client-node\/dist\/gen\/(apis|types)\// }, async ({ path }) => ({
    contents: (await readFile(path, 'utf8')).replaceAll(/^ {4}\/\*\*$.*?\*\//gms, ''),
  }));
}

/** Not at once: another process may still be loading modules from there. */
function removeOld(cache) {
  for (const name of readdirSync(cache)) {
    const path = join(cache, name);
    // Another process may have renamed its unfinished folder since the listing.
    const stat = statSync(path, { throwIfNoEntry: false });
    if (name !== 'node_modules' && stat && stat.mtimeMs < Date.now() - DAY_MS) {
      rmSync(path, { recursive: true, force: true });
    }
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  // Chunks of an earlier build have other names, and would be packed too.
  rmSync(PACKAGED, { recursive: true, force: true });
  // The package can be installed anywhere. A module may have a URL of its own.
  const { metafile } = await compile(PACKAGED, "new globalThis.URL('..', import.meta.url).href");
  writeFileSync(join(PACKAGED, 'THIRD-PARTY-LICENSES.txt'), licensesOf(metafile, ROOT));
}
