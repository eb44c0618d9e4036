// Reads the units, files and names of one host for a copy of its cluster. Nothing on the host changes.
import { readFileSync } from 'node:fs';
import { type Host, LOWER_PRIORITY_COMMAND, shellQuote } from '../../hosts/host.ts';

export interface UnitFacts {
  readonly isActive: boolean;
  readonly isEnabled: boolean;
  readonly restart: string;
  /** The path of the unit's file, or an empty string if there is no such unit. */
  readonly path: string;
  readonly dropIns: readonly string[];
}

export interface HostFacts {
  /** The units and the processes are keyed by program. Processes in pods are not included. */
  readonly units: Readonly<Record<string, UnitFacts>>;
  readonly commandLines: Readonly<Record<string, readonly string[]>>;
  readonly versions: Readonly<Record<string, string>>;
  /** etcd's variables for its timers. */
  readonly variables: Readonly<Record<string, string>>;
  readonly isDebian: boolean;
  readonly bindsNonlocal: boolean;
  readonly kubeletServer: string;
  readonly cniFiles: readonly string[];
  /** The names in /etc/hosts. */
  readonly knownNames: readonly string[];
}

export interface FileQuery {
  /** An absolute path, which may contain wildcards. */
  readonly pattern: string;
  /** Unless this is "text", the files of packages are not read. A program is read only if it is a script. */
  readonly as: 'text' | 'sourced' | 'program';
}

export interface TextFile {
  readonly path: string;
  readonly mode: number;
  readonly text: string;
}

export interface UnreadFile {
  readonly path: string;
  readonly why: 'packaged' | 'secret' | 'unreadable' | 'other' | 'large';
}

export interface HostReader {
  facts(): Promise<HostFacts>;
  /** Returns the matching files for each query. */
  files(queries: readonly FileQuery[]): Promise<readonly (readonly (TextFile | UnreadFile)[])[]>;
  /** Returns the IPv4 address of each name that the host can resolve. */
  resolve(names: readonly string[]): Promise<ReadonlyMap<string, string>>;
}

const READ_TIMEOUT_MS = 120_000;

export function createHostReader(host: Host): HostReader {
  const functions = readFileSync(new URL('read-host.sh', import.meta.url), 'utf8');
  const call = async (calls: readonly (readonly string[])[]): Promise<readonly (readonly string[])[]> => {
    if (calls.length === 0) return [];
    const body = calls.map(shellQuote).join('\n');
    const stdin = `${LOWER_PRIORITY_COMMAND}\n${functions}\n{\n${body}\n} 2> /dev/null < /dev/null\nexit 0\n`;
    const { stdout } = await host.run(['sh', '-s'], { stdin, timeoutMs: READ_TIMEOUT_MS });
    return stdout.split('\n').map((line) => line.split('\t'));
  };
  return {
    facts: async () => parseFacts(await call([['describe_host']])),
    files: async (queries) => {
      const rows = await call(
        queries.map(({ as, pattern }, index) => ['read_files', String(index), as, pattern]),
      );
      return queries.map((_, index) =>
        rows.filter(([kind, number]) => kind === 'file' && number === String(index)).map(parseFile),
      );
    },
    resolve: async (names) => {
      const rows = await call(names.map((name) => ['resolve', name]));
      return new Map(rows.flatMap(([, name = '', address]) => (address ? [[name, address] as const] : [])));
    },
  };
}

function parseFile([, , path = '', state, mode = '', base64 = '']: readonly string[]): TextFile | UnreadFile {
  if (state !== 'read') return { path, why: state as UnreadFile['why'] };
  const text = Buffer.from(base64, 'base64').toString();
  return text.includes('\0') ? { path, why: 'other' } : { path, mode: parseInt(mode, 8) & 0o777, text };
}

function parseFacts(rows: readonly (readonly string[])[]): HostFacts {
  const all = (kind: string): string[][] =>
    rows.filter(([first]) => first === kind).map((row) => row.slice(1));
  const byName = <T>(kind: string, parse: (fields: readonly string[]) => T): Record<string, T> =>
    Object.fromEntries(all(kind).map(([name = '', ...fields]) => [name, parse(fields)]));
  const words = (text = ''): string[] => text.split(/\s+/).filter(Boolean);
  return {
    units: byName('unit', ([active, enabled = '', restart = '', path = '', dropIns]) => ({
      isActive: active === 'active',
      isEnabled: !/^(disabled|masked.*|enabled-runtime|)$/.test(enabled),
      restart,
      path,
      dropIns: words(dropIns),
    })),
    // nginx rewrites its command line as one word.
    commandLines: byName('process', (fields) => words(fields.join(' '))),
    versions: byName('version', ([version = '']) => version),
    variables: byName('variable', ([value = '']) => value),
    isDebian: all('debian').length > 0,
    bindsNonlocal: all('nonlocal-bind').length > 0,
    kubeletServer: all('kubelet-server')[0]?.[0] ?? '',
    cniFiles: all('cni').flat(),
    knownNames: words(all('hosts').flat().join(' ')),
  };
}
