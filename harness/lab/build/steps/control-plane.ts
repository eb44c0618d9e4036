// Runs kubeadm init on the first control-plane node. The other hosts then join through the VIP.
import { createHash, X509Certificate } from 'node:crypto';
import { parseAllDocuments } from 'yaml';
import { valueAtPath } from '../../../config/located-yaml.ts';
import type { Host } from '../../../hosts/host.ts';
import { kubernetesNodeHosts, type HostPlan, hostsWithRole } from '../../../domain/description.ts';
import { scaleTimeout } from '../../../util/timeout-scale.ts';
import { waitFor } from '../../../util/wait.ts';
import {
  type ClusterCreationContext,
  firstMaster,
  firstMasterPlan,
  kubectl,
  runOnEachHost,
  otherMasters,
  type LabStepContext,
} from '../context.ts';
import { initConfiguration, joinConfiguration } from '../kubeadm.ts';
import { podPatches } from '../pod-patches.ts';
import { runWatchingPrograms } from '../user-files/rejections.ts';
import { signClusterInfo } from './cluster-info.ts';
import { withEndpointForJoin } from './loopback.ts';

const KUBEADM_CONFIG_PATH = '/run/kubeadm.yaml';
const EARLY_INIT_PHASES = ['certs all', 'kubeconfig all', 'control-plane all', 'kubelet-start'];

/**
 * Runs the phases of kubeadm init that need neither etcd nor the VIP while etcd starts. This also hides the five seconds
 * that an old kubelet spends looking for Docker (cAdvisor).
 */
export async function prepareFirstMaster(context: ClusterCreationContext): Promise<void> {
  const { topology, profile, secrets, signal } = context;
  const host = firstMaster(context);
  const configuration = initConfiguration(topology, firstMasterPlan(topology), profile, secrets);
  await uploadKubeadmConfig(context, host, configuration);
  const phases = EARLY_INIT_PHASES.map(
    (phase) => `kubeadm init phase ${phase} --config ${KUBEADM_CONFIG_PATH}`,
  );
  await host.run(['sh', '-eu', '-s'], { stdin: phases.join('\n'), timeoutMs: 180_000, signal });
}

export async function initializeControlPlane(context: ClusterCreationContext): Promise<void> {
  const host = firstMaster(context);
  const prepared = EARLY_INIT_PHASES.map((phase) => phase.replace(' all', ''));
  const skipped = skipPhasesFlag(context, [...prepared, 'addon/coredns']);
  const argv = ['kubeadm', 'init', '--config', KUBEADM_CONFIG_PATH, '--upload-certs', skipped];
  const { stdout } = await runWatchingPrograms(context, host, (signal) =>
    host.run(argv, { timeoutMs: 420_000, signal }),
  );
  if (!stdout.includes('initialized successfully')) {
    throw new Error(`${host.name}: kubeadm init exited with 0 but did not report success:\n${stdout}`);
  }
  await signClusterInfo(context);
}

/**
 * Labels the nodes with their role, as in chapter 3.3.6 of the design document. The document's typo is corrected: it labels
 * "10-10-102-91.node", but that host's name ends in ".master". A host with both roles counts as a worker, so that it runs the workload.
 */
export async function labelNodesWithRole(context: LabStepContext, role: 'master' | 'node'): Promise<void> {
  const names = hostsWithRole(context.topology, role)
    .filter(({ roles, isNode = true }) => isNode && (role === 'node' || !roles.includes('node')))
    .map(({ name }) => name);
  if (names.length === 0) return;
  const words = ['label', '--overwrite', 'node', ...names, `kubeadm.alpha.kubernetes.io/role=${role}`];
  const limit = { timeoutMs: 80_000, signal: context.signal };
  // The command is retried, because newer versions of kubeadm join exit before kubelet has registered the node.
  await waitFor(`nodes ${names.join(', ')}`, limit, async (signal) => {
    await kubectl(context, words, { signal });
    return { done: undefined };
  });
}

export async function awaitHostsReady(context: ClusterCreationContext): Promise<void> {
  const nodes = kubernetesNodeHosts(context.topology).map((plan) => `node/${plan.name}`);
  await kubectl(context, ['wait', '--for=condition=Ready', `--timeout=${scaleTimeout(100_000)}ms`, ...nodes]);
}

export async function awaitKubeProxy(context: ClusterCreationContext): Promise<void> {
  const rollout = ['rollout', 'status', `--timeout=${scaleTimeout(180_000)}ms`, 'daemonset/kube-proxy'];
  await runWatchingPrograms(context, firstMaster(context), (signal) =>
    kubectl(context, ['--namespace', 'kube-system', ...rollout], { timeoutMs: 190_000, signal }),
  );
}

