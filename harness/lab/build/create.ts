// The steps that create a Kubernetes cluster on existing hosts, with their dependencies.
import { randomBytes } from 'node:crypto';
import { Cluster } from '../../cluster/cluster.ts';
import { createSteadyStatePoller } from '../../cluster/state/steady.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { kubernetesNodeHosts, hostsWithRole } from '../../domain/description.ts';
import { type DescribedTopology, requireDescribedTopology } from '../../domain/topology/topology.ts';
import {
  runSteps,
  type RunStepsOptions,
  type StepWithDependencies,
  type StepDuration,
} from '../../util/steps.ts';
import { waitFor } from '../../util/wait.ts';
import type { KubernetesProfile } from '../images/profiles/profile.ts';
import { type ClusterCreationContext, runOnEachHost } from './context.ts';
import { randomBootstrapToken } from './kubeadm.ts';
import { writeCreationMarker } from './marker.ts';
import * as controlPlane from './steps/control-plane.ts';
import { deployDns } from './steps/dns.ts';
import { startEtcd } from './steps/etcd.ts';
import { startGuards } from './steps/guard.ts';
import { configureHosts, importImageOnMasters, verifyContainerd } from './steps/hosts.ts';
import * as kubeVip from './steps/kube-vip.ts';
import * as services from './steps/services.ts';

/** This timeout is much longer than a boot from saved disks takes. After it, the cluster is created from scratch instead. */
const RESTORE_TIMEOUT_MS = 120_000;
/** A bash script that waits until the apiserver in kubelet.conf accepts connections, and then restarts kubelet. */
const RESTART_KUBELET_SCRIPT = `server=$(sed -n 's|.*server.*https://\\([^"]*\\).*|\\1|p' /etc/kubernetes/kubelet.conf)
until : > "/dev/tcp/\${server%:*}/\${server##*:}"; do sleep 0.2; done 2> /dev/null
systemctl restart kubelet`;

type ClusterStep = StepWithDependencies<Omit<ClusterCreationContext, 'signal'>>;

function defineStep(
  name: string,
  needs: readonly string[],
  timeoutS: number,
  work: (context: ClusterCreationContext) => Promise<void>,
): ClusterStep {
  const run: ClusterStep['run'] = (context, signal) => work({ ...context, signal });
  return { name, needs, timeoutMs: timeoutS * 1000, run };
}

const CLUSTER_STEPS: readonly ClusterStep[] = [
  defineStep('hosts configured', [], 120, configureHosts),
  defineStep('containerd running', ['hosts configured'], 120, async (context) => {
    await verifyContainerd(context);
    await importImageOnMasters(context, context.endpointImage);
  }),
  defineStep('etcd running', ['hosts configured'], 180, startEtcd),
  defineStep('VIP bound to the first master', ['hosts configured'], 60, controlPlane.bindVip),
  defineStep(
    'keepalived on the first master',
    ['VIP bound to the first master'],
    120,
    services.startFirstKeepalived,
  ),
  defineStep('first master prepared', ['containerd running'], 190, controlPlane.prepareFirstMaster),
  defineStep(
    'first master initialized',
    ['first master prepared', 'etcd running', 'keepalived on the first master'],
    430,
    controlPlane.initializeControlPlane,
  ),
  defineStep('nodes joined', ['first master initialized'], 120, controlPlane.joinNodes),
  defineStep('other masters joined', ['first master initialized'], 120, controlPlane.joinMasters),
  defineStep('nodes labelled', ['nodes joined'], 90, (context) =>
    controlPlane.labelNodesWithRole(context, 'node'),
  ),
  defineStep('masters labelled', ['other masters joined'], 90, (context) =>
    controlPlane.labelNodesWithRole(context, 'master'),
  ),
  defineStep('keepalived on the other masters', ['other masters joined'], 120, services.startOtherKeepalived),
  defineStep('leader election verified', ['other masters joined'], 190, controlPlane.verifyLeaderElection),
  defineStep('VIP answering', ['keepalived on the other masters'], 90, services.verifyVip),
  defineStep('all hosts Ready', ['nodes labelled', 'masters labelled'], 120, controlPlane.awaitHostsReady),
  defineStep('kube-proxy on every host', ['all hosts Ready'], 200, controlPlane.awaitKubeProxy),
  // The workload waits for all hosts, because otherwise all its pods would be scheduled on the first worker that becomes Ready.
  defineStep('workload deployed', ['all hosts Ready'], 30, services.deployWorkload),
  defineStep('workload answering', ['workload deployed'], 120, services.verifyWorkload),
];

/**
 * With kube-vip, a dependency on a step on the left becomes a dependency on the step on the right. kubeadm init uses the VIP that holdfast
 * has bound by hand; all later steps that need the VIP wait for kube-vip.
 */
const KUBE_VIP_STEP_DEPENDENCIES: Readonly<Record<string, string>> = {
  'keepalived on the first master': 'VIP bound to the first master',
  'first master initialized': 'kube-vip on the first master',
  'keepalived on the other masters': 'kube-vip on the other masters',
};

/** These steps are left out for a cluster with kube-vip. */
const KEEPALIVED_STEP_NAMES = ['keepalived on the first master', 'keepalived on the other masters'];

/** Each of these steps is inserted into the list after its first dependency. */
const KUBE_VIP_STEPS: readonly ClusterStep[] = [
  defineStep('kube-vip on the first master', ['first master initialized'], 120, kubeVip.startFirstKubeVip),
  defineStep('kube-vip on the other masters', ['other masters joined'], 30, kubeVip.startOtherKubeVips),
];

