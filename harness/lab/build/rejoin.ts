// Removes nodes from the cluster and joins them again.
import type { Cluster } from '../../cluster/cluster.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { requireDescribedTopology } from '../../domain/topology/topology.ts';
import { asError, HoldfastError } from '../../util/errors.ts';
import { sleepFor } from '../../util/wait.ts';
import { profileByName } from '../images/profiles/index.ts';
import { firstMaster } from './context.ts';
import type { JoinSecrets } from './kubeadm.ts';
import { readCreationMarker } from './marker.ts';
import { runKubeadmJoin, labelNodesWithRole } from './steps/control-plane.ts';
import { replaceKubeadmFiles } from './user-files/lay.ts';

/** This timeout is long enough for several discovery attempts of kubeadm join. */
const DISCOVERY_TIMEOUT_S = 5;
const KUBELET_KUBECONFIGS = ['/etc/kubernetes/kubelet.conf', '/etc/kubernetes/bootstrap-kubelet.conf'];

/** Deletes the Node object; the host itself is not changed. Returns an error text if that fails. */
export async function deleteNode(cluster: Cluster, name: string): Promise<string | undefined> {
  const { status } = await cluster.request('DELETE', `/api/v1/nodes/${name}`);
  return status === 200 ? undefined : `HTTP ${status}`;
}

/** Resolves when kubeadm join has finished; the node becomes Ready shortly afterwards. */
export async function joinNode(cluster: Cluster, name: string, signal: AbortSignal): Promise<void> {
  const bootstrapToken = await createBootstrapToken(cluster, '10m', signal);
  await joinWithSecrets(cluster, name, { bootstrapToken }, signal);
}

/**
 * Runs a kubeadm join that is expected to fail.
 * @param bootstrapToken a token in the format of `JoinSecrets.bootstrapToken`
 * @returns the error message, or undefined if the join succeeded
 */
export async function joinExpectingError(
  cluster: Cluster,
  name: string,
  bootstrapToken: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    await joinWithSecrets(cluster, name, { bootstrapToken, discoveryTimeoutS: DISCOVERY_TIMEOUT_S }, signal);
    return undefined;
  } catch (thrown) {
    signal.throwIfAborted();
    return asError(thrown).message;
  }
}

/** Creates a bootstrap token with a lifetime of one second, and waits until it has expired. */
export async function createExpiredToken(cluster: Cluster, signal: AbortSignal): Promise<string> {
  const token = await createBootstrapToken(cluster, '1s', signal);
  await sleepFor(1_500, signal);
  return token;
}

/** Returns whether the host has a kubeconfig for kubelet, which kubeadm join writes. */
export async function hasKubeletKubeconfig({ lab }: Cluster, name: string): Promise<boolean> {
  const script = `for file in ${KUBELET_KUBECONFIGS.join(' ')}; do [ ! -e $file ] || echo $file; done`;
  const { stdout } = await lab.host(name).run(['sh', '-c', script], { timeoutMs: 10_000 });
  return stdout.trim() !== '';
}

/** Creates a new bootstrap token, because the token from kubeadm init may have expired. */
async function createBootstrapToken(cluster: Cluster, ttl: string, signal: AbortSignal): Promise<string> {
  const argv = ['kubeadm', 'token', 'create', '--ttl', ttl];
  return (await firstMaster(cluster).run(argv, { timeoutMs: 20_000, signal })).stdout.trim();
}

async function joinWithSecrets(
  { lab, topology }: Cluster,
  name: string,
  secrets: Omit<JoinSecrets, 'certificateKey'>,
  signal: AbortSignal,
): Promise<void> {
  const profileName = await readCreationMarker(lab);
  const plan = hostsWithRole(topology, 'node').find((node) => node.name === name);
  if (profileName === undefined || !plan)
    throw new HoldfastError(`${name} cannot join: it is not a node of a cluster that holdfast created`);
  const profile = profileByName(profileName);
  // The certificate key is empty, because only joining control-plane nodes need it.
  const context = {
    lab,
    topology: requireDescribedTopology(topology),
    profile,
    secrets: { ...secrets, certificateKey: '' },
    signal,
  };
  await runKubeadmJoin(context, [plan]);
  // kubeadm has written kubelet's configuration anew, which would undo a mistake in the user's own.
  await replaceKubeadmFiles(context, [plan]);
}

/** Sets the node labels that the workload's nodeSelector needs; a rejoined node has lost them. Idempotent. */
export async function labelAllNodes({ lab, topology }: Cluster): Promise<void> {
  await labelNodesWithRole(
    { lab, topology: requireDescribedTopology(topology), signal: new AbortController().signal },
    'node',
  );
}

/** A condition for waitFor: returns undefined if the node is Ready, and "not yet" otherwise. */
export async function whyNodeIsNotReady(cluster: Cluster, name: string): Promise<string | undefined> {
  const { ready } = await cluster.nodeStates();
  return ready.includes(name) ? undefined : 'not yet';
}
