// Names and labels of a lab's containers and networks, by which other processes find them.
import { createHash } from 'node:crypto';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { upgradeStoredTestbed } from '../../../record/upgrade.ts';

const LAB_LABEL = 'holdfast=lab';
export const RUN_LABEL = 'holdfast.run';
/** On the container of a host: the image from which a blank host is made. */
export const BLANK_IMAGE_LABEL = 'holdfast.blank';
const DESCRIPTOR_LABEL = 'holdfast.lab';
const GROUP_LABEL = 'holdfast.group';

/** The key of the label that all of holdfast's images have, including temporary images and their containers. */
export const HOLDFAST_LABEL_KEY = 'holdfast';
export const IMAGE_LABEL_VALUE = 'image';
export const IMAGE_NAME_LABEL = 'holdfast.image';

export type DockerLabels = Readonly<Record<string, string>>;

export function imageLabels(name: string): DockerLabels {
  return { [HOLDFAST_LABEL_KEY]: IMAGE_LABEL_VALUE, [IMAGE_NAME_LABEL]: name };
}

/**
 * A process with HOLDFAST_LAB_GROUP finds only the labs of that group, and a process without it finds all labs. holdfast's own tests set
 * the variable, so that they cannot reuse or remove a developer's labs.
 */
export function labGroup(): string {
  return process.env.HOLDFAST_LAB_GROUP ?? '';
}

export function runLabels(runId: string): DockerLabels {
  // The group is set even if it is empty, because a host would otherwise inherit the group of the lab that saved its disk.
  return { holdfast: 'lab', [RUN_LABEL]: runId, [GROUP_LABEL]: labGroup() };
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

/** Matches the labs of every group, for the settings of the machine that all labs share. */
export const ALL_LABS_FILTER = { label: [LAB_LABEL] };

/** Matches one lab, or all labs that this process may use. */
export function labelFilter(runId?: string): { readonly label: string[] } {
  const group = labGroup() === '' ? [] : [`${GROUP_LABEL}=${labGroup()}`];
  return { label: [LAB_LABEL, ...group, ...(runId === undefined ? [] : [`${RUN_LABEL}=${runId}`])] };
}
