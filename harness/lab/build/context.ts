// The context passed to every step of cluster creation.
import type { Readable } from 'node:stream';
import type { Host, RunOptions, RunResult } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { ADMIN_CONF } from '../../domain/distributions.ts';
import { preferredHolder } from '../../domain/facts.ts';
import type { Plan } from '../../domain/topology/topology.ts';
import type { Profile } from '../images/profiles/profile.ts';
import type { JoinSecrets } from './kubeadm.ts';

/** The part of the context that steps need on an existing cluster. */
export interface Place {
  readonly lab: Testbed;
  readonly topology: Plan;
  /** Aborted at the step's limit, or when another step fails. */
  readonly signal: AbortSignal;
  /** Work on one host at a time, for comparison. */
  readonly sequential?: boolean;
}

export interface ClusterContext extends Place {
  readonly profile: Profile;
  readonly secrets: JoinSecrets;
  /** An archive for containerd; set if the masters run kube-vip or HAProxy. */
  readonly endpointImage?: Buffer | undefined;
}

/** The master where kubeadm init runs: the preferred holder of the VIP. */
export function initMaster({ lab }: Pick<Place, 'lab'>): Host {
  return lab.host(preferredHolder(lab.descriptor.topology).name);
}

/** The masters that join after kubeadm init. */
export function otherMasters({ topology }: Place): readonly HostPlan[] {
  return hostsWithRole(topology, 'master').filter((plan) => plan !== preferredHolder(topology));
}

/** Runs the same work on several hosts, in parallel unless `sequential` is set. */
export async function onEach(
  { lab, sequential }: Place,
  plans: readonly HostPlan[],
  work: (host: Host, plan: HostPlan) => Promise<unknown>,
): Promise<void> {
  if (sequential) for (const plan of plans) await work(lab.host(plan.name), plan);
  else await Promise.all(plans.map((plan) => work(lab.host(plan.name), plan)));
}

/** Runs kubectl as administrator on the first master. Creation steps use it while the cluster is not complete. */
export async function kubectl(
  context: Place,
  words: readonly string[],
  options: RunOptions = {},
): Promise<RunResult> {
  const argv = ['kubectl', '--kubeconfig', ADMIN_CONF, ...words];
  return initMaster(context).run(argv, { timeoutMs: 120_000, signal: context.signal, ...options });
}

/** @param archive as `docker save` writes it */
export async function importImage(
  host: Host,
  archive: Buffer | Readable,
  signal: AbortSignal,
): Promise<void> {
  const argv = ['ctr', '--namespace', 'k8s.io', 'images', 'import', '-'];
  await host.run(argv, { stdin: archive, timeoutMs: 600_000, signal });
}
