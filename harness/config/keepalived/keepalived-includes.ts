// Finds the files that a keepalived.conf on this machine includes.
import { readdirSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, relative } from 'node:path';
import { readUserFile } from '../user-file.ts';
import type { ReadInclude } from './keepalived-lines.ts';

/** keepalived's own folder. What a copy of its file includes from there is expected next to the copy. */
const HOME = '/etc/keepalived';

/** @param main path of the file that keepalived reads first */
export function includesOf(main: string): ReadInclude {
  return (pattern, from) => {
    const own = relative(HOME, pattern);
    const isInHome = isAbsolute(pattern) && !own.startsWith('..');
    const path = isInHome
      ? join(dirname(main), own)
      : isAbsolute(pattern)
        ? pattern
        : join(dirname(from), pattern);
    return alternatives(path)
      .flatMap(filesMatching)
      .map((file) => ({ file, text: readUserFile(file) }));
  };
}

/** "a{b,c}" → ["ab", "ac"] */
function alternatives(pattern: string): readonly string[] {
  const [, before = '', inside, after = ''] = /^(.*?)\{([^{}]*)\}(.*)$/.exec(pattern) ?? [];
  return inside === undefined
    ? [pattern]
    : inside.split(',').flatMap((one) => alternatives(before + one + after));
}

/** Readable files, in alphabetical order as with glob(3). */
function filesMatching(pattern: string): readonly string[] {
  const paths = pattern.split('/').reduce<readonly string[]>((found, part, index) => {
    if (index === 0) return [part === '' ? '/' : part];
    return found.flatMap((folder) => namesIn(folder, part).map((name) => join(folder, name)));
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
  const wanted = new RegExp(`^(?!\\.)${source}$`);
  try {
    return readdirSync(folder)
      .filter((name) => wanted.test(name))
      .sort();
  } catch {
    return [];
  }
}
