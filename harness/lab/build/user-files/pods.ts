// Provides what the user's pods need while the cluster is built: the images of static pods, and the pod network.
import type Docker from 'dockerode';
import { userStaticPods } from '../../../config/lab-files/host-files.ts';
import { kubernetesNodeHosts } from '../../../domain/description.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { isImageArchive } from '../../../domain/workloads/application.ts';
import { readApplication } from '../../application/application.ts';
import { applyManifests } from '../../application/apply.ts';
import { copyImage, findMissingImages } from '../../application/copy-images.ts';
import { findImageSources, fullImageName, type RequestedImage } from '../../application/images.ts';
import { etcdImageOf } from '../../images/index.ts';
import type { KubernetesProfile } from '../../images/profiles/profile.ts';
import { type ClusterCreationContext, runOnEachHost, type UserPods } from '../context.ts';

const KUBERNETES_IMAGE_PATTERN =
  /(?:^|\/)(kube-apiserver|kube-controller-manager|kube-scheduler|etcd)(?:[:@].*)?$/;

/** Returns the lab's own image for an image of Kubernetes or etcd in one of the user's manifests, or undefined for any other image. */
export function labImageFor(image: string, profile: KubernetesProfile): string | undefined {
  const [, program] = KUBERNETES_IMAGE_PATTERN.exec(image) ?? [];
  if (program === undefined) return undefined;
  return program === 'etcd'
    ? etcdImageOf(profile)
    : `${profile.images.repository}/${program}:${profile.kubernetesVersion}`;
}

export function imagesOfStaticPods(topology: DescribedTopology, host: string): readonly RequestedImage[] {
  return userStaticPods(topology, host).flatMap(({ file, containers }) =>
    containers.map(({ image }) => ({ name: image, at: file })),
  );
}

/** @throws UsageError if an image is missing, or a manifest of the pod network is invalid */
export async function readUserPods(
  topology: DescribedTopology,
  openEngine: () => Promise<Docker>,
): Promise<UserPods | undefined> {
  const { userFiles, application, kubeVip, provision } = topology;
  if (!userFiles) return undefined;
  const network = userFiles.podNetwork && (await readApplication(topology, openEngine, 'pod network'));
  const wanted = [
    ...kubernetesNodeHosts(topology).flatMap(({ name }) => imagesOfStaticPods(topology, name)),
    ...(network?.manifests ?? []).flatMap(({ images }) => images),
  ].filter(({ name }) => !KUBERNETES_IMAGE_PATTERN.test(name) && name !== kubeVip?.image);
  if (wanted.length === 0 && !network && !(provision && application?.images?.length)) return undefined;
  // Images that the user's commands or an operator of the pod network start later are only in this list.
  const listed = (application?.images ?? [])
    .map((name, index) => ({ name, at: `application.images[${index}]` }))
    .filter(({ name }) => (network ?? provision) !== undefined || isImageArchive(name));
  return {
    images: await findImageSources([...listed, ...wanted], openEngine, topology.hosts),
    podNetwork: network?.manifests ?? [],
  };
}

export async function importUserImages(context: ClusterCreationContext): Promise<void> {
  const { topology, profile, userPods, signal } = context;
  if (!topology.userFiles) return;
  for (const missing of await findMissingImages(context, userPods?.images ?? []))
    await copyImage(missing, signal);
  await runOnEachHost(context, kubernetesNodeHosts(topology), async (host) => {
    for (const { name } of imagesOfStaticPods(topology, host.name)) {
      const own = labImageFor(name, profile);
      if (own === undefined || own === name) continue;
      await host.run(['ctr', '--namespace', 'k8s.io', 'images', 'tag', '--force', own, fullImageName(name)], {
        signal,
      });
    }
  });
}

export async function installUserPodNetwork(context: ClusterCreationContext): Promise<void> {
  const { podNetwork = [] } = context.userPods ?? {};
  if (podNetwork.length > 0) await applyManifests(context, podNetwork);
}
