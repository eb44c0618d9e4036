// The folder for compiled code. holdfast runs what it finds there, so it uses only a folder that belongs to the current user.
import { createHash } from 'node:crypto';
import { accessSync, constants, existsSync, lstatSync, mkdirSync, statSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isCheckout } from './npm.mjs';

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));
const WRITABLE_BY_OTHERS = 0o022;

export class NoCacheError extends Error {
  name = 'NoCacheError';
  hint = 'set XDG_CACHE_HOME to a folder that only you can write to';
}

/**
 * In the user's own checkout, a folder in node_modules. Otherwise one in the user's cache, or without a home in the temporary folder.
 * @throws NoCacheError
 */
export function cacheFolder() {
  const { HOME = '', XDG_CACHE_HOME = '' } = process.env;
  const userCache = isAbsolute(XDG_CACHE_HOME) ? XDG_CACHE_HOME : join(HOME, '.cache');
  const places = [
    ...(isCheckout() ? [() => ownFolder(join(ROOT, 'node_modules', '.cache', 'holdfast'))] : []),
    ...(isAbsolute(userCache) ? [() => folderIn(ownFolder(join(userCache, 'holdfast')))] : []),
    () => folderIn(join(tmpdir(), `holdfast-cache-${process.getuid()}`)),
  ];
  const reasons = [];
  for (const place of places) {
    try {
      return place();
    } catch (thrown) {
      reasons.push(thrown.message);
    }
  }
  throw new NoCacheError(`no folder for compiled code: ${reasons.join('; ')}`);
}

/** Creates nothing in a folder of another user: under sudo, HOME can still be theirs. */
function ownFolder(folder) {
  let existing = folder;
  while (!existsSync(existing)) existing = dirname(existing);
  for (const path of existing === folder ? [dirname(folder), folder] : [existing]) {
    requireOwner(path, statSync(path));
  }
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  accessSync(folder, constants.W_OK);
  return folder;
}

/** The folder of this installation, with a link through which Node finds the packages that are not bundled. */
function folderIn(cache) {
  mkdirSync(cache, { recursive: true, mode: 0o700 });
  // After the creation, and without following links: another user can have taken the name first.
  const stat = lstatSync(cache);
  requireOwner(cache, stat);
  if (!stat.isDirectory()) throw new Error(`${cache} is a link, not a folder`);
  if (stat.mode & WRITABLE_BY_OTHERS) throw new Error(`other users can write to ${cache}`);
  const packages = dirname(dirname(createRequire(import.meta.url).resolve('esbuild/package.json')));
  const folder = join(cache, createHash('sha256').update(`${ROOT} ${packages}`).digest('hex').slice(0, 12));
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  accessSync(folder, constants.W_OK);
  try {
    symlinkSync(packages, join(folder, 'node_modules'));
  } catch (thrown) {
    if (thrown.code !== 'EEXIST') throw thrown;
  }
  return folder;
}

function requireOwner(path, { uid }) {
  if (uid !== process.getuid()) throw new Error(`${path} belongs to another user (uid ${uid})`);
}
