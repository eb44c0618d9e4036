// Saves the disks of a finished cluster as images, from which the hosts of later clusters boot.
import type Docker from 'dockerode';
import type { Testbed } from '../../../hosts/provider.ts';
import { hostsWithRole } from '../../../domain/description.ts';
import type { Plan } from '../../../domain/topology/topology.ts';
import { containerName, imageLabels, NAME_LABEL } from './labels.ts';
import { SAVED_VAR } from './var-disk.ts';

const REPOSITORY = 'holdfast/saved-host';
const NAME = 'saved-host';
const KEY_LABEL = 'holdfast.saved';
/** Disks are kept for this many clusters. The disks of one cluster take a third of a gigabyte, or three gigabytes for v1.4.5. */
const MOST = 6;
/** Saved disks expire after 30 days, long before the cluster's certificates, which are valid for a year. */
const LONGEST_MS = 30 * 24 * 3_600_000;
const TIMEOUT_MS = 30_000;

/**
 * This script packs /var into an archive, which becomes part of the saved image. An archive is needed because Docker's storage has whiteout
 * files, which an image layer cannot contain. Pods and their containers are left out, because kubelet creates them again. Exit code 1 of
 * tar only means that a file changed while it was read.
 */
const PACK_VAR = `tar -C /var --one-file-system --xattrs --xattrs-include='*' --exclude=./log --exclude=./lost+found \\
  --exclude=./lib/containerd --exclude=./lib/docker/containers --exclude=./lib/dockershim --exclude=./lib/kubelet/pods \\
  --exclude='./lib/kubelet/*_state' --exclude='./lib/kubelet/plugins*' -cf ${SAVED_VAR} . || [ $? = 1 ]`;

const PAUSED = '/run/holdfast-etcd-paused';
/**
 * The script also starts a timer that resumes etcd if holdfast dies. The timer does nothing once the marker file is gone, because a fault
 * may have paused etcd by then.
 */
const PAUSE_ETCD = `touch ${PAUSED}
pkill -STOP -x etcd
setsid sh -c 'sleep ${TIMEOUT_MS / 1000}; rm ${PAUSED} && pkill -CONT -x etcd' > /dev/null 2>&1 < /dev/null &`;
const RESUME_ETCD = `rm -f ${PAUSED}; pkill -CONT -x etcd`;

/** Returns the image tag of each host's saved disk, or undefined if the disk of any host is missing or has expired. */
export async function findSavedDisks(
  docker: Docker,
  key: string,
  { hosts }: Plan,
): Promise<ReadonlyMap<string, string> | undefined> {
  const images = await docker.listImages({ filters: { label: [`${KEY_LABEL}=${key}`] } });
  const young = images.filter(({ Created: createdS }) => Date.now() - createdS * 1000 < LONGEST_MS);
  const tags = young.flatMap(({ RepoTags }) => RepoTags ?? []);
  const wanted = hosts.map(({ name }) => [name, tagOf(key, name)] as const);
  return wanted.every(([, tag]) => tags.includes(tag)) ? new Map(wanted) : undefined;
}

/**
 * Saves the disks of all hosts as images. All etcd members are paused until every /var has been copied, so that etcd acknowledges no write
 * that is missing from another member's copy. Each saved disk is then in the same state as after a power cut.
 */
export async function saveDisks(docker: Docker, lab: Testbed, key: string): Promise<void> {
  const { runId, topology } = lab.descriptor;
  const onMembers = (script: string): Promise<unknown> =>
    Promise.all(hostsWithRole(topology, 'etcd').map(({ name }) => shell(lab, name, script)));
  try {
    await onMembers(PAUSE_ETCD);
    await Promise.all(topology.hosts.map(({ name }) => shell(lab, name, PACK_VAR)));
  } finally {
    await onMembers(RESUME_ETCD);
  }
  for (const { name } of topology.hosts) {
    const labels = { ...imageLabels(NAME), [KEY_LABEL]: key };
    await docker.getContainer(containerName(runId, name)).commit({
      repo: REPOSITORY,
      tag: tagOf(key, name).split(':')[1],
      pause: false,
      changes: Object.entries(labels).map(([label, value]) => `LABEL ${label}=${value}`),
    });
  }
  await removeOldest(docker);
}

async function removeOldest(docker: Docker): Promise<void> {
  const images = await docker.listImages({ filters: { label: [`${NAME_LABEL}=${NAME}`] } });
  const newestFirst = images.toSorted((one, other) => other.Created - one.Created);
  const keys = [...new Set(newestFirst.map(({ Labels }) => Labels[KEY_LABEL]))];
  const old = keys.slice(MOST);
  for (const { Id } of newestFirst.filter((image) => old.includes(image.Labels[KEY_LABEL]))) {
    // The removal may fail because a cluster still uses the image.
    await docker
      .getImage(Id)
      .remove()
      .catch(() => undefined);
  }
}

async function shell(lab: Testbed, host: string, script: string): Promise<void> {
  await lab.host(host).run(['sh', '-c', script], { timeoutMs: TIMEOUT_MS });
}

/** Returns the image tag of a host's saved disk. Characters that tags do not allow are replaced. */
function tagOf(key: string, host: string): string {
  return `${REPOSITORY}:${key}-${host.replaceAll(/[^\w.-]/g, '-')}`;
}
