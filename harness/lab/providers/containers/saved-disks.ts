// Saves the disks of a finished cluster as images, from which the hosts of later clusters boot.
import { randomBytes } from 'node:crypto';
import type Docker from 'dockerode';
import { allHostsOf, type Testbed } from '../../../hosts/provider.ts';
import { type Description, hostsOfLab } from '../../../domain/description.ts';
import { HoldfastError } from '../../../util/errors.ts';
import { containerName, imageLabels, IMAGE_NAME_LABEL } from './labels.ts';
import {
  LIST_ETCD_DATA_SCRIPT,
  PACK_ETCD_SCRIPT,
  PACK_SHARED_FOLDER_SCRIPT,
  packVarScript,
  REMOVE_ARCHIVES_SCRIPT,
} from './saved-archives.ts';

const SAVED_HOST_REPOSITORY = 'holdfast/saved-host';
const SAVED_HOST_IMAGE_NAME = 'saved-host';
/** The random name of the cluster whose disk this is. Two clusters with the same inputs still have different certificates. */
const CLUSTER_LABEL = 'holdfast.saved';
/** The digest of the cluster's inputs. It can depend on secrets, so it stays inside the image that has them anyway. */
const INPUTS_LABEL = 'holdfast.saved.inputs';
const MAX_SAVED_CLUSTERS = 6;
const MAX_SAVED_GIB = 16;
const MAX_SAVED_DISK_AGE_MS = 7 * 24 * 3_600_000;
/** Not every download of an installer can be checked without running it, so no nightly job gets the disks of the night before. */
const MAX_INSTALLED_DISK_AGE_MS = 20 * 3_600_000;
const PACK_TIMEOUT_MS = 600_000;
const PAUSE_TIMEOUT_MS = 30_000;

const ETCD_PAUSED_MARKER = '/run/holdfast-etcd-paused';
/** k3s has etcd in its own process. */
const ETCD_PROCESSES = "'etcd|k3s-server'";
/**
 * The script also starts a timer that resumes etcd if holdfast dies. The timer does nothing once the marker file is gone, because a fault
 * may have paused etcd by then.
 */
const PAUSE_ETCD_SCRIPT = `touch ${ETCD_PAUSED_MARKER}
pkill -STOP -x ${ETCD_PROCESSES}
setsid sh -c "sleep ${PAUSE_TIMEOUT_MS / 1000}; rm ${ETCD_PAUSED_MARKER} && pkill -CONT -x ${ETCD_PROCESSES}" > /dev/null 2>&1 < /dev/null &`;
const RESUME_ETCD_SCRIPT = `rm -f ${ETCD_PAUSED_MARKER}; pkill -CONT -x ${ETCD_PROCESSES} || true`;

interface SavedCluster {
  readonly name: string;
  readonly inputs: string | undefined;
  readonly ageMs: number;
  readonly images: readonly Docker.ImageInfo[];
}

/** The newest comes first. */
async function listSavedClusters(docker: Docker): Promise<readonly SavedCluster[]> {
  const all = await docker.listImages({
    filters: { label: [`${IMAGE_NAME_LABEL}=${SAVED_HOST_IMAGE_NAME}`] },
  });
  const newestFirst = all.toSorted((one, other) => other.Created - one.Created);
  return [...Map.groupBy(newestFirst, ({ Labels }) => Labels[CLUSTER_LABEL] ?? '')].map(([name, images]) => ({
    name,
    inputs: images[0]?.Labels[INPUTS_LABEL],
    ageMs: Date.now() - Math.min(...images.map(({ Created }) => Created)) * 1000,
    images,
  }));
}

/** Returns the image of each host, in the order of the topology, or undefined if the disk of any host is missing or has expired. */
export async function findSavedDisks(
  docker: Docker,
  inputs: string,
  topology: Description,
): Promise<readonly string[] | undefined> {
  const hosts = hostsOfLab(topology);
  const maxAgeMs = topology.provision ? MAX_INSTALLED_DISK_AGE_MS : MAX_SAVED_DISK_AGE_MS;
  const found = (await listSavedClusters(docker)).find(
    (one) =>
      one.inputs === inputs &&
      one.ageMs <= maxAgeMs &&
      tagsOf(one.name, hosts).every((tag) => one.images.some(({ RepoTags }) => RepoTags?.includes(tag))),
  );
  return found && tagsOf(found.name, hosts);
}

