// The folder on this machine that belongs to a lab with `provision`. It holds the record of its downloads, what the commands left on the
// hosts, and the topology that follows from that, because Docker cannot change the label in which a lab has its descriptor.
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';
import { upgradeStoredTestbed } from '../../record/upgrade.ts';

export const labFolder = (runId = ''): string => join(stateDirectory(), 'provisioned', runId);
const descriptorPath = (runId: string): string => join(labFolder(runId), 'lab.json');

/** Only this user may read the folder, because the files of hosts can contain secrets. */
export async function makeLabFolder(runId: string): Promise<string> {
  await mkdir(labFolder(runId), { recursive: true, mode: 0o700 });
  return labFolder(runId);
}

export async function storeDescriptor(descriptor: TestbedDescriptor): Promise<void> {
  const path = descriptorPath(descriptor.runId);
  await makeLabFolder(descriptor.runId);
  await writeFile(`${path}.new`, JSON.stringify(descriptor));
  await rename(`${path}.new`, path);
}

/** Returns the given descriptor if the lab has no newer one, for example because its commands have not ended. */
export async function latestDescriptor(descriptor: TestbedDescriptor): Promise<TestbedDescriptor> {
  if (!descriptor.topology.provision) return descriptor;
  const text = await readFile(descriptorPath(descriptor.runId), 'utf8').catch(() => undefined);
  return text === undefined ? descriptor : upgradeStoredTestbed(JSON.parse(text) as TestbedDescriptor);
}

/** Without a run, the folders of all labs are removed. */
export function removeLabFolder(runId?: string): Promise<void> {
  return rm(labFolder(runId), { recursive: true, force: true });
}
