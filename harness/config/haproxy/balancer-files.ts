// Reads the configuration of a running HAProxy or nginx, which may be spread over several files.
import { posix } from 'node:path';
import type { BalancerFile } from '../../domain/balancer.ts';
import type { BalancerProgram } from '../../domain/description.ts';
import { matchesWildcard } from '../../util/text.ts';
import { readNginxFile } from '../nginx/nginx-file.ts';
import { isApiBackend } from './api-backends.ts';
import { readHaproxyFile } from './haproxy-file.ts';

export interface BalancerConfigFile {
  /** The path as the program sees it. */
  readonly path: string;
  readonly text: string;
}

interface SourceLine {
  readonly path: string;
  readonly line: number;
  readonly text: string;
}

/** Files that include each other would otherwise be expanded forever. */
const MAX_INCLUDE_DEPTH = 5;

/**
 * Reads the files as one configuration. The result is named after the file that has the backend of the API, and has that file's line
 * numbers and remarks.
 * @param files HAProxy's files in the order in which it loads them, or nginx's main file followed by the files that it includes
 * @param nameOf returns the name under which a file is shown
 * @throws UsageError if the files are too large
 */
export function readBalancerFiles(
  program: BalancerProgram,
  files: readonly BalancerConfigFile[],
  nameOf: (path: string) => string = (path) => path,
): BalancerFile {
  const [main = { path: '', text: '' }] = files;
  const read = program === 'nginx' ? readNginxFile : readHaproxyFile;
  if (files.length <= 1) return read({ file: nameOf(main.path), text: main.text });
  const lines = program === 'nginx' ? withIncludes(main, files, 0) : files.flatMap(linesOf);
  const whole = read({ file: nameOf(main.path), text: lines.map(({ text }) => `${text}\n`).join('') });
  const path = lines[(whole.backends.find(isApiBackend)?.line ?? 1) - 1]?.path ?? main.path;
  const inOwnFile = <Item extends { readonly line: number }>(item: Item): Item => ({
    ...item,
    line: lines[item.line - 1]?.line ?? item.line,
  });
  const ofThisFile = <Item extends { readonly line: number }>(items: readonly Item[]): Item[] =>
    items.filter(({ line }) => lines[line - 1]?.path === path).map(inOwnFile);
  return {
    ...whole,
    file: nameOf(path),
    backends: whole.backends.map((one) => ({ ...inOwnFile(one), servers: one.servers.map(inOwnFile) })),
    gaps: ofThisFile(whole.gaps),
    unjudged: ofThisFile(whole.unjudged),
    refusals: ofThisFile(whole.refusals),
  };
}

function linesOf({ path, text }: BalancerConfigFile): SourceLine[] {
  return text.split('\n').map((one, index) => ({ path, line: index + 1, text: one }));
}

/** nginx resolves every relative include against the folder of its main file, and reads the matches of a pattern in alphabetical order. */
function withIncludes(
  file: BalancerConfigFile,
  all: readonly BalancerConfigFile[],
  depth: number,
): SourceLine[] {
  const folder = posix.dirname(all[0]?.path ?? '/');
  return linesOf(file).flatMap((source) => {
    if (!/^[^#]*\binclude\s/.test(source.text) || depth >= MAX_INCLUDE_DEPTH) return source;
    // The pattern has one group, so the parts with an odd index are the paths.
    const parts = source.text.replace(/#.*/, '').split(/(?<![^\s{};])include\s+["']?([^\s"';]+)["']?\s*;/);
    return parts.flatMap((text, index) => {
      if (index % 2 === 0) return { ...source, text };
      const pattern = posix.resolve(folder, text);
      const depthOf = (path: string): number => path.split('/').length;
      return all
        .filter(({ path }) => depthOf(path) === depthOf(pattern) && matchesWildcard(path, pattern))
        .toSorted((one, other) => (one.path < other.path ? -1 : 1))
        .flatMap((included) => withIncludes(included, all, depth + 1));
    });
  });
}
