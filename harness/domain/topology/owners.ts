// Says whose configuration each program of a lab uses, so that holdfast supplies nothing in silence.
import { endpointBalancerHosts, hasMovingVip } from '../endpoint.ts';
import { awaitsProvision, type Supply } from './provision.ts';
import type { Topology } from './topology.ts';
import { hasUserPodNetwork } from './user-files.ts';

type Lab = Pick<Topology, 'hosts' | 'userFiles' | 'provision' | 'vip' | 'kubeVip' | 'haproxy'>;

const OURS = "holdfast's";

function sourceOf(lab: Lab, paths: RegExp): string | undefined {
  const files = endpointBalancerHosts(lab).flatMap(({ name }) =>
    Object.entries(lab.userFiles?.hosts[name] ?? {}),
  );
  return files.find(([path]) => paths.test(path))?.[1].source;
}

const keepalivedConfOf = (lab: Lab): string | undefined => sourceOf(lab, /\/keepalived\.conf$/);

function needsKeepalived(lab: Lab): boolean {
  return !lab.kubeVip && hasMovingVip(lab);
}

/** Returns the programs that would get holdfast's configuration, because the user's files have none. */
export function suppliedPrograms(lab: Lab): readonly Extract<Supply, 'keepalived' | 'balancer'>[] {
  return [
    ...(needsKeepalived(lab) && keepalivedConfOf(lab) === undefined ? (['keepalived'] as const) : []),
    ...(lab.haproxy ? (['balancer'] as const) : []),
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
    kubeadm: provision?.outcome?.hasLeftCluster ? 'your commands' : documents || OURS,
    'pod network': hasUserPodNetwork(lab) ? 'yours' : OURS,
  };
  return Object.entries(owners)
    .flatMap(([program, owner]) => (owner === undefined ? [] : `${program}: ${owner}`))
    .join('; ');
}
