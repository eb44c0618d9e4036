// Gives the cluster its VIP: first by hand, because kubeadm needs it (design document, chapter 3.3.2), and then through keepalived or
// kube-vip.
import { findMainInterface } from '../../../cluster/state/link-addresses.ts';
import { findVipHolders } from '../../../cluster/state/vip.ts';
import { userStaticPodOf } from '../../../config/lab-files/host-files.ts';
import { type HostPlan, vipCandidateHosts } from '../../../domain/description.ts';
import { hasMovingVip } from '../../../domain/endpoint.ts';
import { endpointUrl, preferredVipHolder } from '../../../domain/facts.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import type { Host } from '../../../hosts/host.ts';
import { HoldfastError } from '../../../util/errors.ts';
import { waitFor } from '../../../util/wait.ts';
import { type ClusterCreationContext, runOnEachHost } from '../context.ts';
import { KUBE_VIP_MANIFEST_PATH, kubeVipManifest } from '../kube-vip.ts';
import { layUserFiles } from '../user-files/lay.ts';
import { lastWordsOf, runWatchingPrograms } from '../user-files/rejections.ts';
import { startUnit } from '../user-files/units.ts';

const VIP_TIMEOUT_MS = 80_000;
const HELD_BACK_POD_PATH = '/etc/holdfast/vip-pod.yaml';

/**
 * Returns whether the VIP stays bound by hand until kubeadm init has finished. kube-vip needs the API for its lease. keepalived takes the
 * VIP without an apiserver only if its check has a weight, and the user's check may do anything.
 */
export function isVipTakenOverLate({ kubeVip, keepalived, userFiles }: DescribedTopology): boolean {
  return kubeVip !== undefined || userFiles !== undefined || keepalived.check.weight === 0;
}

/** Removes the static pod for the VIP that the user's commands have left, until it is due. At its start, it would take the VIP away. */
export async function holdBackVipPods(context: ClusterCreationContext): Promise<void> {
  const { topology, signal } = context;
  await runOnEachHost(context, hasMovingVip(topology) ? vipCandidateHosts(topology) : [], async (host) => {
    const pod = userStaticPodOf(topology, host.name, topology.kubeVip ? 'kube-vip' : 'keepalived');
    if (pod) await host.run(['mv', pod.path, HELD_BACK_POD_PATH], { signal });
  });
}

export async function bindVip(context: ClusterCreationContext): Promise<void> {
  await changeBoundVip(context, 'replace');
}

async function changeBoundVip(context: ClusterCreationContext, change: 'replace' | 'delete'): Promise<void> {
  const { lab, topology, signal } = context;
  const host = lab.host(preferredVipHolder(topology).name);
  // With a /32 prefix, the VIP never becomes the source address of etcd's connections, which would break at the takeover.
  const prefixLength = isVipTakenOverLate(topology) ? 32 : topology.vip.prefixLength;
  const device = await findMainInterface(host, signal);
  await host.run(['ip', 'address', change, `${topology.vip.address}/${prefixLength}`, 'dev', device], {
    signal,
  });
}

/** Starts keepalived or kube-vip on the preferred holder. No host has the VIP until that program has won its election. */
export async function startFirstVipManager(context: ClusterCreationContext): Promise<void> {
  const { lab, topology } = context;
  const plan = preferredVipHolder(topology);
  const host = lab.host(plan.name);
  if (!isVipTakenOverLate(topology)) {
    await startVipManager(context, host, plan);
    return awaitPreferredVipHolder(context);
  }
  await changeBoundVip(context, 'delete');
  await startVipManager(context, host, plan);
  await runWatchingPrograms(context, host, (signal) => awaitApiThroughVip({ ...context, signal }, host));
}

/** The user's files need not make the preferred host the only holder. That is for the scenarios to judge. */
export async function startOtherVipManagers(context: ClusterCreationContext): Promise<void> {
  const { topology } = context;
  const others = vipCandidateHosts(topology).filter((plan) => plan !== preferredVipHolder(topology));
  await runOnEachHost(context, others, (host, plan) => startVipManager(context, host, plan));
  if (!topology.kubeVip && !topology.userFiles) await awaitPreferredVipHolder(context);
}

async function startVipManager(context: ClusterCreationContext, host: Host, plan: HostPlan): Promise<void> {
  const { topology, signal } = context;
  const { kubeVip } = topology;
  await layUserFiles(context, plan, 'with the VIP');
  const pod = userStaticPodOf(topology, plan.name, kubeVip ? 'kube-vip' : 'keepalived');
  if (pod && topology.provision) await host.run(['mv', HELD_BACK_POD_PATH, pod.path], { signal });
  if (pod) return;
  if (kubeVip) {
    const device = await findMainInterface(host, signal);
    return host.upload(KUBE_VIP_MANIFEST_PATH, kubeVipManifest(topology, kubeVip, device), { mode: 0o600 });
  }
  await startUnit(context, host, 'keepalived');
  if (topology.userFiles) return;
  await waitFor(`keepalived's own log file on ${host.name}`, { timeoutMs: 40_000, signal }, async () => {
    const { stdout } = await host.run(['cat', '/var/log/keepalived.log'], { signal });
    return stdout.includes('Keepalived') ? { done: undefined } : { missing: 'no entries of keepalived yet' };
  });
}

async function awaitApiThroughVip(
  { lab, topology, signal }: ClusterCreationContext,
  holder: Host,
): Promise<void> {
  const argv = ['curl', '-sSk', '-m', '2', '-o', '/dev/null', `${endpointUrl(topology)}/readyz`];
  try {
    await waitFor(
      'the API through the VIP',
      { timeoutMs: VIP_TIMEOUT_MS, intervalMs: 500, signal },
      async () => ({
        done: await lab.observer.run(argv, { timeoutMs: 5_000, signal }),
      }),
    );
  } catch (thrown) {
    signal.throwIfAborted();
    const program = topology.kubeVip ? 'kube-vip' : 'keepalived';
    const log = await lastWordsOf(holder, program, signal);
    throw new HoldfastError(
      `${program} on ${holder.name} does not take the VIP. Its log ends with:\n${log}`,
      {
        cause: thrown,
      },
    );
  }
}

async function awaitPreferredVipHolder({ lab, topology, signal }: ClusterCreationContext): Promise<void> {
  const candidates = vipCandidateHosts(topology).map(({ name }) => lab.host(name));
  const preferred = lab.host(preferredVipHolder(topology).name);
  const limit = { timeoutMs: VIP_TIMEOUT_MS, intervalMs: 300, signal };
  await waitFor(`VIP on ${preferred.name} alone`, limit, async () => {
    const argv = ['grep', '-c', 'Entering MASTER STATE', '/var/log/keepalived.log'];
    const { stdout } = await preferred.run(argv, { acceptExitCodes: [0, 1], signal });
    if (stdout.trim() === '0') return { missing: 'keepalived is not in MASTER state yet' };
    const holders = await findVipHolders(candidates, topology.vip.address, signal);
    return holders.length === 1 && holders[0] === preferred.name
      ? { done: undefined }
      : { missing: `held by ${holders.join(', ') || 'no host'}` };
  });
}
