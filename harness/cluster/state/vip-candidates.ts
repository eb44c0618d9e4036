// Tells which of the hosts that may hold the VIP are able to, and which one should.
import { type Description, type HostPlan, vipCandidateHosts } from '../../domain/description.ts';
import { supervisorOf } from '../../domain/facts.ts';
import { effectivePriority, electVrrpMaster } from '../../domain/vrrp.ts';
import { isRunningInVitals } from '../../record/vitals-keys.ts';
import type { Cluster } from '../cluster.ts';
import type { HostStates } from './host-state.ts';

export type VipProgram = 'keepalived' | 'kube-vip';

/** Leaves out the hosts on which the user's commands never installed the program: waiting does not help, and the survey reports them. */
export function candidatesWithout(
  program: VipProgram,
  topology: Description,
  hosts: HostStates,
): readonly HostPlan[] {
  const key = supervisorOf(program, topology) === 'systemd' ? `${program}.service` : program;
  const installed = topology.cluster.components.flatMap((one) => (one.program === program ? one.host : []));
  return vipCandidateHosts(topology)
    .filter(({ name }) => !topology.provision || installed.includes(name))
    .filter(({ name }) => !isRunningInVitals(hosts.get(name)?.lives[key]));
}

/**
 * Returns the node that should hold the VIP while all control-plane nodes are healthy. Returns undefined if any node may hold it, because
 * keepalived does not preempt or several nodes share the highest priority.
 */
export async function findPreferredVipHolder(
  cluster: Cluster,
  hosts: HostStates,
): Promise<string | undefined> {
  const instances = await cluster.vrrpInstances(hosts);
  const best = electVrrpMaster(instances);
  if (!best?.preempt) return undefined;
  const equals = instances.filter((one) => effectivePriority(one) === effectivePriority(best));
  return equals.length === 1 ? best.host : undefined;
}
