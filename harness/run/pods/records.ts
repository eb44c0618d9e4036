// Records of clusters on which pods of holdfast stay until `holdfast down`.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stateDirectory } from '../../hosts/state-directory.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import { EnvironmentError } from '../../util/errors.ts';

export interface PodsRecord {
  readonly cluster: string;
  /** With the name of the context, and an absolute path. */
  readonly choice: KubeconfigChoice;
  /** The node on which holdfast runs. Its pod has the record of the cluster. */
  readonly fromNode?: string | undefined;
  /** Folders in which commands in that pod have written reports. They have the same path on this machine. */
  readonly reports: readonly string[];
}

const EXTENSION = '.json';

function folder(): string {
  return join(stateDirectory(), 'pods');
}

function pathOf(cluster: string): string {
  return join(folder(), `${cluster}${EXTENSION}`);
}

/** For the key of a cluster, and the host keys of its nodes. */
export function accessFolder(cluster: string, state = stateDirectory()): string {
  return join(state, 'access', cluster);
}

/** @param cluster default: all. @throws EnvironmentError if one of these is damaged */
export function podsRecords(cluster?: string): readonly PodsRecord[] {
  const files = existsSync(folder()) ? readdirSync(folder()).filter((name) => name.endsWith(EXTENSION)) : [];
  const names = files.map((file) => file.slice(0, -EXTENSION.length));
  return names.filter((name) => name === (cluster ?? name)).map(read);
}

function read(cluster: string): PodsRecord {
  try {
    return JSON.parse(readFileSync(pathOf(cluster), 'utf8')) as PodsRecord;
  } catch (cause) {
    throw new EnvironmentError(`${pathOf(cluster)} is damaged`, {
      cause,
      hint: 'delete the file and the namespace holdfast-access, and attach the cluster again',
    });
  }
}

export function writePodsRecord(record: PodsRecord): void {
  mkdirSync(folder(), { recursive: true, mode: 0o700 });
  const path = pathOf(record.cluster);
  writeFileSync(`${path}.new`, `${JSON.stringify(record, undefined, 2)}\n`, { mode: 0o600 });
  renameSync(`${path}.new`, path);
}

/** With the key. */
export function removePodsRecord(cluster: string): void {
  rmSync(accessFolder(cluster), { recursive: true, force: true });
  rmSync(pathOf(cluster), { force: true });
}
