// Finds the files that a keepalived.conf on this machine includes.
import { readdirSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, relative } from 'node:path';
import { readUserFile, tooLarge } from '../user-file.ts';
import type { ReadInclude } from './keepalived-lines.ts';

/**
 * keepalived's configuration folder. When holdfast reads a copy of keepalived.conf, it looks for includes from this folder next to the
 * copy.
 */
const HOME = '/etc/keepalived';
/** The maximum number of wildcards in one include pattern. */
const MOST_WILDCARDS = 6;
const MOST_PATHS = 10_000;

/** @param main the path of the top-level keepalived.conf */
export function includesOf(main: string): ReadInclude {
  // A generator reads the files lazily, so that reading stops once the text is too large.
  return function* (pattern, from, line) {
    const limited = (paths: readonly string[]): readonly string[] => {
      if (paths.length <= MOST_PATHS) return paths;
      throw tooLarge(`${from}:${line}`, `an include of more than ${MOST_PATHS} paths`);
    };
    if ((pattern.match(/[*{]/g)?.length ?? 0) > MOST_WILDCARDS)
      throw tooLarge(`${from}:${line}`, `an include with more than ${MOST_WILDCARDS} wildcards`);
    const own = relative(HOME, pattern);
    const isInHome = isAbsolute(pattern) && !own.startsWith('..');
    const path = isInHome
      ? join(dirname(main), own)
      : isAbsolute(pattern)
        ? pattern
        : join(dirname(from), pattern);
    for (const one of alternatives(path, limited))
      for (const file of filesMatching(one, limited)) yield { file, text: readUserFile(file) };
  };
}

/** Returns the paths unchanged, or throws if there are too many. */
type Limited = (paths: readonly string[]) => readonly string[];

/** Expands braces in a pattern: "a{b,c}" becomes ["ab", "ac"]. */
function alternatives(pattern: string, limited: Limited): readonly string[] {
  const [, before = '', inside, after = ''] = /^(.*?)\{([^{}]*)\}(.*)$/.exec(pattern) ?? [];
  return inside === undefined
    ? [pattern]
    : limited(inside.split(',').flatMap((one) => alternatives(before + one + after, limited)));
}

/** Returns the files that match a glob, in alphabetical order as with glob(3). */
function filesMatching(pattern: string, limited: Limited): readonly string[] {
  const paths = pattern.split('/').reduce<readonly string[]>((found, part, index) => {
    if (index === 0) return [part === '' ? '/' : part];
    return limited(found.flatMap((folder) => namesIn(folder, part).map((name) => join(folder, name))));
  }, []);
  return paths.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
}

function namesIn(folder: string, part: string): readonly string[] {
  if (!/[*?[]/.test(part)) return [part];
  const source = part
    .replaceAll(/[.+^$()|\\]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
    .replaceAll('[!', '[^');
  try {
    const wanted = new RegExp(`^(?!\\.)${source}$`);
    return readdirSync(folder)
      .filter((name) => wanted.test(name))
      .sort();
  } catch {
    return [];
  }
}
