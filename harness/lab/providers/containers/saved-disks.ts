// Saves the disks of a finished cluster as images, from which the hosts of later clusters boot.
import type Docker from 'dockerode';
import type { Testbed } from '../../../hosts/provider.ts';
import { hostsWithRole } from '../../../domain/description.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { containerName, imageLabels, IMAGE_NAME_LABEL } from './labels.ts';
import { SAVED_VAR_ARCHIVE } from './var-disk.ts';

const SAVED_HOST_REPOSITORY = 'holdfast/saved-host';
const SAVED_HOST_IMAGE_NAME = 'saved-host';
const SAVED_DISKS_KEY_LABEL = 'holdfast.saved';
/** Disks are kept for this many clusters. The disks of one cluster take a third of a gigabyte, or three gigabytes for v1.4.5. */
const MAX_SAVED_CLUSTERS = 6;
/** Saved disks expire after 30 days, long before the cluster's certificates, which are valid for a year. */
const MAX_SAVED_DISK_AGE_MS = 30 * 24 * 3_600_000;
const SCRIPT_TIMEOUT_MS = 30_000;

/**
 * This script packs /var into an archive, which becomes part of the saved image. An archive is needed because Docker's storage has whiteout
 * files, which an image layer cannot contain. Pods and their containers are left out, because kubelet creates them again. Exit code 1 of
 * tar only means that a file changed while it was read. Most of etcd's log is empty space, which --sparse leaves out.
 */
const PACK_VAR_SCRIPT = `tar -C /var --one-file-system --sparse --xattrs --xattrs-include='*' --exclude=./log --exclude=./lost+found \\
  --exclude=./lib/containerd --exclude=./lib/docker/containers --exclude=./lib/dockershim --exclude=./lib/kubelet/pods \\
  --exclude='./lib/kubelet/*_state' --exclude='./lib/kubelet/plugins*' -cf ${SAVED_VAR_ARCHIVE} . || [ $? = 1 ]`;

const ETCD_PAUSED_MARKER = '/run/holdfast-etcd-paused';
/**
 * The script also starts a timer that resumes etcd if holdfast dies. The timer does nothing once the marker file is gone, because a fault
 * may have paused etcd by then.
 */
const PAUSE_ETCD_SCRIPT = `touch ${ETCD_PAUSED_MARKER}
pkill -STOP -x etcd
setsid sh -c 'sleep ${SCRIPT_TIMEOUT_MS / 1000}; rm ${ETCD_PAUSED_MARKER} && pkill -CONT -x etcd' > /dev/null 2>&1 < /dev/null &`;
const RESUME_ETCD_SCRIPT = `rm -f ${ETCD_PAUSED_MARKER}; pkill -CONT -x etcd`;

/** Returns the image tag of each host's saved disk, or undefined if the disk of any host is missing or has expired. */
export async function findSavedDisks(
  docker: Docker,
  key: string,
  { hosts }: DescribedTopology,
): Promise<ReadonlyMap<string, string> | undefined> {
  const images = await docker.listImages({ filters: { label: [`${SAVED_DISKS_KEY_LABEL}=${key}`] } });
  const young = images.filter(
    ({ Created: createdS }) => Date.now() - createdS * 1000 < MAX_SAVED_DISK_AGE_MS,
  );
  const tags = young.flatMap(({ RepoTags }) => RepoTags ?? []);
  const wanted = hosts.map(({ name }) => [name, savedDiskTag(key, name)] as const);
  return wanted.every(([, tag]) => tags.includes(tag)) ? new Map(wanted) : undefined;
}

/**
 * Saves the disks of all hosts as images. All etcd members are paused until every /var has been copied, so that etcd acknowledges no write
 * that is missing from another member's copy. Each saved disk is then in the same state as after a power cut.
 */
export async function saveDisks(docker: Docker, lab: Testbed, key: string): Promise<void> {
  const { runId, topology } = lab.descriptor;
  const onMembers = (script: string): Promise<unknown> =>
    Promise.all(hostsWithRole(topology, 'etcd').map(({ name }) => runScriptOnHost(lab, name, script)));
  try {
    await onMembers(PAUSE_ETCD_SCRIPT);
    await Promise.all(topology.hosts.map(({ name }) => runScriptOnHost(lab, name, PACK_VAR_SCRIPT)));
  } finally {
    await onMembers(RESUME_ETCD_SCRIPT);
  }
  const labels = { ...imageLabels(SAVED_HOST_IMAGE_NAME), [SAVED_DISKS_KEY_LABEL]: key };
  await Promise.all(
    topology.hosts.map(({ name }) =>
      docker.getContainer(containerName(runId, name)).commit({
        repo: SAVED_HOST_REPOSITORY,
        tag: savedDiskTag(key, name).split(':')[1],
        pause: false,
        changes: Object.entries(labels).map(([label, value]) => `LABEL ${label}=${value}`),
      }),
    ),
  );
  await removeOldestSavedDisks(docker);
}

async function removeOldestSavedDisks(docker: Docker): Promise<void> {
  const images = await docker.listImages({
    filters: { label: [`${IMAGE_NAME_LABEL}=${SAVED_HOST_IMAGE_NAME}`] },
  });
  const newestFirst = images.toSorted((one, other) => other.Created - one.Created);
  const keys = [...new Set(newestFirst.map(({ Labels }) => Labels[SAVED_DISKS_KEY_LABEL]))];
  const old = keys.slice(MAX_SAVED_CLUSTERS);
  for (const { Id } of newestFirst.filter((image) => old.includes(image.Labels[SAVED_DISKS_KEY_LABEL]))) {
    // The removal may fail because a cluster still uses the image.
    await docker
      .getImage(Id)
      .remove()
      .catch(() => undefined);
  }
}

async function runScriptOnHost(lab: Testbed, host: string, script: string): Promise<void> {
  await lab.host(host).run(['sh', '-c', script], { timeoutMs: SCRIPT_TIMEOUT_MS });
}

/** Returns the image tag of a host's saved disk. Characters that tags do not allow are replaced. */
function savedDiskTag(key: string, host: string): string {
  return `${SAVED_HOST_REPOSITORY}:${key}-${host.replaceAll(/[^\w.-]/g, '-')}`;
}
