// Lists and loads the files that the user passes, and keeps track of those that cannot be used. An error in a file that the user named is
// thrown. A file that was found in a folder never stops the command: it is either unread, if it is relevant, or ignored.
import { existsSync, statSync } from 'node:fs';
import { asError, UsageError } from '../../util/errors.ts';
import { isFolder, listFilesRecursively } from '../folders.ts';
import { SUPPORTED_FILES_HINT } from '../other-files.ts';
import { templateError } from '../placeholders.ts';
import { listTopologies } from '../read-topology.ts';
import { BYTE_ORDER_MARK, readUserFile } from '../user-file.ts';
import {
  type ConfiguredProgram,
  isNeverConfiguration,
  programsByFileName,
  programsInText,
} from './evidence.ts';
import { detectFileSyntax, type FileSyntax } from './syntax.ts';

/** The limit only guards against a wrong path, such as a home folder. */
const MAX_FILES_IN_REPOSITORY = 200_000;
/** A file with such a name may have settings even if it is too large or has bytes that are not text. */
const CONFIGURATION_FILE_PATTERN = /\.(ya?ml|conf|cfg|sh)$/i;
const PASS_HOST_FILE_HINT = 'pass the file that the host gets';

export interface InputFile {
  readonly file: string;
  readonly text: string;
  /** The byte order mark in front of `text`, or an empty text. */
  readonly mark: string;
  readonly syntax: FileSyntax;
  /** False if the file was only found in a folder. */
  readonly isNamed: boolean;
  /** The programs whose settings the text contains. */
  readonly programs: readonly ConfiguredProgram[];
}

/** A file that has settings for the control plane, or may have them, but that holdfast could not read. */
export interface UnreadFile {
  readonly file: string;
  /** The programs that the settings belong to, if they are known. */
  readonly programs: readonly (ConfiguredProgram | 'holdfast')[];
  /** What is wrong and what to do, starting with the path. */
  readonly problem: string;
}

export class InputFiles {
  /** The given names, with each folder replaced by the files in it. */
  readonly names: readonly string[];
  readonly #given: ReadonlySet<string>;
  readonly #unread = new Map<string, UnreadFile>();

  constructor(given: readonly string[]) {
    this.#given = new Set(given);
    const list = (folder: string): readonly string[] =>
      listFilesRecursively(folder, MAX_FILES_IN_REPOSITORY, (path, error) => this.#fail(path, [], error));
    this.names = [
      ...new Set(given.flatMap((name) => (refersToFile(name) && isFolder(name) ? list(name) : name))),
    ];
  }

  get unread(): readonly UnreadFile[] {
    return [...this.#unread.values()].sort((one, other) => (one.file < other.file ? -1 : 1));
  }

  isNamed(file: string): boolean {
    return this.#given.has(file);
  }

  isBuiltInTopology(name: string): boolean {
    return this.isNamed(name) && !refersToFile(name);
  }

  /** @throws UsageError if a named file is empty or has no readable text */
  load(file: string): InputFile | undefined {
    const isNamed = this.isNamed(file);
    if (isNamed ? !refersToFile(file) : isNeverConfiguration(file)) return undefined;
    const byName = programsByFileName(file);
    let whole: string;
    try {
      whole = readUserFile(file, 'file', true);
    } catch (thrown) {
      // A file that cannot be opened may be anything.
      const isRelevant = asError(thrown).cause !== undefined || CONFIGURATION_FILE_PATTERN.test(file);
      if (isNamed || isRelevant || byName.length > 0) this.#fail(file, byName, thrown);
      return undefined;
    }
    const mark = whole.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : '';
    const text = whole.slice(mark.length);
    const syntax = detectFileSyntax(file, text, isNamed);
    const isEncrypted = text.startsWith('$ANSIBLE_VAULT');
    if (syntax !== 'empty' && !isEncrypted)
      return {
        file,
        text,
        mark,
        syntax,
        isNamed,
        programs: syntax === 'prose' ? [] : programsInText(file, text),
      };
    const error = isEncrypted
      ? new UsageError(`${file} is encrypted`, { hint: PASS_HOST_FILE_HINT })
      : new UsageError(`${file} is empty`, { hint: SUPPORTED_FILES_HINT });
    if (isNamed || byName.length > 0) this.#fail(file, byName, error);
    return undefined;
  }

  /** Returns a list with the result of `read`, or an empty list if it fails for a file in a folder. */
  attempt<T>(file: string, programs: UnreadFile['programs'], read: () => T): T[] {
    try {
      return [read()];
    } catch (thrown) {
      if (this.isNamed(file) || programs.length > 0) this.#fail(file, programs, thrown);
      return [];
    }
  }

  /** @throws the error if the user named the file */
  #fail(file: string, programs: UnreadFile['programs'], thrown: unknown): void {
    if (this.isNamed(file)) throw thrown;
    this.#record(file, programs, thrown);
  }

  /** Records settings that the text of a file contains, but that no reader has found. */
  reportUnreadSettings(
    { file, text, syntax }: InputFile,
    programs: readonly ConfiguredProgram[],
    isValidYaml: boolean,
  ): void {
    if (programs.length === 0) return;
    const unsupported = new UsageError(
      `${file}: it has settings of ${programs.join(' and ')} in a form that holdfast does not read`,
      { hint: PASS_HOST_FILE_HINT },
    );
    // Rendering does not help with a script, or with a playbook that has conditions in its values.
    const template = syntax === 'script' || isValidYaml ? undefined : templateError(file, text);
    this.#record(file, programs, template ?? unsupported);
  }

  #record(file: string, programs: UnreadFile['programs'], thrown: unknown): void {
    if (this.#unread.has(file)) return;
    // An error with a list of problems has a heading in its first line.
    const [heading = '', first = heading] = asError(thrown).message.split('\n', 2);
    const hint =
      thrown instanceof UsageError && thrown.hint !== SUPPORTED_FILES_HINT ? thrown.hint : undefined;
    const problem = `${first.startsWith(file) ? '' : `${file}: `}${first}${hint ? `; ${hint}` : ''}`;
    this.#unread.set(file, { file, programs, problem });
  }
}

/**
 * Returns true if the name refers to a file and not to a built-in topology. A file with a topology's name wins, unless it is too large for
 * a manifest, like the kube-vip binary.
 */
function refersToFile(name: string): boolean {
  if (!listTopologies().includes(name)) return existsSync(name) || /\.(conf|cfg|sh)$/i.test(name);
  const found = statSync(name, { throwIfNoEntry: false });
  return found?.isFile() === true && found.size < 1_000_000;
}
