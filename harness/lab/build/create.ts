// Creates a Kubernetes cluster on existing hosts, or waits for one whose hosts have booted from saved disks.
import { randomBytes } from 'node:crypto';
import { Cluster } from '../../cluster/cluster.ts';
import { createSteadyStatePoller } from '../../cluster/state/steady.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { kubernetesNodeHosts } from '../../domain/description.ts';
import { hasLoopbackEndpoint } from '../../domain/endpoint.ts';
import { requireDescribedTopology } from '../../domain/topology/topology.ts';
import {
  runSteps,
  type RunStepsOptions,
  type StepWithDependencies,
  type StepDuration,
} from '../../util/steps.ts';
import { waitFor } from '../../util/wait.ts';
import type { KubernetesProfile } from '../images/profiles/profile.ts';
import { type ClusterCreationContext, type LabStepContext, runOnEachHost } from './context.ts';
import { randomBootstrapToken } from './kubeadm.ts';
import { writeCreationMarker } from './marker.ts';
import { importImageOnMasters } from './steps/hosts.ts';
import { startObserverBalancer } from './steps/loopback.ts';
import { clusterCreationSteps } from './steps/order.ts';

/** This timeout is much longer than a boot from saved disks takes. After it, the cluster is created from scratch instead. */
const RESTORE_TIMEOUT_MS = 180_000;

/** A kubelet that starts before its runtime exits, and systemd would start it again only after ten seconds. */
const START_WAITING_KUBELET_SCRIPT = `timeout 10 systemctl is-system-running --wait; sleep 0.2
[ "$(systemctl show -p SubState kubelet)" != SubState=auto-restart ] || systemctl restart kubelet`;

/**
 * All hosts boot at the same time, so the kubelets start before the API. Since v1.18 they then back off before they list their pods again
 * (kubernetes/kubernetes#87795), for half a minute on a busy machine. Older kubelets report their static pods a minute late. A kubelet that
 * the boot has not started stays off.
 */
const RESTART_KUBELET_SCRIPT = '! systemctl is-active --quiet kubelet || systemctl restart kubelet';

/**
 * A pod that connects to a Service before kube-proxy has written its rules stays without them until its timeout, which is 30 s for
 * CoreDNS. Without the entry in conntrack, its next SYN gets them.
 */
const FORGET_UNANSWERED_SCRIPT = 'for _ in $(seq 30); do conntrack -D -p tcp --state SYN_SENT; sleep 1; done';

/**
 * Waits for the steady state of a cluster whose hosts have booted from saved disks.
 * @throws StepError, whose cause is a WaitTimeoutError if the cluster does not come back
 */
export async function restoreCluster(
  lab: Testbed,
  options: RunStepsOptions & Pick<ClusterCreationContext, 'endpointImage'>,
): Promise<readonly StepDuration[]> {
  const steady: StepWithDependencies<Testbed> = {
    name: 'cluster steady again',
    needs: [],
    timeoutMs: 3 * RESTORE_TIMEOUT_MS,
    run: async (_, signal) => {
      const limit = { timeoutMs: RESTORE_TIMEOUT_MS, intervalMs: 500, signal };
      const place = { lab, topology: requireDescribedTopology(lab.descriptor.topology), signal };
      await importImageOnMasters(place, options.endpointImage);
      await runOnNodes(place, START_WAITING_KUBELET_SCRIPT);
      if (hasLoopbackEndpoint(place.topology)) await startObserverBalancer(place);
      const cluster = await Cluster.attach(lab);
      try {
        await waitFor('the API', limit, async () => {
          const missing = await cluster.vipError();
          if (missing !== undefined) return { missing };
          await cluster.endLeadership();
          return { done: undefined };
        });
        await runOnNodes(place, RESTART_KUBELET_SCRIPT);
        await whileOnNodes(place, FORGET_UNANSWERED_SCRIPT, () =>
          waitFor('steady state', limit, createSteadyStatePoller(cluster)),
        );
      } finally {
        cluster.close();
      }
    },
  };
  return runSteps([steady], lab, options);
}

/** The script only saves time, so it may fail. */
async function whileOnNodes(
  place: LabStepContext,
  script: string,
  work: () => Promise<unknown>,
): Promise<void> {
  const ended = new AbortController();
  const running = runOnNodes({ ...place, signal: ended.signal }, script).catch(() => undefined);
  try {
    await work();
  } finally {
    ended.abort();
    await running;
  }
}

async function runOnNodes(place: LabStepContext, script: string): Promise<void> {
  await runOnEachHost(place, kubernetesNodeHosts(place.topology), (host) =>
    host.run(['sh', '-c', script], { timeoutMs: RESTORE_TIMEOUT_MS, signal: place.signal }),
  );
}

/**
 * Creates the cluster and returns the duration of each step.
 * @throws StepError with host, command and output
 */
export async function createCluster(
  lab: Testbed,
  profile: KubernetesProfile,
  options: RunStepsOptions & Pick<ClusterCreationContext, 'endpointImage' | 'userPods'>,
): Promise<readonly StepDuration[]> {
  const context = creationContext(lab, profile, options);
  const times = await runSteps(clusterCreationSteps(context.topology), context, options);
  await writeCreationMarker(lab, profile.name);
  return times;
}

export function creationContext(
  lab: Testbed,
  profile: KubernetesProfile,
  {
    endpointImage,
    userPods,
    sequential = false,
  }: Pick<ClusterCreationContext, 'endpointImage' | 'userPods' | 'sequential'>,
): Omit<ClusterCreationContext, 'signal'> {
  const topology = requireDescribedTopology(lab.descriptor.topology);
  const secrets = { bootstrapToken: randomBootstrapToken(), certificateKey: randomBytes(32).toString('hex') };
  return { lab, topology, profile, secrets, endpointImage, userPods, sequential };
}