/** Checks that every control-plane node takes part in each leader election, and that one of these nodes is the leader. */
export async function verifyLeaderElection(context: ClusterCreationContext): Promise<void> {
  const { topology, profile, signal } = context;
  const { resource, namespace } = profile.leaderElection;
  const masters = hostsWithRole(topology, 'master');
  for (const component of ['kube-controller-manager', 'kube-scheduler']) {
    const manifest = `/etc/kubernetes/manifests/${component}.yaml`;
    const argv = ['grep', '-q', '--', '--leader-elect=true', manifest];
    await runOnEachHost(context, masters, (host) => host.run(argv, { signal }));
    const holder = ['get', `${resource}/${component}`, '--output', 'jsonpath={.spec.holderIdentity}'];
    // On a slow host, the first leader may lose its lease again while other programs start.
    await waitFor(`the leader of ${component}`, { timeoutMs: 90_000, signal }, async () => {
      const { stdout } = await kubectl(context, ['--namespace', namespace, ...holder]);
      if (masters.some(({ name }) => stdout.startsWith(`${name}_`))) return { done: undefined };
      const names = masters.map(({ name }) => name).join(', ');
      return { missing: `its ${resource} is held by "${stdout}", expected one of ${names}` };
    });
  }
}

export async function joinMasters(context: ClusterCreationContext): Promise<void> {
  const masters = otherMasters(context);
  if (context.profile.kubelet.asksOwnApiServer) await issueKubeletCredentials(context, masters);
  // etcd accepts only one new member at a time.
  await runKubeadmJoin(context.topology.hasEtcdPods ? { ...context, sequential: true } : context, masters);
}

/**
 * Creates kubelet.conf for joining control-plane nodes in advance. Otherwise kubelet would request its certificate from the apiserver on
 * its own host, which has not started yet, and would retry with a growing back-off.
 */
async function issueKubeletCredentials(
  context: ClusterCreationContext,
  masters: readonly HostPlan[],
): Promise<void> {
  const { topology, profile, secrets, signal } = context;
  const first = firstMaster(context);
  await runOnEachHost(context, masters, async (host, plan) => {
    const folder = `/run/kubelet-of-${plan.name}`;
    const configuration = initConfiguration(topology, plan, profile, secrets);
    await first.upload(`${folder}/kubeadm.yaml`, configuration, { mode: 0o600 });
    const phase = 'kubeadm init phase kubeconfig kubelet --config kubeadm.yaml --kubeconfig-dir .';
    await first.run(['sh', '-euc', `cd ${folder}\n${phase}`], { timeoutMs: 20_000, signal });
    const credentials = await first.download(`${folder}/kubelet.conf`);
    await first.run(['rm', '-r', folder], { signal });
    await host.upload('/etc/kubernetes/kubelet.conf', credentials, { mode: 0o600 });
  });
}

export async function joinNodes(context: ClusterCreationContext): Promise<void> {
  const workers = hostsWithRole(context.topology, 'node').filter(({ roles }) => !roles.includes('master'));
  await runKubeadmJoin(context, workers);
}

/** Runs kubeadm join on the hosts, through the VIP. */
export async function runKubeadmJoin(
  context: ClusterCreationContext,
  hosts: readonly HostPlan[],
): Promise<void> {
  const { topology, profile, secrets } = context;
  const caCertHash = caPublicKeyHash(await firstMaster(context).download('/etc/kubernetes/pki/ca.crt'));
  const argv = ['kubeadm', 'join', '--config', KUBEADM_CONFIG_PATH, skipPhasesFlag(context)];
  await runOnEachHost(context, hosts, async (host, plan) => {
    const configuration = joinConfiguration(topology, plan, profile, secrets, caCertHash);
    await uploadKubeadmConfig(context, host, configuration);
    await withEndpointForJoin(context, host, () =>
      runWatchingPrograms(context, host, (joinSignal) =>
        host.run(argv, { timeoutMs: 110_000, signal: joinSignal }),
      ),
    );
  });
}

async function uploadKubeadmConfig(
  { profile, topology }: ClusterCreationContext,
  host: Host,
  configuration: string,
): Promise<void> {
  const folder = valueAtPath(parseAllDocuments(configuration)[0]?.toJS(), ['patches', 'directory']);
  const patches = podPatches(
    profile,
    topology,
    typeof folder === 'string' && folder !== '' ? folder : undefined,
  );
  const files = [[KUBEADM_CONFIG_PATH, configuration], ...patches] as const;
  await Promise.all(files.map(([path, content]) => host.upload(path, content, { mode: 0o600 })));
}

function skipPhasesFlag({ profile }: ClusterCreationContext, more: readonly string[] = []): string {
  return `--skip-phases=${[...profile.kubeadm.skipPhases, ...more].join(',')}`;
}

/** Returns the SHA-256 hash of the CA's public key in kubeadm's format. Joining hosts use the hash to verify the cluster. */
function caPublicKeyHash(certificate: Buffer): string {
  const publicKey = new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' });
  return `sha256:${createHash('sha256').update(publicKey).digest('hex')}`;
}
