// A maintenance operation, such as an upgrade. Unlike a fault, it changes the cluster permanently, so it is completed instead of undone.
import type { Cluster } from '../cluster/cluster.ts';
import type { KubeApi } from '../kube/client.ts';
import { type Description, hostsWithRole, type ProcessName } from '../domain/description.ts';
import { supervisorOf } from '../domain/facts.ts';
import type { Evidence, FaultEffect } from '../record/events.ts';
import { HoldfastError } from '../util/errors.ts';

export interface MaintenanceOperation {
  /** The name of the operation in reports, such as "upgrade". */
  readonly kind: string;
  /** The host that the operation changes. With a list, the operation runs only if it is allowed on all of these hosts. */
  readonly host: string | readonly string[];
  /** What stops working while the operation runs. */
  readonly effect: FaultEffect;
  /** The parts of the hosts' fingerprints that the operation changes permanently, such as "manifests". */
  readonly changes: readonly string[];
  /**
   * Checks everything that the operation and the recovery from it need, without changing the cluster. --dry-run calls this function too.
   * @returns one clause for each reason why the operation could not be completed, and for each check that could not be made
   */
  readonly obstacles?: () => Promise<readonly string[]>;
  /**
   * Starts the operation.
   * @returns the earliest and the latest time at which its effect can have begun, on CLOCK_MONOTONIC
   */
  readonly begin: () => Promise<{ readonly fromNs: bigint; readonly toNs: bigint }>;
  /** Waits until the operation is complete, and returns the evidence that it took effect. */
  readonly finish: () => Promise<readonly Evidence[]>;
}

/** Returns the effect of an operation that stops programs on a host and starts them again. */
export function restartEffect(host: string, programs: readonly ProcessName[]): FaultEffect {
  return { processesDown: programs.map((process) => ({ host, process, how: 'stopped', comesBack: true })) };
}

/** Returns ['etcd'] if kubeadm runs etcd as a static pod on this host, and an empty list otherwise. */
export function stackedEtcdPrograms(topology: Description, host: string): readonly 'etcd'[] {
  const isMember = hostsWithRole(topology, 'etcd').some(({ name }) => name === host);
  return isMember && supervisorOf('etcd', topology, host) === 'static-pod' ? ['etcd'] : [];
}

/** Returns an API client with holdfast's credentials that connects only to the apiserver on this host. */
export function apiClientForHost({ clients }: Cluster, name: string): KubeApi {
  const found = clients.find(({ host }) => host === name);
  if (!found) throw new HoldfastError(`${name} is not a control-plane node`);
  return found.client;
}

/** Returns the program that moves the VIP between control-plane nodes, as a list that is empty if there is no such program. */
export function vipManagerPrograms(topology: Description): readonly ('keepalived' | 'kube-vip')[] {
  const keeper = topology.cluster.vip.by;
  return keeper === 'other' || keeper === 'Talos' ? [] : [keeper];
}
