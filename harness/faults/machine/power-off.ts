// This fault cuts the power of a host: all its processes end at once, without a clean shutdown.
import type { Evidence } from '../../record/events.ts';
import { type Fault, type FaultCall, onEachTarget } from '../fault.ts';
import { checkNoAnswers } from '../network/network-evidence.ts';
import {
  checkPowerState,
  describeOutOfBand,
  healOutOfBand,
  injectOutOfBand,
  unsupportedByPower,
} from '../undo/out-of-band.ts';

export const powerOff = {
  name: 'power-off',
  summary: 'Cuts the power of a host. Healing switches it on again and waits for its init system.',

  effect: ({ targets }) => ({ hostsDown: targets }),

  unavailable: async (call) => (await unsupportedByPower('off')(call)) ?? lacksPing(call),

  outside: (plan) =>
    describeOutOfBand(plan, ({ off, on }) => ({
      inject: `power off: ${off}`,
      undo: `power on: ${on}; at the time limit by a watchdog that runs independently of holdfast`,
    })),

  inject: (call) => injectOutOfBand(call, (power) => power.off()),

  evidence: onEachTarget(checkPowerState('off'), checkPing),

  remains: onEachTarget(checkPowerState('off')),

  heal: (call) => healOutOfBand(call, (power) => power.on()),
} as const satisfies Fault;

async function checkPing(call: FaultCall, target: string): Promise<Evidence> {
  const { holds } = await checkNoAnswers(call, call.testbed.observer.name, [target]);
  return {
    witness: 'ping from the observer',
    holds,
    detail: `${target} ${holds ? 'does not answer' : 'answers'}`,
  };
}

async function lacksPing({ testbed }: FaultCall): Promise<string | undefined> {
  const { stdout } = await testbed.observer.run(['sh', '-c', 'command -v ping > /dev/null || echo missing']);
  return stdout.trim() === 'missing'
    ? 'the observer has no ping, which confirms that a host is off: install it'
    : undefined;
}
