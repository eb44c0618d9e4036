// Names and labels of a lab's containers and networks, by which other processes find them.
import { createHash } from 'node:crypto';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { upgradeStoredTestbed } from '../../../record/upgrade.ts';

export const LAB_LABEL = 'holdfast=lab';
export const RUN_LABEL = 'holdfast.run';
/** On the container of a host: the image from which a blank host is made. */
export const BLANK_IMAGE_LABEL = 'holdfast.blank';
const DESCRIPTOR_LABEL = 'holdfast.lab';

/** The key of the label that all of holdfast's images have, including temporary images and their containers. */
export const HOLDFAST_LABEL_KEY = 'holdfast';
export const IMAGE_LABEL_VALUE = 'image';
export const IMAGE_NAME_LABEL = 'holdfast.image';

export type DockerLabels = Readonly<Record<string, string>>;

export function imageLabels(name: string): DockerLabels {
  return { [HOLDFAST_LABEL_KEY]: IMAGE_LABEL_VALUE, [IMAGE_NAME_LABEL]: name };
}

export function runLabels(runId: string): DockerLabels {
  return { holdfast: 'lab', [RUN_LABEL]: runId };
}

export function networkLabels(descriptor: TestbedDescriptor): DockerLabels {
  return { ...runLabels(descriptor.runId), [DESCRIPTOR_LABEL]: JSON.stringify(descriptor) };
}

export function descriptorFromLabels(labels: DockerLabels | undefined): TestbedDescriptor | undefined {
  const json = labels?.[DESCRIPTOR_LABEL];
  return json === undefined ? undefined : upgradeStoredTestbed(JSON.parse(json) as TestbedDescriptor);
}

export function networkName(runId: string): string {
  return `holdfast-${runId}`;
}

export function containerName(runId: string, hostName: string): string {
  return `holdfast-${runId}-${hostName}`;
}

/** The name uses a hash of the run id, because interface names are limited to 15 characters. */
export function bridgeName(runId: string): string {
  return `hf-${createHash('sha256').update(runId).digest('hex').slice(0, 12)}`;
}

export function labelFilter(runId?: string): { readonly label: string[] } {
  return { label: runId === undefined ? [LAB_LABEL] : [LAB_LABEL, `${RUN_LABEL}=${runId}`] };
}