/**
 * Returns the steps for a topology in which keepalived starts after kubeadm init. kubeadm init uses the VIP that holdfast has bound by
 * hand; all later steps that need the VIP wait for keepalived.
 */
function stepsWithLateKeepalived(): readonly ClusterStep[] {
  const [first, initialized] = ['keepalived on the first master', 'first master initialized'];
  const instead: Readonly<Record<string, string>> = {
    [first]: 'VIP bound to the first master',
    [initialized]: first,
  };
  const late = defineStep(first, [initialized], 120, async (context) => {
    await controlPlane.unbindVip(context);
    await services.startFirstKeepalived(context);
  });
  return CLUSTER_STEPS.filter(({ name }) => name !== first).flatMap((one) => [
    { ...one, needs: one.needs.map((name) => instead[name] ?? name) },
    ...(one.name === initialized ? [late] : []),
  ]);
}

function stepsForVipManager(topology: DescribedTopology): readonly ClusterStep[] {
  if (controlPlane.startsKeepalivedLate(topology)) return stepsWithLateKeepalived();
  if (!topology.kubeVip) return CLUSTER_STEPS;
  const common = CLUSTER_STEPS.filter(({ name }) => !KEEPALIVED_STEP_NAMES.includes(name));
  return common.flatMap((one) => [
    { ...one, needs: one.needs.map((name) => KUBE_VIP_STEP_DEPENDENCIES[name] ?? name) },
    ...KUBE_VIP_STEPS.filter(({ needs: [first] }) => first === one.name),
  ]);
}

/** These steps are left out for a cluster without workers. */
const WORKER_STEP_NAMES = ['workload deployed', 'nodes joined', 'nodes labelled', 'workload answering'];

/** Returns the common creation steps, plus the optional steps that the topology enables. */
export function clusterCreationSteps(topology: DescribedTopology): readonly ClusterStep[] {
  const { guard, dns = 'none' } = topology;
  const steps = [...stepsForVipManager(topology)];
  const needsOfGuard = ['keepalived on the other masters', 'all hosts Ready'];
  if (guard === 'on') steps.push(defineStep('guard on every master', needsOfGuard, 30, startGuards));
  const needsOfDns = ['all hosts Ready', 'workload answering'];
  if (dns !== 'none') steps.push(defineStep('DNS answering', needsOfDns, 120, deployDns));
  if (hostsWithRole(topology, 'node').length > 0) return steps;
  const withoutWorkerSteps = (names: readonly string[]): readonly string[] =>
    names.filter((name) => !WORKER_STEP_NAMES.includes(name));
  const kept = withoutWorkerSteps(steps.map(({ name }) => name));
  return steps
    .filter(({ name }) => kept.includes(name))
    .map((one) => ({ ...one, needs: withoutWorkerSteps(one.needs) }));
}

/** Waits for the steady state of a cluster whose hosts have booted from saved disks. */
export async function restoreCluster(
  lab: Testbed,
  options: RunStepsOptions & Pick<ClusterCreationContext, 'endpointImage'>,
): Promise<readonly StepDuration[]> {
  const steady: StepWithDependencies<Testbed> = {
    name: 'cluster steady again',
    needs: [],
    timeoutMs: RESTORE_TIMEOUT_MS,
    run: async (_, signal) => {
      const limit = { timeoutMs: RESTORE_TIMEOUT_MS, intervalMs: 500, signal };
      await importImageOnMasters(
        { lab, topology: requireDescribedTopology(lab.descriptor.topology), signal },
        options.endpointImage,
      );
      const cluster = await Cluster.attach(lab);
      try {
        const leadership = waitFor('the API', limit, async () => {
          await cluster.endLeadership();
          return { done: undefined };
        });
        await Promise.all([leadership, restartKubelets(lab, signal)]);
        await waitFor('steady state', limit, createSteadyStatePoller(cluster));
      } finally {
        cluster.close();
      }
    },
  };
  return runSteps([steady], lab, options);
}

/**
 * Restarts each kubelet as soon as the API is up. All hosts boot at the same time, so the kubelets start before the API. Since v1.18 they
 * then back off before they list their pods again (kubernetes/kubernetes#87795), for half a minute on a busy machine. Older kubelets report
 * their static pods a minute late.
 */
async function restartKubelets(lab: Testbed, signal: AbortSignal): Promise<void> {
  const topology = requireDescribedTopology(lab.descriptor.topology);
  const argv = ['bash', '-c', RESTART_KUBELET_SCRIPT];
  const limit = { timeoutMs: RESTORE_TIMEOUT_MS, signal };
  await runOnEachHost({ lab, topology, signal }, kubernetesNodeHosts(topology), (host) =>
    host.run(argv, limit),
  );
}

/**
 * Creates the cluster and returns the duration of each step.
 * @throws StepError with host, command and output
 */
export async function createCluster(
  lab: Testbed,
  profile: KubernetesProfile,
  options: RunStepsOptions & Pick<ClusterCreationContext, 'endpointImage'>,
): Promise<readonly StepDuration[]> {
  const topology = requireDescribedTopology(lab.descriptor.topology);
  const { endpointImage } = options;
  const secrets = { bootstrapToken: randomBootstrapToken(), certificateKey: randomBytes(32).toString('hex') };
  const sequential = options.sequential === true;
  const context = { lab, topology, profile, secrets, endpointImage, sequential };
  const times = await runSteps(clusterCreationSteps(topology), context, options);
  await writeCreationMarker(lab, profile.name);
  return times;
}
