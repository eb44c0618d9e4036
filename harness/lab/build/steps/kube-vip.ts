// Starts kube-vip on the control-plane nodes, if the topology uses kube-vip instead of keepalived.
import { findMainInterface } from '../../../cluster/state/link-addresses.ts';
import type { HostPlan } from '../../../domain/description.ts';
import { preferredVipHolder } from '../../../domain/facts.ts';
import { KUBE_VIP_LEASE_NAME } from '../../../domain/kube-vip.ts';
import { waitFor } from '../../../util/wait.ts';
import { type ClusterCreationContext, kubectl, runOnEachHost, otherMasters } from '../context.ts';
import { KUBE_VIP_MANIFEST_PATH, kubeVipManifest } from '../kube-vip.ts';

/** When kube-vip starts, it removes the VIP that holdfast has bound for kubeadm. It adds the VIP again when it has acquired its lease. */
export async function startFirstKubeVip(context: ClusterCreationContext): Promise<void> {
  const { topology, signal } = context;
  await startKubeVip(context, [preferredVipHolder(topology)]);
  // kubectl connects through the VIP, so a successful request also shows that kube-vip has added the VIP.
  const lease = ['--namespace', 'kube-system', 'get', 'lease', KUBE_VIP_LEASE_NAME];
  await waitFor('the first lease of kube-vip', { timeoutMs: 80_000, signal }, async () => {
    await kubectl(context, lease, { timeoutMs: 5_000 });
    return { done: undefined };
  });
}

export async function startOtherKubeVips(context: ClusterCreationContext): Promise<void> {
  await startKubeVip(context, otherMasters(context));
}

async function startKubeVip(context: ClusterCreationContext, masters: readonly HostPlan[]): Promise<void> {
  const { topology, signal } = context;
  const { kubeVip } = topology;
  if (!kubeVip) return;
  await runOnEachHost(context, masters, async (host) => {
    const device = await findMainInterface(host, signal);
    await host.upload(KUBE_VIP_MANIFEST_PATH, kubeVipManifest(topology, kubeVip, device), { mode: 0o600 });
  });
}
