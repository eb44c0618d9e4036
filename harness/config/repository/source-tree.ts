// The text files of a repository, as `holdfast init` reads them.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '../../util/errors.ts';
import { readUserFile } from '../user-file.ts';
import { parseYaml } from '../yaml-documents.ts';

const MAX_FILES = 10_000;
const MAX_DEPTH = 8;
const MAX_FILE_BYTES = 512 * 1024;
/** Prose, dependencies and the tests of roles have examples that look like settings. */
const IGNORED_PATTERN =
  /^(\.(?!env)|(node_modules|venv|vendor|molecule|tests?|docs?|reports)$)|\.(md|rst|adoc|png|jpe?g|gif|svg|pdf|log)$/i;

export class SourceTree {
  /** Paths relative to the folder, the shortest first. */
  readonly paths: readonly string[];
  readonly #read: (path: string) => string | undefined;
  readonly #texts = new Map<string, string | undefined>();
  readonly #values = new Map<string, unknown>();

  constructor(paths: readonly string[], read: (path: string) => string | undefined) {
    const depth = (path: string): number => path.split('/').length;
    this.paths = paths.toSorted((one, other) => depth(one) - depth(other) || (one < other ? -1 : 1));
    this.#read = read;
  }

  /** Returns undefined unless the file is readable text. */
  text(path: string): string | undefined {
    if (!this.#texts.has(path)) this.#texts.set(path, this.#read(path));
    return this.#texts.get(path);
  }

  /** Returns the text without the lines that are comments. */
  code(path: string): string {
    return (this.text(path) ?? '').replaceAll(/^[ \t]*[#;!].*$/gm, '');
  }

  /** Returns the first document of the file, or undefined unless the file is valid YAML. */
  yaml(path: string): unknown {
    if (!this.#values.has(path))
      this.#values.set(path, parseYaml(this.text(path) ?? '', true).documents[0]?.value);
    return this.#values.get(path);
  }

  /** Returns the file with this path, or the files in this folder. */
  below(path: string): readonly string[] {
    return this.paths.filter((one) => one === path || path === '.' || one.startsWith(`${path}/`));
  }
}

export function readSourceTree(root: string): SourceTree {
  const paths: string[] = [];
  const folders = ['.'];
  for (const folder of folders) {
    if (paths.length + folders.length > MAX_FILES || folder.split('/').length > MAX_DEPTH) break;
    for (const entry of unlessUnreadable(() => readdirSync(join(root, folder), { withFileTypes: true })) ??
      []) {
      if (!IGNORED_PATTERN.test(entry.name))
        (entry.isDirectory() ? folders : paths).push(join(folder, entry.name));
    }
  }
  return new SourceTree(paths, (path) =>
    unlessUnreadable(() => {
      if (/^(\/|\.\.(\/|$))/.test(path)) return undefined;
      const status = statSync(join(root, path));
      return status.isFile() && status.size <= MAX_FILE_BYTES ? readUserFile(join(root, path)) : undefined;
    }),
  );
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (thrown) {
    if (thrown instanceof UsageError || (thrown instanceof Error && 'code' in thrown)) return undefined;
    throw thrown;
  }
}
