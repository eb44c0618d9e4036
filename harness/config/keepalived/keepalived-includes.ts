// Finds the files that a keepalived.conf includes.
import { readdirSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, relative } from 'node:path';
import { readUserFile, inputTooLargeError } from '../user-file.ts';
import type { IncludeReader } from './keepalived-lines.ts';

/**
 * keepalived's configuration folder. When holdfast reads a copy of keepalived.conf, it looks for includes from this folder next to the
 * copy.
 */
const KEEPALIVED_CONFIG_DIR = '/etc/keepalived';
/** The maximum number of wildcards in one include pattern. */
const MAX_INCLUDE_WILDCARDS = 6;
const MAX_INCLUDED_PATHS = 10_000;
const WILDCARD_PATTERN = /[*?[]/;

/** @param main the path of the top-level keepalived.conf */
export function createIncludeReader(main: string): IncludeReader {
  // A generator reads the files lazily, so that reading stops once the text is too large.
  return function* (pattern, from, line) {
    const checkPathCount = limitInclude(pattern, `${from}:${line}`);
    const own = relative(KEEPALIVED_CONFIG_DIR, pattern);
    const isInHome = isAbsolute(pattern) && !own.startsWith('..');
    const path = isInHome
      ? join(dirname(main), own)
      : isAbsolute(pattern)
        ? pattern
        : join(dirname(from), pattern);
    for (const one of expandBraces(path, checkPathCount))
      for (const file of globFiles(one, checkPathCount)) yield { file, text: readUserFile(file) };
  };
}

/** Returns the paths unchanged, or throws if there are too many. */
type PathCountCheck = (paths: readonly string[]) => readonly string[];

/** @throws UsageError if the pattern has too many wildcards */
function limitInclude(pattern: string, place: string): PathCountCheck {
  if ((pattern.match(/[*{]/g)?.length ?? 0) > MAX_INCLUDE_WILDCARDS)
    throw inputTooLargeError(place, `an include with more than ${MAX_INCLUDE_WILDCARDS} wildcards`);
  return (paths) => {
    if (paths.length <= MAX_INCLUDED_PATHS) return paths;
    throw inputTooLargeError(place, `an include of more than ${MAX_INCLUDED_PATHS} paths`);
  };
}

/** Returns a test for the paths that an include names. @param pattern an absolute path with wildcards */
export function includeMatcher(pattern: string, place: string): Pick<RegExp, 'test'> {
  const globs = expandBraces(pattern, limitInclude(pattern, place)).map((one) => one.split('/'));
  const test = (path: string): boolean => {
    const names = path.split('/');
    return globs.some(
      (parts) =>
        parts.length === names.length && parts.every((part, index) => matchesName(part, names[index] ?? '')),
    );
  };
  return { test };
}

/** Expands braces in a pattern: "a{b,c}" becomes ["ab", "ac"]. */
function expandBraces(pattern: string, checkPathCount: PathCountCheck): readonly string[] {
  const [, before = '', inside, after = ''] = /^(.*?)\{([^{}]*)\}(.*)$/.exec(pattern) ?? [];
  return inside === undefined
    ? [pattern]
    : checkPathCount(inside.split(',').flatMap((one) => expandBraces(before + one + after, checkPathCount)));
}

/** Returns the files that match a glob, in alphabetical order as with glob(3). */
function globFiles(pattern: string, checkPathCount: PathCountCheck): readonly string[] {
  const paths = pattern.split('/').reduce<readonly string[]>((found, part, index) => {
    if (index === 0) return [part === '' ? '/' : part];
    return checkPathCount(
      found.flatMap((folder) => matchFolderEntries(folder, part).map((name) => join(folder, name))),
    );
  }, []);
  return paths.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
}

function matchFolderEntries(folder: string, part: string): readonly string[] {
  if (!WILDCARD_PATTERN.test(part)) return [part];
  try {
    return readdirSync(folder)
      .filter((name) => matchesName(part, name))
      .sort();
  } catch {
    return [];
  }
}

function matchesName(part: string, name: string): boolean {
  if (!WILDCARD_PATTERN.test(part)) return part === name;
  const source = part
    .replaceAll(/[.+^$()|\\]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
    .replaceAll('[!', '[^');
  try {
    return new RegExp(`^(?!\\.)${source}$`).test(name);
  } catch {
    // A bracket is not closed.
    return false;
  }
}
