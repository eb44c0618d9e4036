// Builds holdfast's own cluster behind the VIP and the balancer that the user's commands have set up.
import { endpointBalancerHosts } from '../../domain/endpoint.ts';
import { suppliedPrograms } from '../../domain/topology/owners.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { explainError, HoldfastError, UsageError } from '../../util/errors.ts';
import { runSteps, type RunStepsOptions, type StepDuration, StepError } from '../../util/steps.ts';
import {
  type ClusterCreationContext,
  firstMaster,
  type LabStepContext,
  runOnEachHost,
} from '../build/context.ts';
import { clusterCreationSteps } from '../build/steps/order.ts';
import { holdBackVipPods } from '../build/steps/vip.ts';
import { quoteLogs } from './readiness.ts';

/** With this preset, the steps that start a unit leave it as the commands did at boot. They start keepalived when the API answers. */
const HAND_OVER_SCRIPT = `mkdir -p /run/systemd/system-preset
for unit in keepalived kubelet containerd; do
  systemctl is-enabled --quiet $unit 2> /dev/null || echo "disable $unit.service"
done > /run/systemd/system-preset/00-holdfast.preset
systemctl stop keepalived 2> /dev/null || true`;

/** Returns why holdfast adds no cluster, or undefined if it may. */
export function whyNoSuppliedCluster(
  { os, supply, provision }: Topology,
  hasMissedDownload: boolean,
): string | undefined {
  if (os !== undefined) return 'with os, the commands must install all of it';
  if (supply)
    return supply.includes('cluster')
      ? undefined
      : `add what is missing, or ask for holdfast's with supply: [${[...supply, 'cluster'].join(', ')}]`;
  if (hasMissedDownload)
    return 'holdfast adds its own cluster after a failed download only with supply: [cluster]';
  return (
    provision?.open &&
    'for holdfast to add its own cluster, name the vip and the roles of all hosts in the topology'
  );
}

export async function noClusterError(
  { lab, topology, signal }: LabStepContext,
  hint: string,
): Promise<UsageError> {
  // On a machine image, kubelet fails until it has a cluster.
  const logs = topology.os === undefined || !lab.hosts[0] ? [] : await quoteLogs(lab.hosts[0], signal);
  return new UsageError(['your commands left no cluster: no host runs an apiserver', ...logs].join('\n'), {
    hint,
  });
}

/** @returns the context for the cluster, whose kubelet must use the cgroup driver of the hosts' containerd */
export async function handOver(
  context: ClusterCreationContext,
): Promise<Pick<ClusterCreationContext, 'profile'>> {
  const { topology, profile, signal } = context;
  const packages = suppliedPrograms(topology)
    .map((part) => (part === 'balancer' ? 'haproxy' : part))
    .join(' ');
  const install = `apt-get -q update && apt-get -qy install ${packages} && systemctl stop ${packages}`;
  await runOnEachHost(context, packages === '' ? [] : endpointBalancerHosts(topology), (host) =>
    host.run(['sh', '-c', install], { signal, timeoutMs: 300_000 }),
  );
  await holdBackVipPods(context);
  await runOnEachHost(context, topology.hosts, (host) =>
    host.run(['sh', '-c', HAND_OVER_SCRIPT], { signal }),
  );
  const { stdout } = await firstMaster(context).run(['containerd', 'config', 'dump'], { signal });
  const cgroupDriver = /SystemdCgroup = true/.test(stdout) ? 'systemd' : 'cgroupfs';
  return { profile: { ...profile, kubelet: { ...profile.kubelet, cgroupDriver } } };
}

export async function createSuppliedCluster(
  context: ClusterCreationContext,
  options: RunStepsOptions,
): Promise<readonly StepDuration[]> {
  // The commands have started the user's own units, or else should have.
  const left = context.topology.haproxy ? undefined : 'services started';
  const steps = clusterCreationSteps(context.topology)
    .filter(({ name }) => name !== left)
    .map((step) => ({ ...step, needs: step.needs.filter((name) => name !== left) }));
  try {
    return await runSteps(steps, context, options);
  } catch (thrown) {
    if (!(thrown instanceof StepError) || thrown.cause instanceof UsageError) throw thrown;
    // A unit or a setting of the commands can keep kubelet or containerd from starting.
    const reason = explainError(thrown);
    const host = context.lab.hosts.find(({ name }) => reason.includes(` ${name}: `)) ?? firstMaster(context);
    const logs = await quoteLogs(host, context.signal, ['kube-*', 'etcd-*']).catch(() => []);
    const lines = ["holdfast's cluster does not start on the hosts that your commands left", ...logs];
    throw new HoldfastError(lines.join('\n'), { cause: thrown });
  }
}
