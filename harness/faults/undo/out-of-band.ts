// Faults that the host cannot undo itself, because it is off or frozen. The undo runs where its power is controlled.
import type { Power, PowerState } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import type { FaultCall, FaultPlan, HostAction, InjectionTime } from '../fault.ts';

/** For Fault.unavailable: the reason why the power control of a target does not support the operation. */
export function unsupportedByPower(action: 'off' | 'freeze' | 'reboot') {
  return ({ testbed, targets }: FaultCall): Promise<string | undefined> =>
    Promise.resolve(
      targets.map((target) => testbed.power(target).cannot?.(action)).find((reason) => reason !== undefined),
    );
}

/** Arms the watchdog, then injects on all targets at once. */
export async function injectOutOfBand(
  { testbed, id, targets, limitMs }: FaultCall,
  action: (power: Power) => Promise<void>,
): Promise<InjectionTime> {
  await testbed.watchdog.arm(id, targets, limitMs);
  const fromNs = process.hrtime.bigint();
  await Promise.all(targets.map((target) => action(testbed.power(target))));
  return { fromNs, toNs: process.hrtime.bigint() };
}

/** Describes the fault for each target; `off` and `on` are the power commands of the topology, if configured. */
export function describeOutOfBand(
  { topology, targets }: FaultPlan,
  describe: (commands: { readonly off: string; readonly on: string }) => { inject: string; undo: string },
): readonly HostAction[] {
  return targets.map((host) => {
    const power = topology.hosts.find(({ name }) => name === host)?.power;
    const { off, on } = power ?? { off: 'by the provider', on: 'by the provider' };
    return { host, ...describe({ off, on }) };
  });
}

/** Heals before disarming: if holdfast ends in between, a watchdog is left over, not a broken host. */
export async function healOutOfBand(
  { testbed, id, targets }: FaultCall,
  restore: (power: Power) => Promise<void>,
): Promise<void> {
  await Promise.all(targets.map((target) => restore(testbed.power(target))));
  await testbed.watchdog.disarm(id);
}

export function checkPowerState(wanted: PowerState) {
  return async ({ testbed }: FaultCall, target: string): Promise<Evidence> => {
    const state = await testbed.power(target).state();
    // Power commands report no state, so an unreachable host counts as off. The ping confirms it.
    const holds = state === wanted || (wanted === 'off' && state === 'unreachable');
    return { witness: 'power state', holds, detail: `${target} is ${state}` };
  };
}
