// Records who has created or attached a cluster, so that holdfast removes only what is its own to remove.
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { projectOf } from '../../config/project.ts';
import { isProcessAlive, type ProcessIdentity, readProcessIdentity } from '../../hosts/processes.ts';
import type { Provider } from '../../hosts/provider.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';
import { labGroup } from '../../lab/providers/containers/labels.ts';
import { replaceFile } from '../../util/files.ts';
import { closeLabAccess } from '../labs/access/kubeconfig.ts';
import { isTestbedBusy } from './leases.ts';

export interface Owner {
  /** The ID of the run, or the name of a cluster that only has pods of holdfast. */
  readonly id: string;
  readonly provider: string;
  readonly group: string;
  /** The project in which the command ran, and that of its topology. */
  readonly projects: readonly string[];
  /** Set while the lab is to end with this process. */
  readonly endsWith?: ProcessIdentity | undefined;
}

const ownerPath = (id = ''): string => join(stateDirectory(), 'owners', id);
const writeOwner = (owner: Owner): void => replaceFile(ownerPath(owner.id), JSON.stringify(owner));

/** Call this before anything is created. The lab ends with this process, until `markAsKept` is called. */
export async function recordOwner(id: string, provider: string, topologyFile = ''): Promise<void> {
  const projects = [projectOf(), ...(existsSync(topologyFile) ? [projectOf(dirname(topologyFile))] : [])];
  writeOwner({ id, provider, group: labGroup(), projects, endsWith: await readProcessIdentity(process.pid) });
}

export function recordAttached(id: string, provider: string): void {
  writeOwner({ id, provider, group: labGroup(), projects: [projectOf()] });
}

export function markAsKept(id: string): void {
  const owner = readOwners().find((one) => one.id === id);
  if (owner) writeOwner({ ...owner, endsWith: undefined });
}

export function forgetOwner(id: string): void {
  rmSync(ownerPath(id), { force: true });
}

/** Another process may be writing or removing a record. */
export function readOwners(): readonly Owner[] {
  return (existsSync(ownerPath()) ? readdirSync(ownerPath()) : []).flatMap((name) => {
    try {
      const owner = JSON.parse(readFileSync(ownerPath(name), 'utf8')) as Owner;
      return owner.id === name && ['', owner.group].includes(labGroup()) ? owner : [];
    } catch {
      return [];
    }
  });
}

export async function hasDied({ endsWith }: Owner): Promise<boolean> {
  return endsWith !== undefined && !(await isProcessAlive(endsWith));
}

/** Whether the lab was to end with a process that has died, and no other process has taken it since. */
export async function isAbandoned(owner: Owner): Promise<boolean> {
  return (await hasDied(owner)) && !(await isTestbedBusy(owner.id));
}

/** @returns descriptions of what was removed */
export async function removeTestbed(
  provider: Provider,
  runId: string,
  note?: (text: string) => void,
): Promise<readonly string[]> {
  await closeLabAccess(runId);
  const removed = await provider.destroy(runId, note);
  forgetOwner(runId);
  return removed;
}
