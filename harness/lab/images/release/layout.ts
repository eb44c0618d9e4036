// The paths of a Kubernetes release's files on the official download site, which mirrors must use too.
import type { Architecture } from '../../providers/engine/architecture.ts';

/** The programs of a release that run directly on the hosts. */
export const RELEASE_PROGRAMS = ['kubelet', 'kubeadm', 'kubectl'] as const;
/** The components of a release that run in containers. They are published as image archives. */
export const RELEASE_COMPONENTS = [
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kube-proxy',
] as const;

export type ReleaseComponent = (typeof RELEASE_COMPONENTS)[number];

/** The files of a release that a cluster needs. */
export const RELEASE_FILES: readonly string[] = [
  ...RELEASE_PROGRAMS,
  ...RELEASE_COMPONENTS.map((component) => `${component}.tar`),
];

/** This file on a mirror contains the newest stable version. */
export const STABLE_VERSION_FILE = 'stable.txt';

/** Returns the path of one program or image archive on a mirror. */
export function releaseFilePath(version: string, file: string, architecture: Architecture = 'amd64'): string {
  return `${version}/bin/linux/${architecture}/${file}`;
}

/** Returns the path of the archive that contains all files. It is used for mirrors that have no single files. */
export function serverArchivePath(version: string, architecture: Architecture = 'amd64'): string {
  return `${version}/kubernetes-server-linux-${architecture}.tar.gz`;
}

/** The folder inside the server archive that contains the programs and images. */
export const SERVER_ARCHIVE_FOLDER = 'kubernetes/server/bin/';
