// The user's files in a lab: the keys `files` and `kubeadm` of a topology. Records keep only paths and digests, because files can
// contain secrets.
import type { ProvisionPlan } from './provision.ts';

export interface UserFile {
  /** The path as messages show it, relative to `UserFiles.folder`, such as "deploy/cp-1/etc/keepalived/keepalived.conf". */
  readonly source: string;
  /** A hash of the content, and of the mode or the target of a link. */
  readonly digest: string;
  /** The target, if the file is a symbolic link on the host. */
  readonly link?: string;
}

export interface UserFiles {
  /** The absolute path of the topology's folder. */
  readonly folder: string;
  /** For each host, its files by their absolute paths on that host. */
  readonly hosts: Readonly<Record<string, Readonly<Record<string, UserFile>>>>;
  /** The files with kubeadm's documents, in the order in which they are merged. */
  readonly kubeadm: readonly UserFile[];
  /** The files of the application that install a pod network. */
  readonly podNetwork?: readonly UserFile[];
}

/** Returns each of the user's files once, although several hosts may have it. */
export function listUserFiles({ hosts, kubeadm, podNetwork = [] }: UserFiles): readonly UserFile[] {
  const all = [...Object.values(hosts).flatMap((files) => Object.values(files)), ...kubeadm, ...podNetwork];
  return [...new Map(all.map((file) => [file.source, file])).values()];
}

export interface ReadableUserFiles extends UserFiles {
  /** Returns the text of a file, or an empty text for a program or a link that leads nowhere. */
  readonly read: (source: string) => string;
}

export const CNI_CONFIG_FOLDER = '/etc/cni/net.d';

/** Whether the user's pod network replaces holdfast's. */
export function hasUserPodNetwork({
  userFiles,
  provision,
}: {
  readonly userFiles?: UserFiles | undefined;
  readonly provision?: ProvisionPlan | undefined;
}): boolean {
  if (provision?.outcome?.hasLeftCluster) return !provision.outcome.added.includes('pod-network');
  const paths = Object.values(userFiles?.hosts ?? {}).flatMap((own) => Object.keys(own));
  return (
    userFiles?.podNetwork !== undefined || paths.some((path) => path.startsWith(`${CNI_CONFIG_FOLDER}/`))
  );
}
