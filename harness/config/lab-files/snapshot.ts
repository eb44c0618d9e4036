// Reads the user's files of a lab into the sections of a snapshot, so that lint can check them without a cluster.
import { type Description, hostsWithRole, vipCandidateHosts } from '../../domain/description.ts';
import { endpointBalancerHosts } from '../../domain/endpoint.ts';
import type { InstallerFile } from '../../domain/installer.ts';
import type { SnapshotSections } from '../../domain/snapshot.ts';
import { findApiBackends } from '../haproxy/api-backends.ts';
import { parseInstallerFile } from '../installers.ts';
import { mergeDocumentsOfKind, userKubeadmDocuments } from './kubeadm-documents.ts';
import { userBalancerFiles, userKubeVipManifest } from './programs.ts';

/** Returns the sections that a survey of the built lab lacks: it reads no manifests, and the lab overrides some of kubeadm's settings. */
export function sectionsOnlyInUserFiles(
  topology: Description,
): Pick<SnapshotSections, 'kubeVip' | 'installers'> {
  const manifests = vipCandidateHosts(topology).flatMap((host) => userKubeVipManifest(topology, host) ?? []);
  return { kubeVip: oncePerFile(manifests), installers: mergedKubeadmSettings(topology) };
}

/** Returns the user's configurations of HAProxy and nginx that serve the API. */
export function userApiBalancers(topology: Description): SnapshotSections['balancers'] {
  const files = endpointBalancerHosts(topology).flatMap((host) => userBalancerFiles(topology, host));
  return oncePerFile(files).filter((one) => findApiBackends([one]).length > 0);
}

function oncePerFile<Read extends { readonly file: string }>(all: readonly Read[]): Read[] {
  return [...Map.groupBy(all, ({ file }) => file).values()].flatMap((same) => same.slice(0, 1));
}

function mergedKubeadmSettings(topology: Description): InstallerFile[] {
  const documents = userKubeadmDocuments(topology);
  const { file = '' } =
    documents.findLast(({ kind }) => kind === 'ClusterConfiguration') ?? documents[0] ?? {};
  const kinds = ['ClusterConfiguration', 'InitConfiguration', 'JoinConfiguration'] as const;
  const read = parseInstallerFile(
    file,
    '',
    kinds.map((kind) => mergeDocumentsOfKind(documents, kind)),
  );
  if (!read) return [];
  const masters = hostsWithRole(topology, 'master').flatMap(({ name, address }) => [name, address]);
  return [
    {
      ...read,
      // The documents are merged over holdfast's, which have an endpoint.
      endpoint: read.endpoint?.address === undefined ? undefined : read.endpoint,
      ownAddresses: [...read.ownAddresses, ...masters],
      ...(hostsWithRole(topology, 'master').length < 2 && { nodeSpecificArgs: [] }),
    },
  ];
}
