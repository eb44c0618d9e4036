// The official layout of a release.

/** Programs that run directly on hosts. */
export const PROGRAMS = ['kubelet', 'kubeadm', 'kubectl'] as const;
/** Components that run in containers, released as image archives. */
export const COMPONENTS = [
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kube-proxy',
] as const;

export type Component = (typeof COMPONENTS)[number];

/** The files that a cluster needs. */
export const FILES: readonly string[] = [...PROGRAMS, ...COMPONENTS.map((component) => `${component}.tar`)];

/** Names the newest stable version. */
export const NEWEST_VERSION = 'stable.txt';

const PLATFORM = 'linux/amd64';

/** Path of a single file. */
export function filePath(version: string, file: string): string {
  return `${version}/bin/${PLATFORM}/${file}`;
}

/** Path of the archive with all files, for mirrors without single files. */
export function serverArchivePath(version: string): string {
  return `${version}/kubernetes-server-${PLATFORM.replace('/', '-')}.tar.gz`;
}

/** Folder in the server archive. */
export const ARCHIVE_FOLDER = 'kubernetes/server/bin/';
