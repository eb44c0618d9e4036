// The manifests, images and commands of the user's application. They are read and validated before the lab is created.
import { resolve } from 'node:path';
import type Docker from 'dockerode';
import { type ApplicationManifest, readManifests } from '../../config/manifests.ts';
import type { Description } from '../../domain/description.ts';
import { type InstallCommand, readInstallCommands } from './commands.ts';
import { findImageSources, type ImageSource } from './images.ts';

export interface Application {
  readonly manifests: readonly ApplicationManifest[];
  readonly images: readonly ImageSource[];
  readonly commands: readonly InstallCommand[];
}

/**
 * @param part the pod network is installed with the cluster, and the rest of the application afterwards
 * @throws UsageError if a manifest is invalid or an image is missing
 */
export async function readApplication(
  { application: plan = {}, userFiles, hosts }: Description,
  openEngine: () => Promise<Docker>,
  part: 'pod network' | 'rest' = 'rest',
): Promise<Application> {
  const network = (userFiles?.podNetwork ?? []).map(({ source }) => resolve(userFiles?.folder ?? '', source));
  const manifests = readManifests(plan.manifests ?? []).filter(
    ({ file }) => network.includes(file) === (part === 'pod network'),
  );
  const listed = (plan.images ?? []).map((name, index) => ({ name, at: `application.images[${index}]` }));
  const used = manifests.flatMap(({ images }) => images);
  const commands = part === 'rest' ? readInstallCommands(plan) : [];
  return { manifests, commands, images: await findImageSources([...listed, ...used], openEngine, hosts) };
}
