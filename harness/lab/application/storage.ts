// Installs the lab's default StorageClass, whose volumes are folders on the disks of the hosts.
import { readFile } from 'node:fs/promises';
import type { ManifestObjectReference } from '../../config/manifests.ts';
import { bundleProgram } from '../../util/processes/bundle.ts';
import { kubectl, type LabStepContext } from '../build/context.ts';

const STORAGE_FOLDER = new URL('../../../fixtures/storage/', import.meta.url);

/** A class "standard" in the user's manifests takes the place of the lab's. */
export function hasOwnStandardClass(objects: readonly ManifestObjectReference[]): boolean {
  return objects.some(({ kind, metadata }) => kind === 'StorageClass' && metadata.name === 'standard');
}

export async function installStorage(place: LabStepContext, hasOwnClass: boolean): Promise<void> {
  const program = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'holdfast-volumes', namespace: 'holdfast' },
    data: { 'provisioner.mjs': await bundleProgram(new URL('provisioner.ts', STORAGE_FOLDER)) },
  };
  const manifests = await readFile(new URL('storage.yaml', STORAGE_FOLDER), 'utf8');
  const stdin = `${manifests}---\n${JSON.stringify(program)}`;
  await kubectl(place, ['apply', '--filename', '-'], { stdin });
  await kubectl(place, [
    'rollout',
    'status',
    '--timeout=100s',
    '--namespace=holdfast',
    'daemonset/holdfast-volumes',
  ]);
  if (hasOwnClass) await kubectl(place, ['delete', 'storageclass/standard']);
}
