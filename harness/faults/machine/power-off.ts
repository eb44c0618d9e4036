// This fault cuts the power of a host: it falls silent, and loses what it has not synced to its disk.
import type { Evidence } from '../../record/events.ts';
import { type Fault, type FaultCall, checkEachTarget } from '../fault.ts';
import { checkNoPingReplies } from '../network/network-evidence.ts';
import {
  checkPowerState,
  describeOutOfBand,
  healOutOfBand,
  requirePowerAction,
} from '../undo/out-of-band.ts';
import { cutPower } from './power-cut.ts';

export const powerOff = {
  name: 'power-off',
  summary:
    'Cuts the power of a host: it falls silent, and loses the writes that it has not synced. Healing switches it on again and waits for its init system.',

  effect: ({ targets }) => ({ hostsDown: targets }),

  unavailable: async (call) => (await requirePowerAction('off')(call)) ?? whyObserverCannotPing(call),

  outside: (plan) =>
    describeOutOfBand(plan, ({ off, on }) => ({
      inject: `power off: ${off}`,
      undo: `power on: ${on}; at the deadline by a watchdog that runs independently of holdfast`,
    })),

  inject: cutPower,

  evidence: checkEachTarget(checkPowerState('off'), checkPingUnanswered),

  remains: checkEachTarget(checkPowerState('off')),

  heal: (call) => healOutOfBand(call, (power) => power.on()),
} as const satisfies Fault;

async function checkPingUnanswered(call: FaultCall, target: string): Promise<Evidence> {
  const { holds } = await checkNoPingReplies(call, call.testbed.observer.name, [target]);
  return {
    witness: 'ping from the observer',
    holds,
    detail: `${target} ${holds ? 'does not answer' : 'answers'}`,
  };
}

async function whyObserverCannotPing({ testbed }: FaultCall): Promise<string | undefined> {
  const { stdout } = await testbed.observer.run(['sh', '-c', 'command -v ping > /dev/null || echo missing']);
  return stdout.trim() === 'missing'
    ? 'the observer has no ping, which confirms that a host is off: install it'
    : undefined;
}
