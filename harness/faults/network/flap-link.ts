// This fault takes a host's link down and up repeatedly, with a loop that runs on the host.
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, type FaultPlan, impairedEffect, checkEachTarget } from '../fault.ts';
import { checkLoopUnitIsActive } from '../process/process-evidence.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps, stopUnitScript } from '../undo/undo-script.ts';
import { checkSomePingsLost, PING_INTERVAL_MS, whyNetworkFaultUnsupported } from './network-evidence.ts';
import { hostAddress, networkFaultTargets } from './network-hosts.ts';
import { findInterfaceScript, isolationScripts, isolationSupportTest } from './network-isolation.ts';
import { testChainRemovalScript, type PacketDirection } from './network-rules.ts';
import { SSH_VARIABLE_ASSIGNMENTS } from './ssh-connection.ts';

const MAX_PING_COUNT = 10;
const BOTH_DIRECTIONS: readonly PacketDirection[] = ['in', 'out'];

export const flapLink = defineHostFault({
  name: 'flap-link',
  summary: "Takes a host's network link down and up repeatedly.",
  parameters: {
    offS: {
      summary: 'seconds that the link is down in each cycle; the first cycle starts with the link down',
      default: 5,
      min: 0.5,
      max: 60,
    },
    onS: { summary: 'seconds that the link is up in each cycle', default: 5, min: 0.5, max: 60 },
  },
  effect: (plan) => {
    const by = `its link is down for ${flapDurationsOf(plan).offS} s out of every ${flapDurationsOf(plan).offS + flapDurationsOf(plan).onS} s`;
    return impairedEffect(networkFaultTargets(plan), by);
  },
  replacesQueue: () => true,
  unavailable: (call) =>
    whyNetworkFaultUnsupported(call, call.targets, isolationSupportTest(call, BOTH_DIRECTIONS)),
  scripts: (plan) => {
    const { lay, clear } = isolationScripts(plan.id, BOTH_DIRECTIONS);
    const { onS, offS } = flapDurationsOf(plan);
    return plan.targets.map((host) => ({
      host,
      inject: `${findInterfaceScript(plan, host)}
{ cat <<FOUND
device='$device' ${SSH_VARIABLE_ASSIGNMENTS}
FOUND
cat <<'LOOP'
while :; do
${lay}
sleep ${offS}
${clear}
sleep ${onS}
done
LOOP
} > ${flapScriptPath(plan.id)}
systemd-run --quiet --unit=${flapUnitName(plan.id)} sh -eu ${flapScriptPath(plan.id)}`,
      // The undo stops the loop first, because the loop would add the drop rules again.
      undo: independentSteps(
        `${stopUnitScript(flapUnitName(plan.id))}
systemctl reset-failed ${flapUnitName(plan.id)} 2> /dev/null || true
rm -f ${flapScriptPath(plan.id)}`,
        clear,
      ),
      trial: testChainRemovalScript(plan.id),
    }));
  },
  evidence: checkEachTarget(
    (call, target) => checkLoopUnitIsActive(call, target, flapUnitName(call.id)),
    checkLinkInterrupted,
  ),

  remains: checkEachTarget((call, target) => checkLoopUnitIsActive(call, target, flapUnitName(call.id))),
});

function flapDurationsOf({ params }: FaultPlan): { readonly onS: number; readonly offS: number } {
  return { onS: Number(params['onS']), offS: Number(params['offS']) };
}

function flapUnitName(id: string): string {
  return `holdfast-flap-${id}`;
}

function flapScriptPath(id: string): string {
  return `/run/holdfast-${id}.loop`;
}

/** Pings the host for up to two seconds, starting just after the link went down, and expects at least one lost ping. */
function checkLinkInterrupted(call: FaultCall, host: string): Promise<Evidence> {
  const { offS, onS } = flapDurationsOf(call);
  const count = Math.min(MAX_PING_COUNT, Math.ceil(((offS + onS) * 1000) / PING_INTERVAL_MS));
  const target = { name: host, address: hostAddress(call.topology, host) };
  return checkSomePingsLost(call.testbed.observer, target, count);
}
