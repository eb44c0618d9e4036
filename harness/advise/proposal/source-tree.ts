// The files of a repository, as `holdfast init` reads them.
import { readdirSync, readlinkSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { listRepository } from '../../config/lab-files/repository.ts';
import { readUserFile } from '../../config/user-file.ts';
import { parseYaml } from '../../config/yaml-documents.ts';
import { UsageError } from '../../util/errors.ts';

const MAX_FILES = 20_000;
const MAX_FILE_BYTES = 2 ** 20;
const MAX_TEXT_MIB = 200;
const SKIPPED_FOLDER_PATTERN =
  /^(\.git|\.vagrant|\.terraform|node_modules|\.?venv|__pycache__|ansible_collections|(holdfast-)?reports)$/;
/** Prose, dependencies, tests and old copies have examples that look like settings. */
const NO_EVIDENCE_PATTERN =
  /(^|\/)(\.(?!env)[^/]*|vendor|molecule|test(s|ing)?|docs?)(\/|$)|(\.(md|rst|adoc|txt|log|bak|orig|old|example|sample|svg|html)|~)$/i;

export interface SourceEntry {
  readonly isExecutable?: boolean;
  readonly isOversized?: boolean;
  /** Git ignores the file, so it may hold secrets. */
  readonly isIgnored?: boolean;
  /** The target of a link to a folder. */
  readonly link?: string | undefined;
}

export class SourceTree {
  /** Paths relative to the folder, the shortest first. */
  readonly allPaths: readonly string[];
  /** Those that Git keeps, and that may be a part of the installer. */
  readonly paths: readonly string[];
  readonly #entries: ReadonlyMap<string, SourceEntry>;
  readonly #read: (path: string) => string | undefined;
  readonly #texts = new Map<string, string | undefined>();
  readonly #codes = new Map<string, string>();
  readonly #values = new Map<string, unknown>();

  constructor(entries: ReadonlyMap<string, SourceEntry>, read: (path: string) => string | undefined) {
    const depth = (path: string): number => path.split('/').length;
    this.allPaths = [...entries.keys()].sort(
      (one, other) => depth(one) - depth(other) || (one < other ? -1 : 1),
    );
    this.paths = this.allPaths.filter(
      (path) => !NO_EVIDENCE_PATTERN.test(path) && !entries.get(path)?.isIgnored,
    );
    this.#entries = entries;
    this.#read = read;
  }

  has(path: string): boolean {
    return this.#entries.has(path);
  }

  entry(path: string): SourceEntry {
    return this.#entries.get(path) ?? {};
  }

  /** Returns undefined unless the file is readable text. */
  text(path: string): string | undefined {
    if (!this.#texts.has(path))
      this.#texts.set(path, this.has(path) && !this.entry(path).isOversized ? this.#read(path) : undefined);
    return this.#texts.get(path);
  }

  /** Returns the text without the lines that are comments. */
  code(path: string): string {
    const code = this.#codes.get(path) ?? (this.text(path) ?? '').replaceAll(/^[ \t]*[#;!].*$/gm, '');
    this.#codes.set(path, code);
    return code;
  }

  /** Returns the first document of the file, or undefined unless the file is valid YAML. */
  yaml(path: string): unknown {
    if (!this.#values.has(path))
      this.#values.set(
        path,
        unlessUnreadable(() => parseYaml(this.text(path) ?? '', true).documents[0]?.value),
      );
    return this.#values.get(path);
  }

  /** Returns the file with this path, or the files in this folder. */
  below(path: string): readonly string[] {
    return this.allPaths.filter((one) => one === path || path === '.' || one.startsWith(`${path}/`));
  }
}

/** @throws UsageError if the folder is too large to be the repository of an installer */
export function readSourceTree(root: string): SourceTree {
  const entries = new Map<string, SourceEntry>();
  const folders = ['.'];
  let bytes = 0;
  for (const folder of folders) {
    for (const entry of unlessUnreadable(() => readdirSync(join(root, folder), { withFileTypes: true })) ??
      []) {
      const path = join(folder, entry.name);
      const status = unlessUnreadable(() => statSync(join(root, path)));
      if (SKIPPED_FOLDER_PATTERN.test(entry.name) || !status) continue;
      if (entry.isDirectory()) folders.push(path);
      else if (status.isDirectory()) entries.set(path, { link: readlinkSync(join(root, path)) });
      else if (status.isFile()) {
        const isOversized = status.size > MAX_FILE_BYTES;
        entries.set(path, { isExecutable: (status.mode & 0o100) !== 0, isOversized });
        bytes += isOversized ? 0 : status.size;
      }
    }
    if (entries.size + folders.length > MAX_FILES || bytes > MAX_TEXT_MIB * 2 ** 20)
      throw new UsageError(
        `found more than ${MAX_FILES} files or ${MAX_TEXT_MIB} MiB of small files in ${resolve(root)}`,
        {
          hint: 'run holdfast init in the folder of your installer',
        },
      );
  }
  const kept = new Set(listRepository(resolve(root)).map(({ name }) => name));
  for (const [path, entry] of entries) if (!kept.has(path)) entries.set(path, { ...entry, isIgnored: true });
  return new SourceTree(entries, (path) => unlessUnreadable(() => readUserFile(join(root, path))));
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (thrown) {
    if (thrown instanceof UsageError || (thrown instanceof Error && 'code' in thrown)) return undefined;
    throw thrown;
  }
}
