// Starts kube-vip on the control-plane nodes, if the topology uses kube-vip instead of keepalived.
import { addressedInterface } from '../../../cluster/state/link-addresses.ts';
import type { HostPlan } from '../../../domain/description.ts';
import { preferredHolder } from '../../../domain/facts.ts';
import { KUBE_VIP_LEASE } from '../../../domain/kube-vip.ts';
import { waitFor } from '../../../util/wait.ts';
import { type ClusterContext, kubectl, onEach, otherMasters } from '../context.ts';
import { KUBE_VIP_MANIFEST, kubeVipManifest } from '../kube-vip.ts';

/** When kube-vip starts, it removes the VIP that holdfast has bound for kubeadm. It adds the VIP again when it has acquired its lease. */
export async function startFirstKubeVip(context: ClusterContext): Promise<void> {
  const { topology, signal } = context;
  await startKubeVip(context, [preferredHolder(topology)]);
  // kubectl connects through the VIP, so a successful request also shows that kube-vip has added the VIP.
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
