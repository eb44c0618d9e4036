// Arranges the files of a copy in a folder, and writes that folder completely or not at all.
import { chmodSync, lstatSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { Document, isSeq } from 'yaml';
import { isFolder } from '../../config/folders.ts';
import type { YamlMapping } from '../../config/kube-vip/mappings.ts';
import type { HostRole } from '../../domain/description.ts';
import { asError, UsageError } from '../../util/errors.ts';
import type { TextFile } from './host-reader.ts';
import type { CopiedHost } from './layout.ts';

export const TOPOLOGY_FILE = 'lab.yaml';
export const KUBEADM_FILE = 'kubeadm.yaml';
const FILES_FOLDER = 'files';

const ROLE_BY_GROUP: Readonly<Record<string, HostRole | undefined>> = {
  all: undefined,
  masters: 'master',
  balancers: 'balancer',
  etcd: 'etcd',
  nodes: 'node',
};

interface FolderContent {
  /** The name of the original cluster. */
  readonly from: string;
  readonly keys: YamlMapping;
  readonly hosts: readonly CopiedHost[];
  readonly filesByHost: ReadonlyMap<string, readonly TextFile[]>;
  readonly kubeadm: string;
  readonly notes: readonly string[];
}

/** Returns all files of the copy, with paths relative to its folder. The topology comes last. */
export function filesOfFolder({
  from,
  keys,
  hosts,
  filesByHost,
  kubeadm,
  notes,
}: FolderContent): readonly TextFile[] {
  const groups = [...groupFiles(hosts, filesByHost)].filter(([, files]) => files.length > 0);
  const document = new Document({
    ...keys,
    hosts: hosts.map(({ name, address, roles, zone }) => ({ name, address, roles: [...roles], zone })),
    ...(groups.length > 0 && {
      files: Object.fromEntries(groups.map(([who]) => [who, `${FILES_FOLDER}/${who}`])),
    }),
    kubeadm: [KUBEADM_FILE],
  });
  const list = document.get('hosts');
  for (const host of isSeq(list) ? list.items : []) Object.assign(host as object, { flow: true });
  const comment = [
    `A copy of the cluster ${from}, written by holdfast init --cluster (docs/your-files.md).`,
    '',
    ...notes,
  ];
  const header = comment.map((line) => `# ${line}`.trimEnd()).join('\n');
  return [
    ...groups.flatMap(([who, files]) =>
      // Normalizing the absolute path first keeps the file inside its folder.
      files.map(({ path, mode, text }) => ({
        path: posix.join(FILES_FOLDER, who, posix.resolve('/', path)),
        mode,
        text,
      })),
    ),
    { path: KUBEADM_FILE, mode: 0o644, text: kubeadm },
    { path: TOPOLOGY_FILE, mode: 0o644, text: `${header}\n\n${document.toString({ lineWidth: 0 })}` },
  ];
}

/** A file that is equal on all hosts of a role goes to the folder of that role. */
function groupFiles(
  hosts: readonly CopiedHost[],
  filesByHost: ReadonlyMap<string, readonly TextFile[]>,
): ReadonlyMap<string, readonly TextFile[]> {
  const remaining = new Map(hosts.map(({ name }) => [name, filesByHost.get(name) ?? []]));
  const groups = new Map<string, readonly TextFile[]>();
  for (const [who, role] of Object.entries(ROLE_BY_GROUP)) {
    const names = hosts.filter(({ roles }) => !role || roles.includes(role)).map(({ name }) => name);
    const isOn = (name: string, file: TextFile): boolean =>
      (remaining.get(name) ?? []).some(
        ({ path, mode, text }) => path === file.path && mode === file.mode && text === file.text,
      );
    const common = (remaining.get(names[0] ?? '') ?? []).filter(
      (file) => names.length > 1 && names.every((name) => isOn(name, file)),
    );
    if (common.length > 0) groups.set(who, common);
    for (const name of names)
      remaining.set(
        name,
        (remaining.get(name) ?? []).filter(({ path }) => !common.some((one) => one.path === path)),
      );
  }
  return new Map([...groups, ...remaining]);
}

/** @throws UsageError if writing a copy to the folder would replace or mix with something */
export function requireRoomForCopy(folder: string): void {
  const exists = (path: string): boolean => {
    try {
      return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
    } catch (thrown) {
      throw cannotWriteError(folder, thrown);
    }
  };
  const paths = [TOPOLOGY_FILE, KUBEADM_FILE, FILES_FOLDER].map((name) => join(folder, name));
  const existing = (isFolder(folder) ? paths : [folder]).find(exists);
  if (existing !== undefined) throw new UsageError(`${existing} already exists`, { hint: OTHER_FOLDER_HINT });
}

const OTHER_FOLDER_HINT = 'choose another folder: holdfast init --cluster <name> <folder>';

function cannotWriteError(folder: string, cause: unknown): UsageError {
  return new UsageError(`cannot write to ${folder}: ${asError(cause).message}`, {
    cause,
    hint: OTHER_FOLDER_HINT,
  });
}

/** @throws UsageError if a file exists or cannot be written. Everything that this call created is removed then. */
export function writeCopy(folder: string, files: readonly TextFile[]): void {
  requireRoomForCopy(folder);
  const created: string[] = [];
  try {
    for (const { path, mode, text } of files) {
      const target = join(folder, path);
      const firstNewFolder = mkdirSync(dirname(target), { recursive: true });
      if (firstNewFolder !== undefined) created.push(firstNewFolder);
      writeFileSync(target, '', { flag: 'wx' });
      created.push(target);
      writeFileSync(target, text);
      // The owner must be able to read the file, and the umask must not change its mode.
      chmodSync(target, mode | 0o400);
    }
  } catch (thrown) {
    for (const path of created) rmSync(path, { recursive: true, force: true });
    throw cannotWriteError(folder, thrown);
  }
}
