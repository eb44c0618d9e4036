// The context passed to every step of cluster creation.
import type { Readable } from 'node:stream';
import type { Host, RunOptions, RunResult } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { type Description, type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { distributionLayoutOf, preferredVipHolder } from '../../domain/facts.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import type { Application } from '../application/application.ts';
import type { KubernetesProfile } from '../images/profiles/profile.ts';
import type { JoinSecrets } from './kubeadm.ts';

/** The part of the creation context that a step also needs when it runs on an existing cluster. */
export interface LabStepContext {
  readonly lab: Testbed;
  readonly topology: DescribedTopology;
  /** This signal is aborted when the step times out, or when another step fails. */
  readonly signal: AbortSignal;
  /** If true, steps work on one host at a time. This exists to compare the duration with that of parallel work. */
  readonly sequential?: boolean;
}

export interface UserPods {
  /** The images of the static pods and of the pod network. */
  readonly images: Application['images'];
  readonly podNetwork: Application['manifests'];
}

export interface ClusterCreationContext extends LabStepContext {
  readonly profile: KubernetesProfile;
  readonly secrets: JoinSecrets;
  /** The image archive of kube-vip or HAProxy, if the control-plane nodes run either program. */
  readonly endpointImage?: Buffer | undefined;
  /** The images and the pod network that the user's files need. */
  readonly userPods?: UserPods | undefined;
}

/** Returns the control-plane node on which kubeadm init runs. It is the preferred VIP holder, unless balancers have the VIP. */
export function firstMasterPlan(topology: Description): HostPlan {
  const [masters, holder] = [hostsWithRole(topology, 'master'), preferredVipHolder(topology)];
  return masters.includes(holder) ? holder : (masters[0] ?? holder);
}

export function firstMaster({ lab }: Pick<LabStepContext, 'lab'>): Host {
  return lab.host(firstMasterPlan(lab.descriptor.topology).name);
}

/** Returns the control-plane nodes that join after kubeadm init. */
export function otherMasters({ topology }: LabStepContext): readonly HostPlan[] {
  return hostsWithRole(topology, 'master').filter((plan) => plan !== firstMasterPlan(topology));
}

/** Runs the same work on several hosts, in parallel unless `sequential` is set. */
export async function runOnEachHost(
  { lab, sequential }: LabStepContext,
  plans: readonly HostPlan[],
  work: (host: Host, plan: HostPlan) => Promise<unknown>,
): Promise<void> {
  if (sequential) for (const plan of plans) await work(lab.host(plan.name), plan);
  else await Promise.all(plans.map((plan) => work(lab.host(plan.name), plan)));
}

/** Runs kubectl as administrator on the first control-plane node. Creation steps use this function while the cluster is incomplete. */
export async function kubectl(
  context: LabStepContext,
  args: readonly string[],
  options: RunOptions = {},
): Promise<RunResult> {
  const { kubectl: program = 'kubectl', kubeconfig } = distributionLayoutOf(context.topology);
  const argv = [...program.split(' '), '--kubeconfig', kubeconfig, ...args];
  return firstMaster(context).run(argv, { timeoutMs: 120_000, signal: context.signal, ...options });
}

/** Without --local, containerd 2 passes the archive through its transfer service, which is much slower. containerd 1.6 lacks the flag. */
export const IMPORT_IMAGE_COMMAND = `ctr --namespace k8s.io images import $(ctr images import --help | grep -om1 '^ *--local')`;

/**
 * Imports an image into the host's containerd.
 * @param archive a tar archive in the format of `docker save`
 */
export async function importImage(
  host: Host,
  archive: Buffer | Readable,
  signal: AbortSignal,
  flags: readonly string[] = [],
): Promise<void> {
  const argv = ['sh', '-c', `exec ${IMPORT_IMAGE_COMMAND} "$@" -`, 'sh', ...flags];
  await host.run(argv, { stdin: archive, timeoutMs: 600_000, signal });
}
