// This fault reboots a host. The fault is healed once the host has booted.
import { distributionLayoutOf } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { asError } from '../../util/errors.ts';
import { waitFor } from '../../util/wait.ts';
import { type Fault, type FaultCall, checkEachTarget } from '../fault.ts';
import {
  describeOutOfBand,
  healOutOfBand,
  injectOutOfBand,
  requirePowerAction,
} from '../undo/out-of-band.ts';
import { cutPower } from './power-cut.ts';

const ORDERLY_SHUTDOWN = 'orderly';
/**
 * The evidence check waits at least this long for the boot. For machines that boot slowly, the fault's time limit applies if it is longer.
 */
const MIN_BOOT_TIMEOUT_MS = 30_000;

export const reboot = {
  name: 'reboot',
  summary: 'Reboots a host. Healing waits for its init system.',
  parameters: {
    how: {
      summary: 'with a clean shutdown (orderly) or a short power cut (reset)',
      default: ORDERLY_SHUTDOWN,
      values: [ORDERLY_SHUTDOWN, 'reset'],
    },
  },

  effect: ({ targets, params }) => ({
    hostsDown: targets,
    hostsComeBack: targets,
    // In a clean shutdown keepalived releases the VIP, so the standby does not have to wait for missed VRRP adverts.
    ...(params['how'] === ORDERLY_SHUTDOWN && {
      processesDown: targets.map((host) => ({
        host,
        process: 'keepalived' as const,
        how: 'stopped' as const,
        comesBack: true as const,
      })),
    }),
  }),

  unavailable(call) {
    const { shutsDownOnlyBy } = distributionLayoutOf(call.topology);
    return call.params['how'] === ORDERLY_SHUTDOWN && shutsDownOnlyBy
      ? Promise.resolve(`only ${shutsDownOnlyBy} shuts a host down cleanly; how=reset cuts its power instead`)
      : requirePowerAction('reboot')(call);
  },

  outside: (plan) =>
    describeOutOfBand(plan, ({ off, on }) => ({
      inject: plan.params['how'] === ORDERLY_SHUTDOWN ? 'clean shutdown' : `short power cut: ${off}`,
      undo: `power on, immediately: ${on}; healing waits for its init system`,
    })),

  async inject(call) {
    await Promise.all(call.targets.map((target) => writeBootMarker(call, target)));
    const injected = await (call.params['how'] === ORDERLY_SHUTDOWN
      ? injectOutOfBand(call, (power) => power.shutDown())
      : cutPower(call));
    // The power-on is not awaited, so that the scenario continues while the hosts boot. Healing switches the hosts on again and reports any
    // error.
    for (const target of call.targets) {
      call.testbed
        .power(target)
        .on()
        .catch(() => undefined);
    }
    return injected;
  },

  evidence: checkEachTarget(checkRebooted),

  async heal(call) {
    await healOutOfBand(call, (power) => power.on());
    // The boot marker is still there if holdfast ended before the host rebooted.
    await Promise.all(
      call.targets.map((target) =>
        call.testbed.host(target).run(['rm', '-f', bootMarkerPath(call)], { timeoutMs: 10_000 }),
      ),
    );
  },
} as const satisfies Fault;

/** Writes a marker file to /run. A reboot empties /run, so a missing marker proves the reboot. */
async function writeBootMarker(call: FaultCall, target: string): Promise<void> {
  await call.testbed.host(target).upload(bootMarkerPath(call), 'of the boot before\n');
}

function bootMarkerPath({ id }: FaultCall): string {
  return `/run/holdfast-${id}.boot`;
}

async function checkRebooted(call: FaultCall, target: string): Promise<Evidence> {
  const witness = `init of ${target}`;
  const script = `[ -e ${bootMarkerPath(call)} ] && echo old || echo new; ps -o etimes= -p 1`;
  try {
    const limit = { timeoutMs: Math.max(MIN_BOOT_TIMEOUT_MS, call.limitMs), intervalMs: 100 };
    return await waitFor(`reboot of ${target}`, limit, async () => {
      const { stdout } = await call.testbed.host(target).run(['sh', '-c', script], { timeoutMs: 10_000 });
      const [boot = '', ageS = ''] = stdout.split('\n').map((line) => line.trim());
      const detail = `${boot === 'new' ? 'rebooted' : 'not rebooted yet'}, process 1 has been running for ${ageS} s`;
      return { done: { witness, holds: boot === 'new', detail } };
    });
  } catch (thrown) {
    return { witness, holds: false, detail: asError(thrown).message };
  }
}
