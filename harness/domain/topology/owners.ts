// Says whose configuration each program of a lab uses, so that holdfast supplies nothing in silence.
import { formatNameList } from '../../util/text.ts';
import { endpointBalancerHosts, hasMovingVip } from '../endpoint.ts';
import { awaitsProvision, type Supply } from './provision.ts';
import type { Topology } from './topology.ts';
import { hasUserPodNetwork } from './user-files.ts';

type Lab = Pick<Topology, 'hosts' | 'userFiles' | 'provision' | 'vip' | 'kubeVip' | 'haproxy' | 'dns'>;

const OURS = "holdfast's";

function sourceOf(lab: Lab, paths: RegExp): string | undefined {
  const files = endpointBalancerHosts(lab).flatMap(({ name }) =>
    Object.entries(lab.userFiles?.hosts[name] ?? {}),
  );
  return files.find(([path]) => paths.test(path))?.[1].source;
}

const keepalivedConfOf = (lab: Lab): string | undefined => sourceOf(lab, /\/keepalived\.conf$/);

function needsKeepalived(lab: Lab): boolean {
  return !lab.kubeVip && hasMovingVip(lab) && !lab.provision?.outcome?.hasLeftCluster;
}

/** Returns the programs that would get holdfast's configuration, because the user's files have none. */
export function suppliedPrograms(lab: Lab): readonly Extract<Supply, 'keepalived' | 'balancer'>[] {
  return [
    ...(needsKeepalived(lab) && keepalivedConfOf(lab) === undefined ? (['keepalived'] as const) : []),
    ...(lab.haproxy ? (['balancer'] as const) : []),
  ];
}

/** Whether the cluster's DNS is one that the user's commands have installed. */
export function hasUserDns({ provision }: Pick<Lab, 'provision'>): boolean {
  return provision?.outcome?.hasLeftCluster === true && !provision.outcome.added.includes('dns');
}

export function hasSuppliedDns(lab: Pick<Lab, 'provision' | 'dns'>): boolean {
  return (lab.dns ?? 'none') !== 'none' && !hasUserDns(lab);
}

/**
 * Returns the line that names all that holdfast has supplied or had to change in a lab with the user's design.
 * @param later what a run has learned after the build
 */
export function describeUntested(lab: Lab, later: readonly string[] = []): string | undefined {
  const parts = [...untestedByBuild(lab), ...later];
  return parts.length > 0 ? `Not tested: ${parts.join('; ')}.` : undefined;
}

function untestedByBuild(lab: Lab): readonly string[] {
  const { userFiles, provision } = lab;
  if (!userFiles || awaitsProvision(lab)) return [];
  const savedOn = provision?.outcome?.savedAt?.replace(/T.*/, '');
  const supplied = [
    ...(provision?.outcome?.hasLeftCluster ? [] : ['installation of Kubernetes']),
    ...suppliedPrograms(lab).map((name) => (name === 'balancer' ? 'HAProxy' : name)),
    ...(hasUserPodNetwork(lab) ? [] : ['pod network']),
    ...(hasSuppliedDns(lab) ? ['DNS'] : []),
  ];
  return [
    ...(supplied.length > 0 ? [`your ${formatNameList(supplied)} (holdfast supplied its own)`] : []),
    ...(provision?.outcome?.untested ?? []),
    ...(savedOn === undefined ? [] : [`a new installation (the lab booted from its disks of ${savedOn})`]),
  ];
}

/** Returns a text such as "keepalived: deploy/keepalived.conf; kubeadm: holdfast's", or undefined for holdfast's own design. */
export function describeOwners(lab: Lab): string | undefined {
  const { userFiles, provision } = lab;
  if (!userFiles) return undefined;
  if (awaitsProvision(lab)) return 'whatever your commands leave on the hosts; they have not run yet';
  const documents = userFiles.kubeadm.map(({ source }) => source).join(', ');
  const owners = {
    keepalived: keepalivedConfOf(lab) ?? (needsKeepalived(lab) ? OURS : undefined),
    'kube-vip': lab.kubeVip && (sourceOf(lab, /\/manifests\/.*vip/) ?? OURS),
    balancer: sourceOf(lab, /haproxy.*\.cfg$|nginx.*\.conf$/) ?? (lab.haproxy && OURS),
    ...(provision?.outcome?.hasLeftCluster ? { cluster: 'your commands' } : { kubeadm: documents || OURS }),
    'pod network': hasUserPodNetwork(lab) ? 'yours' : OURS,
  };
  return Object.entries(owners)
    .flatMap(([program, owner]) => (owner === undefined ? [] : `${program}: ${owner}`))
    .join('; ');
}
