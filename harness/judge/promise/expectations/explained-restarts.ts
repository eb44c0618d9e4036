// Decides which restarts a fault explains: restarts of its targets, and known consequences on other hosts and processes.
import {
  BALANCER_PROGRAMS,
  type Description,
  type HostRole,
  hostsWithRole,
  isBalancerProgram,
  type ProcessName,
} from '../../../domain/description.ts';
import { distributionLayoutOf, supervisorOf, systemdUnitOf } from '../../../domain/facts.ts';
import type { FaultEffect, ScenarioRecord } from '../../../record/events.ts';
import { VITALS_BOOT_KEY } from '../../../record/vitals-keys.ts';
import { damageFromEffects } from '../../../model/damage.ts';
import { whyGuardStopsKeepalived } from '../../../model/guard.ts';
import { faultLifecycles } from '../../timeline/scenario-view.ts';

/**
 * These programs renew a lease through the API, and exit when that fails for too long (client-go, leaderelection, RenewDeadline;
 * cmd/kube-controller-manager: "leaderelection lost"). They can exit on any host, because their connection may lead to a host that became
 * unreachable, and because kube-vip may have to hand over a lease that it has just taken.
 */
const LEASE_HOLDING_PROGRAMS: readonly string[] = ['kube-controller-manager', 'kube-scheduler', 'kube-vip'];
/** The processes that a lease holder depends on to renew its lease. */
const LEASE_RENEWAL_DEPENDENCIES: readonly ProcessName[] = [
  'kube-apiserver',
  'keepalived',
  'kube-vip',
  'etcd',
  'containerd',
  ...BALANCER_PROGRAMS,
];

/**
 * Returns a function that tests whether the recorded faults explain a restart or exit on a host. `unit` is a name from the vitals event. A
 * fault without a recorded effect explains everything on its target.
 */
export function restartExplanationTest(record: ScenarioRecord): (host: string, unit: string) => boolean {
  const { topology } = record.run;
  const faults = faultLifecycles(record).map(({ prepared }) => prepared);
  const effects = faults.flatMap(({ effect }) => effect ?? []);
  // Consider the damage of each fault alone and of all faults together, because the faults may have overlapped.
  const damages = [effects, ...effects.map((effect) => [effect])].map((some) => damageFromEffects(some));
  return (host, unit) => {
    // The vitals event names the container runtime by its systemd unit, but fault effects always call it containerd.
    const name = unit.replace(/\.service$/, '');
    const what = unit === `${systemdUnitOf('containerd', topology)}.service` ? 'containerd' : name;
    // A unit also exits with any program that it contains. For example, all of k3s exits when its controller-manager loses the lease.
    const contained = topology.cluster.components
      .filter((one) => one.host === host && one.supervisor === 'systemd' && one.unit === name)
      .map(({ program }) => program);
    const parent = distributionLayoutOf(topology).units?.[unitOfProgram(topology, host, what) ?? name];
    const leaseBy = parent?.holdsLease ? ['kube-apiserver'] : [];
    return (
      faults.some(({ effect, target }) =>
        effect
          ? [what, ...contained, ...leaseBy].some((one) => effectExplainsRestart(effect, topology, host, one))
          : host === target,
      ) ||
      (what === 'keepalived' &&
        damages.some((damage) => whyGuardStopsKeepalived(topology, damage, host) !== undefined))
    );
  };
}

function unitOfProgram({ cluster }: Description, host: string, program: string): string | undefined {
  return cluster.components.find((one) => one.host === host && one.program === program)?.unit;
}

function effectExplainsRestart(
  effect: FaultEffect,
  topology: Description,
  host: string,
  what: string,
): boolean {
  const { hostsDown = [], hostsFrozen = [], processesDown = [], cuts = [] } = effect;
  const disturbed = [...hostsFrozen, ...(effect.impaired ?? []).map((poor) => poor.host)];
  // A frozen or impaired host explains process restarts, but not a reboot.
  if (hostsDown.includes(host) || (disturbed.includes(host) && what !== VITALS_BOOT_KEY)) return true;
  const down = processesDown.filter((one) => one.host === host).map(({ process }) => process);
  // One unit can contain several programs, such as all of k3s.
  const units = down.filter((process) => supervisorOf(process, topology, host) === 'systemd');
  const lost: string[] = [...down, ...units.map((process) => systemdUnitOf(process, topology, host))];
  if (lost.includes(what) || (lost.includes('containerd') && needsContainerRuntime(what, topology)))
    return true;

  const hit = [...hostsDown, ...disturbed, ...cuts.flatMap(({ from, to }) => [from, to])];
  const hits = (role: HostRole): boolean =>
    hostsWithRole(topology, role).some(({ name }) => hit.includes(name));
  const servesApi = (name: string): boolean =>
    (['master', 'balancer'] as const).some((role) =>
      hostsWithRole(topology, role).some((one) => one.name === name),
    );
  // Without etcd an apiserver fails its liveness probe and kubelet restarts it. With kubeadm's liveness probe, kubelet also
  // restarts an etcd member that has no quorum.
  const hitsEtcd =
    effect.etcdRefusesWrites === true ||
    hits('etcd') ||
    processesDown.some(({ process }) => process === 'etcd');
  if (what === 'kube-apiserver') return hitsEtcd;
  if (what === 'etcd') return hitsEtcd && supervisorOf('etcd', topology) === 'static-pod';
  const hitsApi =
    hitsEtcd ||
    hits('master') ||
    hits('balancer') ||
    processesDown.some((one) => LEASE_RENEWAL_DEPENDENCIES.includes(one.process) && servesApi(one.host));
  // A balancer's liveness probe may request the API through the balancer, and keepalived may restart the balancer when the VIP moves.
  if (isBalancerProgram(what)) return hitsApi;
  return hitsApi && LEASE_HOLDING_PROGRAMS.includes(what);
}

function needsContainerRuntime(what: string, topology: Description): boolean {
  if (what === 'etcd' || what === 'keepalived' || isBalancerProgram(what))
    return supervisorOf(what, topology) === 'static-pod';
  return ['kubelet', 'kube-apiserver', ...LEASE_HOLDING_PROGRAMS].includes(what);
}