/**
 * Saves the disks of all hosts as images, in the state that a power cut would leave.
 * @returns the image of each host
 */
export async function saveDisks(
  docker: Docker,
  lab: Testbed,
  inputs: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { runId, topology } = lab.descriptor;
  const name = randomBytes(6).toString('hex');
  const tags = tagsOf(name, hostsOfLab(topology));
  const labels = { ...imageLabels(SAVED_HOST_IMAGE_NAME), [CLUSTER_LABEL]: name, [INPUTS_LABEL]: inputs };
  try {
    await packArchives(lab, signal);
    const changes = Object.entries(labels).map(([label, value]) => `LABEL ${label}=${value}`);
    const images = await Promise.all(
      hostsOfLab(topology).map(
        (host) =>
          docker
            .getContainer(containerName(runId, host.name))
            .commit({ pause: false, changes, abortSignal: signal }) as Promise<{ readonly Id: string }>,
      ),
    );
    // The engine completes an aborted commit without the archives, so only the tags make the disks usable.
    for (const [index, { Id }] of images.entries())
      await docker.getImage(Id).tag({ repo: SAVED_HOST_REPOSITORY, tag: tags[index]?.split(':')[1] ?? '' });
  } finally {
    await Promise.all(allHostsOf(lab).map((host) => host.run(['sh', '-c', REMOVE_ARCHIVES_SCRIPT])));
  }
  await removeSurplusDisks(docker);
  if (await findSavedDisks(docker, inputs, topology)) return tags;
  throw new HoldfastError(`the disks of this lab take more than ${MAX_SAVED_GIB} GiB`);
}

/**
 * All etcd members are paused until each has been copied, so that etcd acknowledges no write that is missing from another member's copy.
 * Everything else is copied before, because a long pause would end the leaders of the running cluster.
 */
async function packArchives(lab: Testbed, signal: AbortSignal): Promise<void> {
  const hosts = allHostsOf(lab);
  const hasInstaller = lab.descriptor.topology.provision !== undefined;
  await Promise.all(
    hosts.map((host, index) => {
      const shared = hasInstaller && index === 0 ? [PACK_SHARED_FOLDER_SCRIPT] : [];
      const script = [LIST_ETCD_DATA_SCRIPT, packVarScript(hasInstaller), ...shared].join('\n');
      return host.run(['sh', '-ec', script], { timeoutMs: PACK_TIMEOUT_MS, signal });
    }),
  );
  const onAll = (script: string): Promise<unknown> =>
    Promise.all(hosts.map((host) => host.run(['sh', '-c', script], { timeoutMs: PAUSE_TIMEOUT_MS })));
  try {
    await onAll(PAUSE_ETCD_SCRIPT);
    await onAll(PACK_ETCD_SCRIPT);
  } finally {
    await onAll(RESUME_ETCD_SCRIPT);
  }
}

/** Keeps the newest cluster for each input, as many as fit within the bounds. */
async function removeSurplusDisks(docker: Docker): Promise<void> {
  const kept = new Set<string | undefined>();
  let freeBytes = MAX_SAVED_GIB * 2 ** 30;
  for (const { inputs, ageMs, images } of await listSavedClusters(docker)) {
    const isWanted = ageMs <= MAX_SAVED_DISK_AGE_MS && !kept.has(inputs) && kept.size < MAX_SAVED_CLUSTERS;
    const bytes = isWanted ? await ownBytesOf(docker, images) : Infinity;
    if (bytes <= freeBytes) {
      kept.add(inputs);
      freeBytes -= bytes;
      continue;
    }
    // The removal fails while a lab uses the image, and the next one tries again.
    await Promise.allSettled(images.map(({ Id }) => docker.getImage(Id).remove()));
  }
}

/** Only the top layer is the disk's own. The others belong to the image of a blank host. */
async function ownBytesOf(docker: Docker, images: readonly Docker.ImageInfo[]): Promise<number> {
  const histories = await Promise.all(
    images.map(({ Id }) => docker.getImage(Id).history() as Promise<readonly { readonly Size: number }[]>),
  );
  return histories.reduce((sum, [top]) => sum + (top?.Size ?? 0), 0);
}

/** Characters that tags do not allow are replaced. */
function tagsOf(cluster: string, hosts: Description['hosts']): readonly string[] {
  return hosts.map(({ name }) => `${SAVED_HOST_REPOSITORY}:${cluster}-${name.replaceAll(/[^\w.-]/g, '-')}`);
}
