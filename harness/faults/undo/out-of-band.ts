// Support for faults that a host cannot undo itself, because it is off or frozen. The undo runs on the machine that controls the host's
// power.
import type { Power, PowerState } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import type { FaultCall, FaultPlan, HostFaultScripts, InjectionTimeRange } from '../fault.ts';

/** Builds a `Fault.unavailable` method that returns the reason why the power control of a target does not support the action. */
export function requirePowerAction(action: 'off' | 'freeze' | 'reboot') {
  return ({ testbed, targets }: FaultCall): Promise<string | undefined> =>
    Promise.resolve(
      targets.map((target) => testbed.power(target).cannot?.(action)).find((reason) => reason !== undefined),
    );
}

/** Arms the watchdog, and then injects the fault on all targets at once. */
export async function injectOutOfBand(
  { testbed, id, targets, limitMs }: FaultCall,
  action: (power: Power) => Promise<void>,
): Promise<InjectionTimeRange> {
  await testbed.watchdog.arm(id, targets, limitMs);
  const fromNs = process.hrtime.bigint();
  await Promise.all(targets.map((target) => action(testbed.power(target))));
  return { fromNs, toNs: process.hrtime.bigint() };
}

/**
 * Describes the fault for each target. `describe` receives the host's power commands from the topology, or "by the provider" if none are
 * configured.
 */
export function describeOutOfBand(
  { topology, targets }: FaultPlan,
  describe: (commands: { readonly off: string; readonly on: string }) => { inject: string; undo: string },
): readonly HostFaultScripts[] {
  return targets.map((host) => {
    const power = topology.hosts.find(({ name }) => name === host)?.power;
    const { off, on } = power ?? { off: 'by the provider', on: 'by the provider' };
    return { host, ...describe({ off, on }) };
  });
}

/**
 * The hosts are healed before the watchdog is disarmed. If holdfast ends in between, it leaves a harmless watchdog behind instead of a
 * broken host.
 */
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
    // User-defined power commands report no state, so an unreachable host counts as off. A separate ping check confirms that.
    const holds = state === wanted || (wanted === 'off' && state === 'unreachable');
    return { witness: 'power state', holds, detail: `${target} is ${state}` };
  };
}
