// A step of maintenance. It changes the cluster for good, so it is completed and not undone.
import type { Cluster } from '../cluster/cluster.ts';
import type { Api } from '../kube/client.ts';
import { type Description, hostsWithRole, type ProcessName } from '../domain/description.ts';
import { supervisorOf } from '../domain/facts.ts';
import type { Evidence, FaultEffect } from '../record/events.ts';
import { HoldfastError } from '../util/errors.ts';

export interface Operation {
  /** Names it in reports: "upgrade". */
  readonly kind: string;
  /** Several if it must be allowed on all of them or on none. */
  readonly host: string | readonly string[];
  /** What does not work while it lasts. */
  readonly effect: FaultEffect;
  /** Aspects of the hosts' fingerprints that stay different. */
  readonly changes: readonly string[];
  /**
   * Tries what the step and its way back need, and leaves the cluster as it was. --dry-run calls it too.
   * @returns why the step could not be completed, one clause each; also what could not be checked
   */
  readonly obstacles?: () => Promise<readonly string[]>;
  /** Starts it. @returns bounds of the moment at which the effect begins, on CLOCK_MONOTONIC */
  readonly begin: () => Promise<{ readonly fromNs: bigint; readonly toNs: bigint }>;
  /** Resolves when it is complete. */
  readonly finish: () => Promise<readonly Evidence[]>;
}

/** The effect of a step that stops programs of a host and starts them again. */
export function restarting(host: string, programs: readonly ProcessName[]): FaultEffect {
  return { processesDown: programs.map((process) => ({ host, process, how: 'stopped', comesBack: true })) };
}

/** etcd, if it is one of the static pods that kubeadm manages on this host. */
export function stackedEtcd(topology: Description, host: string): readonly 'etcd'[] {
  const isMember = hostsWithRole(topology, 'etcd').some(({ name }) => name === host);
  return isMember && supervisorOf('etcd', topology, host) === 'static-pod' ? ['etcd'] : [];
}

/** A client with holdfast's credentials that asks only the apiserver of this host. */
export function apiserverOn({ clients }: Cluster, name: string): Api {
  const found = clients.find(({ host }) => host === name);
  if (!found) throw new HoldfastError(`${name} is not a control-plane node`);
  return found.client;
}

/** The program that moves the VIP between control-plane nodes, if there is one. */
export function keeperOf(topology: Description): readonly ('keepalived' | 'kube-vip')[] {
  const keeper = topology.cluster.vip.by;
  return keeper === 'other' || keeper === 'Talos' ? [] : [keeper];
}
