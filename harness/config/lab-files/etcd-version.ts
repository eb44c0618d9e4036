// Finds the version of etcd that the user's files name.
import type { Description } from '../../domain/description.ts';
import { scalarToString } from '../kube-vip/mappings.ts';
import { valueAtPath } from '../located-yaml.ts';
import { userStaticPods } from './host-files.ts';
import { mergeDocumentsOfKind, userKubeadmDocuments } from './kubeadm-documents.ts';

/** Returns a version such as "3.5.21", from the image of etcd's static pod or else from kubeadm's `imageTag`. */
export function userEtcdVersion(topology: Description): string | undefined {
  const cluster = mergeDocumentsOfKind(userKubeadmDocuments(topology), 'ClusterConfiguration');
  const tags = [
    ...topology.hosts
      .flatMap(({ name }) => userStaticPods(topology, name))
      .flatMap(({ containers }) => containers)
      .flatMap(({ image }) => /(?:^|\/)etcd:(.*)/.exec(image)?.[1] ?? []),
    scalarToString(valueAtPath(cluster, ['etcd', 'local', 'imageTag'])),
  ];
  return tags.flatMap((tag) => /^v?(3\.\d+\.\d+)/.exec(tag)?.[1] ?? [])[0];
}
