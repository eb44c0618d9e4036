// Runs Git on the user's repositories.
import { spawnSync } from 'node:child_process';

export interface GitOptions {
  /** Settings that override the repository's, each as name and value. */
  readonly settings?: readonly GitSetting[];
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: string;
}

export type GitSetting = readonly [name: string, value: string];

/** In a hook of Git, these variables would lead every command to the hook's repository. */
const REPOSITORY_VARIABLE_PATTERN =
  /^GIT_(DIR|COMMON_DIR|WORK_TREE|INDEX_FILE|PREFIX|OBJECT_DIRECTORY|ALTERNATE_OBJECT_DIRECTORIES)$/;

/** Returns the output, or Git's error message. */
export function runGit(
  folder: string,
  words: readonly string[],
  { settings = [], env, input = '' }: GitOptions = {},
): { readonly output?: string; readonly error?: string } {
  const inherited = Object.entries(process.env).filter(([name]) => !REPOSITORY_VARIABLE_PATTERN.test(name));
  // A setting can be a credential, so it must not appear among the arguments of a process.
  const first = Number(process.env['GIT_CONFIG_COUNT'] ?? 0);
  const configured = settings.flatMap(([name, value], index): GitSetting[] => [
    [`GIT_CONFIG_KEY_${first + index}`, name],
    [`GIT_CONFIG_VALUE_${first + index}`, value],
  ]);
  const { status, stdout, stderr, error } = spawnSync(
    'git',
    ['-c', 'safe.directory=*', '-c', 'core.fsmonitor=false', ...words],
    {
      cwd: folder,
      env: {
        ...Object.fromEntries([...inherited, ...configured]),
        GIT_CONFIG_COUNT: String(first + settings.length),
        ...env,
      },
      input,
      encoding: 'utf8',
      maxBuffer: 2 ** 28,
    },
  );
  return status === 0 ? { output: stdout } : { error: error?.message ?? stderr.trim() };
}

/** Returns the output, or undefined if Git has failed. */
export function git(folder: string, ...words: readonly string[]): string | undefined {
  return runGit(folder, words).output;
}

/** Returns the settings whose names match the pattern. */
export function readGitSettings(folder: string, pattern: string, ...from: readonly string[]): GitSetting[] {
  const entries = git(folder, 'config', '-z', ...from, '--get-regexp', pattern)?.split('\0') ?? [];
  return entries.filter(Boolean).map((entry) => {
    const [name = '', ...lines] = entry.split('\n');
    return [name, lines.length > 0 ? lines.join('\n') : 'true'];
  });
}

export interface TreeEntry {
  readonly kind: 'file' | 'link' | 'submodule';
  readonly id: string;
}

const KIND_BY_MODE: Readonly<Record<string, TreeEntry['kind']>> = { 120_000: 'link', 160_000: 'submodule' };

/** Returns what a commit, or else the index, has below the folder. The paths are relative to the folder. */
export function listTracked(folder: string, commit?: string): ReadonlyMap<string, TreeEntry> {
  const words = commit === undefined ? ['ls-files', '-z', '--stage'] : ['ls-tree', '-z', '-r', commit];
  const entries = (git(folder, ...words) ?? '').matchAll(
    /(\d+) (?:\w+ )?([\da-f]{40,})(?: \d)?\t([^\0]+)\0/g,
  );
  return new Map(
    entries.map(([, mode = '', id = '', path = '']) => [path, { kind: KIND_BY_MODE[mode] ?? 'file', id }]),
  );
}

/** An empty folder of a submodule belongs to the enclosing repository. */
export function isRepositoryRoot(folder: string): boolean {
  return git(folder, 'rev-parse', '--show-prefix')?.trim() === '';
}
