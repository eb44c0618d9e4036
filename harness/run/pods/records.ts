// Local records of the clusters on which holdfast's pods keep running until `holdfast down`.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stateDirectory } from '../../hosts/state-directory.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import { EnvironmentError } from '../../util/errors.ts';

export interface PodsRecord {
  readonly cluster: string;
  /** The kubeconfig's absolute path and the context's name, so that the record works from any directory. */
  readonly choice: KubeconfigChoice;
  /** The node on which holdfast runs. In that case, the cluster is registered in the pod and not on this machine. */
  readonly fromNode?: string | undefined;
  /** The folders to which commands in holdfast's pod have written reports. The folders have the same paths on this machine. */
  readonly reports: readonly string[];
}

const RECORD_FILE_EXTENSION = '.json';

function podsRecordFolder(): string {
  return join(stateDirectory(), 'pods');
}

function podsRecordPath(cluster: string): string {
  return join(podsRecordFolder(), `${cluster}${RECORD_FILE_EXTENSION}`);
}

/** Returns the folder that contains holdfast's SSH key for a cluster, and the host keys of the cluster's nodes. */
export function podAccessKeyFolder(cluster: string, state = stateDirectory()): string {
  return join(state, 'access', cluster);
}

/**
 * @param cluster the cluster to read; by default, all clusters are read
 * @throws EnvironmentError if a record is damaged
 */
export function readPodsRecords(cluster?: string): readonly PodsRecord[] {
  const files = existsSync(podsRecordFolder())
    ? readdirSync(podsRecordFolder()).filter((name) => name.endsWith(RECORD_FILE_EXTENSION))
    : [];
  const names = files.map((file) => file.slice(0, -RECORD_FILE_EXTENSION.length));
  return names.filter((name) => name === (cluster ?? name)).map(readPodsRecord);
}

function readPodsRecord(cluster: string): PodsRecord {
  try {
    return JSON.parse(readFileSync(podsRecordPath(cluster), 'utf8')) as PodsRecord;
  } catch (cause) {
    throw new EnvironmentError(`${podsRecordPath(cluster)} is damaged`, {
      cause,
      hint: 'delete the file and the namespace holdfast-access, and attach the cluster again',
    });
  }
}

export function writePodsRecord(record: PodsRecord): void {
  mkdirSync(podsRecordFolder(), { recursive: true, mode: 0o700 });
  const path = podsRecordPath(record.cluster);
  writeFileSync(`${path}.new`, `${JSON.stringify(record, undefined, 2)}\n`, { mode: 0o600 });
  renameSync(`${path}.new`, path);
}

/** Also deletes holdfast's SSH key for the cluster. */
export function removePodsRecord(cluster: string): void {
  rmSync(podAccessKeyFolder(cluster), { recursive: true, force: true });
  rmSync(podsRecordPath(cluster), { force: true });
}
