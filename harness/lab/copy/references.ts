// Finds the files that a configuration, a unit or a script needs, and reads them all from a host.
import { posix } from 'node:path';
import { toHostPath } from '../../cluster/survey/manifests.ts';
import type { FileQuery, HostReader, TextFile, UnreadFile } from './host-reader.ts';
import type { CopyNotes } from './notes.ts';
import { type FileKind, secretFileKind } from './redact.ts';

export const PROXY_PROGRAMS = ['keepalived', 'haproxy', 'nginx'] as const;
export type ProxyProgram = (typeof PROXY_PROGRAMS)[number];

export interface FileRequest extends FileQuery {
  readonly kind: FileKind;
  /** The text that replaces the file if it cannot be copied. Only files that do not decide availability have one. */
  readonly standIn?: string;
  /** Set if the file belongs to a static pod, whose paths differ from those of the host. */
  readonly mounts?: Readonly<Record<string, string>>;
  /** Set if the lab has the same file, so that only the files that it names are needed. */
  readonly isInLab?: boolean;
}

export interface CollectedFile extends TextFile, Omit<FileRequest, keyof FileQuery> {}

const MAX_FILES_PER_HOST = 200;
const SCRIPT_STAND_IN = '#!/bin/sh\n# holdfast did not copy this script. See the comments in lab.yaml.\n';
const PATH_PATTERN = /(?<![\w$}).:/-])-?(\/[\w.@+-]+(?:\/[\w.@+-]+)+)/g;
const SAFE_PATTERN = /^\/[\w@%+=:,./*?[\]-]+$/;
/** These paths hold state or logs, or files that kubeadm and Debian's packages give to a lab too. */
const NOT_NEEDED_PATTERN =
  /^\/(?:(?:proc|sys|dev|run|tmp|var\/(?:run|log))\/|etc\/kubernetes\/(?:pki\/(?:etcd\/)?(?:ca|apiserver[\w-]*|server|peer|healthcheck-client)\.\w+$|[\w-]+\.conf$)|etc\/(?:hosts|hostname|resolv\.conf|os-release|localtime)$|etc\/haproxy\/errors\/\d+\.http$)|\.(?:pid|log|lock|sock)$|\/(?:mime\.types|\w+_params)$/;

const WHY_UNREAD: Readonly<Record<Exclude<UnreadFile['why'], 'packaged'>, string>> = {
  secret: 'its path suggests a key or a credential',
  unreadable: 'the SSH user may not read it',
  other: 'it is a program or data, and neither a script nor a configuration',
  large: 'it is larger than 256 KiB',
};

/** Reads the requested files, and then the files that these name. */
export async function collectFiles(
  reader: HostReader,
  first: readonly FileRequest[],
  notes: CopyNotes,
): Promise<readonly CollectedFile[]> {
  const collected = new Map<string, CollectedFile>();
  const asked = new Set<string>();
  const isNew = ({ pattern, as }: FileRequest): boolean => asked.size < asked.add(`${as} ${pattern}`).size;
  let requests = first;
  while (requests.length > 0) {
    for (const { pattern } of requests.filter((one) => !SAFE_PATTERN.test(one.pattern)))
      notes.leftOut(`${pattern}, because holdfast cannot expand this path`);
    const round = requests.filter((one) => SAFE_PATTERN.test(one.pattern) && isNew(one));
    const answers = await reader.files(round);
    const found = round.flatMap((request, index) =>
      (answers[index] ?? []).flatMap((file) =>
        usableFile({ ...file, path: posix.normalize(file.path) }, request, notes),
      ),
    );
    const added = found.filter((file) => !collected.has(file.path) && collected.set(file.path, file));
    requests = added.flatMap(requestsOf);
    if (collected.size > MAX_FILES_PER_HOST && requests.length > 0) {
      notes.leftOut(`the files that are named after the first ${MAX_FILES_PER_HOST}`);
      break;
    }
  }
  return [...collected.values()];
}

function usableFile(
  file: TextFile | UnreadFile,
  request: Omit<FileRequest, keyof FileQuery>,
  notes: CopyNotes,
): readonly CollectedFile[] {
  if ('why' in file)
    return file.why === 'packaged'
      ? []
      : leaveOut({ ...request, path: file.path }, WHY_UNREAD[file.why], notes);
  const secret = secretFileKind(file.text);
  // The lab reaches no webhook, so an apiserver with such a file would reject requests or not start.
  if (request.kind === 'yaml' && /^\W*kubeConfigFile\W*:/m.test(file.text))
    return leaveOut({ ...request, ...file }, 'it configures a webhook', notes);
  return secret === undefined
    ? [{ ...request, ...file }]
    : leaveOut({ ...request, ...file }, `it ${secret}`, notes);
}

/** Lists a file as not copied, and returns its stand-in if it has one. */
export function leaveOut(
  file: Omit<CollectedFile, 'text' | 'mode'>,
  why: string,
  notes: CopyNotes,
): readonly CollectedFile[] {
  const { path, standIn } = file;
  notes.leftOut(`${path}, because ${why}${standIn === undefined ? '' : '; an empty file replaces it'}`);
  return standIn === undefined ? [] : [{ ...file, text: standIn, mode: standIn === '' ? 0o644 : 0o755 }];
}

function requestsOf(file: CollectedFile): readonly FileRequest[] {
  const { path, kind, mounts, text } = file;
  const lines = text.split('\n').filter((line) => !(kind === 'script' ? /^\s*#/ : /^\s*[#!;]/).test(line));
  return lines
    .flatMap((line) => REFERENCE_FINDERS[kind](line, file))
    .flatMap((request) => {
      const isRelative = !request.pattern.startsWith('/');
      const named = posix.resolve(
        kind === 'nginx' ? nginxFolderOf(file) : posix.dirname(path),
        request.pattern,
      );
      if (NOT_NEEDED_PATTERN.test(named)) return [];
      if (!mounts || isRelative) return [{ ...request, pattern: named, ...(mounts && { mounts }) }];
      // A path outside the mounts belongs to the image.
      const isMounted = Object.keys(mounts).some((mount) => `${named}/`.startsWith(posix.join(mount, '/')));
      return isMounted ? [{ ...request, pattern: toHostPath({ mounts }, named), mounts }] : [];
    });
}

/** nginx resolves includes from the folder of its main file. */
function nginxFolderOf({ path }: CollectedFile): string {
  return /^.*\/nginx(?:\/conf)?(?=\/)/.exec(path)?.[0] ?? posix.dirname(path);
}

function programsIn(line: string, standIn?: string): readonly FileRequest[] {
  return [...line.matchAll(PATH_PATTERN)].map(([, pattern = ''], index) => ({
    pattern,
    as: 'program',
    kind: 'script',
    ...(standIn !== undefined && index === 0 && { standIn }),
  }));
}

function textsIn(line: string, pattern: RegExp, kind: FileKind, standIn?: string): readonly FileRequest[] {
  return [...line.matchAll(pattern)].map(([, path = '']) => ({
    pattern: path,
    as: 'text',
    kind,
    ...(standIn !== undefined && { standIn }),
  }));
}

const REFERENCE_FINDERS: Readonly<
  Record<FileKind, (line: string, file: CollectedFile) => readonly FileRequest[]>
> = {
  keepalived: (line) => [
    ...textsIn(line, /^\s*(?:@\S+\s+)?include[rmwba]?\s+"?([^\s"]+)/g, 'keepalived'),
    ...textsIn(line, /^\s*file\s+"?(\/[^\s"]+)/g, 'list', ''),
    ...(/\b(?:script|misc_path)\s|^\s*\$\w+=/.test(line) ? programsIn(line) : []),
    ...(/\b(?:notify(?!_fifo)\w*|\w+_script|quorum_\w+)\s+["'/]/.test(line)
      ? programsIn(line, SCRIPT_STAND_IN)
      : []),
  ],
  haproxy: (line) => [
    ...textsIn(
      line,
      /(?:\s-f\s+|\bmap\w*\(|\berrorfile\s+(?:\d+\s+)?|\b(?:lf-)?file\s+(?<!-file\s+))(\/[^\s,)]+)/g,
      'list',
      '',
    ),
    ...textsIn(line, /^\s*lua-load\S*\s+(\S+)/g, 'lua'),
    ...(/^\s*(?:external-check\s+)?command\s/.test(line) ? programsIn(line) : []),
  ],
  nginx: (line) => textsIn(line, /(?:^|[{;])\s*include\s+["']?(?!\S*modules)([^\s;"']+)/g, 'nginx'),
  unit: (line) => [
    ...textsIn(line, /^EnvironmentFile=-?(\/\S+)/g, 'environment', ''),
    // The program itself comes from the lab, and its configuration from the command line of its process.
    ...(/^Exec/.test(line) ? programsIn(line).filter(({ pattern }) => !isOwnFileOfProgram(pattern)) : []),
  ],
  script: (line) => {
    const [, sourced] = /(?:^|[;&|]|then)\s*(?:\.|source)\s+(.*)/.exec(line) ?? [];
    // A path that begins with a variable or a command usually leads to the script's own folder.
    const siblings = [...line.matchAll(/(?:[)}"`.]|\$\w+)\/([\w-][\w.-]*)(?![\w./-])/g)].map(
      ([, name = '']) => name,
    );
    const named = [...programsIn(line).map(({ pattern }) => pattern), ...siblings];
    return named
      .filter((pattern) => !isOwnFileOfProgram(pattern))
      .map((pattern) => ({
        pattern,
        as: sourced?.split(/[;&|]/)[0]?.includes(pattern) ? 'sourced' : 'program',
        kind: 'script',
      }));
  },
  yaml: (line) => textsIn(line, /^[\s-]*path:\s*["']?([\w./-]+\.(?:ya?ml|json))/g, 'yaml'),
  environment: (line, file) => REFERENCE_FINDERS.script(line, file),
  lua: (line, file) => REFERENCE_FINDERS.script(line, file),
  list: () => [],
  pod: () => [],
};

function isOwnFileOfProgram(path: string): boolean {
  return /bin\/(?:keepalived|haproxy[\w-]*|nginx)$|\/(?:keepalived\.conf|haproxy\.cfg|nginx\.conf)$/.test(
    path,
  );
}
