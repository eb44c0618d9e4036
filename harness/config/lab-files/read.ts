// Resolves the keys `files` and `kubeadm` of a topology to the files of each host.
import { basename } from 'node:path';
import { type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { ROLE_BY_GROUP_NAME } from '../../domain/topology/host-lists.ts';
import type { TopologyProblem } from '../../domain/topology/rules.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { CNI_CONFIG_FOLDER, type UserFile, type UserFiles } from '../../domain/topology/user-files.ts';
import { UsageError } from '../../util/errors.ts';
import { nearestName } from '../../util/suggest.ts';
import { findKubeVipManifests } from '../kube-vip/manifests.ts';
import { isGoTrue } from '../kube-vip/settings.ts';
import { listManifestFiles } from '../manifests.ts';
import { parseYamlFile } from '../recognition/yaml-files.ts';
import { readUserFile } from '../user-file.ts';
import { describeUserFile, readRootFolder } from './folders.ts';

/** The two keys as the topology has them, with absolute paths. */
export interface UserFileKeys {
  readonly files: Readonly<Record<string, readonly string[]>>;
  readonly kubeadm: readonly string[];
}

/** Files for a single host replace those for its role, which replace those for all hosts. */
const [RANK_OF_ALL, RANK_OF_ROLE, RANK_OF_HOST] = [0, 1, 2];

interface HostSelection {
  readonly rank: number;
  readonly hosts: readonly HostPlan[];
}

/**
 * @param folder the folder of the topology
 * @returns no `userFiles` if the topology names no file
 */
export function readUserFiles(
  topology: Topology,
  keys: UserFileKeys,
  folder: string,
): { readonly userFiles?: UserFiles; readonly problems: readonly TopologyProblem[] } {
  const problems: TopologyProblem[] = [];
  const attempt = <T>(path: TopologyProblem['path'], read: () => T): T[] => {
    try {
      return [read()];
    } catch (thrown) {
      if (!(thrown instanceof UsageError)) throw thrown;
      problems.push({ path, text: thrown.message });
      return [];
    }
  };
  const layers = Object.entries(keys.files).flatMap(([key, roots]) => {
    const files = roots.flatMap((root) => attempt(['files', key], () => readRootFolder(root, folder)));
    return key
      .split(',')
      .flatMap((name) => attempt(['files', key], () => ({ ...selectHosts(topology, name.trim()), files })));
  });
  const hosts: Record<string, Record<string, UserFile>> = {};
  for (const layer of layers.toSorted((one, other) => one.rank - other.rank))
    for (const { name } of layer.hosts)
      for (const files of layer.files) hosts[name] = { ...hosts[name], ...files };
  const kubeadm = keys.kubeadm.flatMap((path, index) =>
    attempt(['kubeadm', index], () => describeUserFile(path, folder)),
  );
  attempt(['application', 'manifests'], () => refuseKubeVipInApplication(topology));
  const podNetwork = findPodNetworkManifests(topology, hosts).map((path) => describeUserFile(path, folder));
  if (Object.keys(hosts).length + kubeadm.length + podNetwork.length === 0) return { problems };
  return { userFiles: { folder, hosts, kubeadm, ...(podNetwork.length > 0 && { podNetwork }) }, problems };
}

/** @throws UsageError if the name is neither a host, nor a role that some host has, nor "all" */
export function selectHosts({ hosts }: Pick<Topology, 'hosts'>, name: string): HostSelection {
  const named = hosts.filter((host) => host.name === name.toLowerCase());
  if (named.length > 0) return { rank: RANK_OF_HOST, hosts: named };
  if (name === 'all') return { rank: RANK_OF_ALL, hosts };
  const groups = new Map(
    [...ROLE_BY_GROUP_NAME].map(([group, role]) => [group, hostsWithRole({ hosts }, role)] as const),
  );
  const members = groups.get(name) ?? [];
  if (members.length > 0) return { rank: RANK_OF_ROLE, hosts: members };
  const roles = [...groups].flatMap(([group, found]) => (found.length > 0 ? group : []));
  const known = ['all', ...roles, ...hosts.map((host) => host.name)];
  const meant = nearestName(name, known);
  const lacksRoles = groups.has(name) && hosts.some((host) => host.roles.length === 0);
  const guess = meant === undefined ? '' : `; did you mean ${meant}?`;
  const advice = lacksRoles ? '; to select hosts by role, give them the key roles' : guess;
  throw new UsageError(`found ${name}, expected one of ${known.join(', ')}${advice}`);
}

/**
 * Returns the application's files with a DaemonSet that writes a CNI configuration, as those of Flannel, Calico and Cilium do. An operator
 * creates such a DaemonSet only later. The user then says so with a CNI folder that has only a hidden file, and all manifests count.
 */
function findPodNetworkManifests({ application }: Topology, hosts: UserFiles['hosts']): readonly string[] {
  const files = (application?.manifests ?? []).flatMap(listManifestFiles);
  const installing = files.filter((file) => {
    const text = readIfPossible(file);
    return /\bkind"?: *["']?DaemonSet\b/.test(text) && /\bpath"?: *["']?\/etc\/cni\/net\.d\b/.test(text);
  });
  const configs = Object.values(hosts)
    .flatMap((own) => Object.keys(own))
    .filter((path) => path.startsWith(`${CNI_CONFIG_FOLDER}/`));
  const isLeftToOperator = configs.length > 0 && configs.every((path) => path.includes('/.'));
  return installing.length === 0 && isLeftToOperator ? files : installing;
}

/**
 * The application is applied through the VIP, so a lab needs another program for that address, and the two would compete for it.
 * @throws UsageError if a manifest runs kube-vip for the control plane
 */
function refuseKubeVipInApplication({ application }: Topology): void {
  for (const path of (application?.manifests ?? []).flatMap(listManifestFiles)) {
    const text = readIfPossible(path);
    if (!text.includes('cp_enable')) continue;
    const { manifests } = findKubeVipManifests([parseYamlFile(path, text)]);
    if (manifests.some(({ settings }) => isGoTrue(settings['cp_enable'])))
      throw new UsageError(
        `found kube-vip with cp_enable in ${basename(path)}, but a lab needs its VIP before the application. Give the masters its pod as etc/kubernetes/manifests/kube-vip.yaml under files, or check the DaemonSet with holdfast lint`,
      );
  }
}

/** An unreadable manifest is reported when the application is read, which `predict` and `lint` never do. */
function readIfPossible(file: string): string {
  try {
    return readUserFile(file);
  } catch {
    return '';
  }
}
