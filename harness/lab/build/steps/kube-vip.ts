// Starts kube-vip on the masters, if it has the VIP instead of keepalived.
import { addressedInterface } from '../../../cluster/state/link-addresses.ts';
import type { HostPlan } from '../../../domain/description.ts';
import { preferredHolder } from '../../../domain/facts.ts';
import { KUBE_VIP_LEASE } from '../../../domain/kube-vip.ts';
import { waitFor } from '../../../util/wait.ts';
import { type ClusterContext, kubectl, onEach, otherMasters } from '../context.ts';
import { KUBE_VIP_MANIFEST, kubeVipManifest } from '../kube-vip.ts';

/** It removes the VIP that was bound for kubeadm, and adds it again when it has its lease. */
export async function startFirstKubeVip(context: ClusterContext): Promise<void> {
  const { topology, signal } = context;
  await startKubeVip(context, [preferredHolder(topology)]);
  // kubectl uses the VIP, so its answer also shows that kube-vip has added it.
  const lease = ['--namespace', 'kube-system', 'get', 'lease', KUBE_VIP_LEASE];
  await waitFor('the first lease of kube-vip', { timeoutMs: 80_000, signal }, async () => {
    await kubectl(context, lease, { timeoutMs: 5_000 });
    return { done: undefined };
  });
}

export async function startOtherKubeVips(context: ClusterContext): Promise<void> {
  await startKubeVip(context, otherMasters(context));
}

async function startKubeVip(context: ClusterContext, masters: readonly HostPlan[]): Promise<void> {
  const { topology, signal } = context;
  const { kubeVip } = topology;
  if (!kubeVip) return;
  await onEach(context, masters, async (host) => {
    const device = await addressedInterface(host, signal);
    await host.upload(KUBE_VIP_MANIFEST, kubeVipManifest(topology, kubeVip, device), { mode: 0o600 });
  });
}
