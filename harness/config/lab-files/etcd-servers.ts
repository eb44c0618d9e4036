// Finds the etcd members that the user's files name for each apiserver.
import { type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { isLoopbackUrl } from '../../domain/facts.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { userStaticPodOf } from './host-files.ts';

/** @param ofKubeadm the flag --etcd-servers in kubeadm's documents, which the user's own manifest of the apiserver replaces */
export function withNamedEtcdServers(topology: Topology, ofKubeadm: string | undefined): Topology {
  const named = hostsWithRole(topology, 'master').flatMap((master) => {
    const words = userStaticPodOf(topology, master.name, 'kube-apiserver')?.containers.map(
      (one) => one.words,
    );
    const flag = /--etcd-servers[= ](\S+)/.exec(words?.join(' ') ?? '')?.[1] ?? ofKubeadm;
    return flag === undefined ? [] : [[master.name, membersAt(flag.split(','), master, topology)] as const];
  });
  return named.length === 0 ? topology : { ...topology, etcdServersByHost: Object.fromEntries(named) };
}

/** Returns an empty list if a URL leads to no known member. */
function membersAt(urls: readonly string[], master: HostPlan, topology: Topology): readonly string[] {
  const members = urls.flatMap((url) => {
    if (!URL.canParse(url)) return [];
    const { hostname } = new URL(url);
    const names = isLoopbackUrl(url) ? [master.name] : [hostname, master.names?.[hostname]];
    const member = hostsWithRole(topology, 'etcd').find(
      ({ name, address }) => names.includes(name) || names.includes(address),
    );
    return member?.name ?? [];
  });
  return members.length === urls.length ? [...new Set(members)] : [];
}
