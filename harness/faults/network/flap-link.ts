// This fault takes a host's link down and up repeatedly, with a loop that runs on the host.
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, type FaultPlan, impaired, onEachTarget } from '../fault.ts';
import { checkLoop } from '../process/process-evidence.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently, stopUnit } from '../undo/own-undo.ts';
import { checkPingsMissed, PING_INTERVAL_MS, refusalOf } from './network-evidence.ts';
import { addressOf, ownTargets } from './network-hosts.ts';
import { findInterface, isolation, isolationRehearsal } from './network-isolation.ts';
import { tryClearing, type Way } from './network-rules.ts';
import { OWN_CONNECTION_AS_FOUND } from './own-connection.ts';

const PINGS_MOST = 10;
const BOTH_WAYS: readonly Way[] = ['in', 'out'];

export const flapLink = onHosts({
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
    const by = `its link is down for ${secondsOf(plan).offS} s out of every ${secondsOf(plan).offS + secondsOf(plan).onS} s`;
    return impaired(ownTargets(plan), by);
  },
  replacesQueue: () => true,
  unavailable: (call) => refusalOf(call, call.targets, isolationRehearsal(call, BOTH_WAYS)),
  scripts: (plan) => {
    const { lay, clear } = isolation(plan.id, BOTH_WAYS);
    const { onS, offS } = secondsOf(plan);
    return plan.targets.map((host) => ({
      host,
      inject: `${findInterface(plan, host)}
{ cat <<FOUND
device='$device' ${OWN_CONNECTION_AS_FOUND}
FOUND
cat <<'LOOP'
while :; do
${lay}
sleep ${offS}
${clear}
sleep ${onS}
done
LOOP
} > ${loopFile(plan.id)}
systemd-run --quiet --unit=${loopUnit(plan.id)} sh -eu ${loopFile(plan.id)}`,
      // The undo stops the loop first, because the loop would add the drop rules again.
      undo: independently(
        `${stopUnit(loopUnit(plan.id))}
systemctl reset-failed ${loopUnit(plan.id)} 2> /dev/null || true
rm -f ${loopFile(plan.id)}`,
        clear,
      ),
      trial: tryClearing(plan.id),
    }));
  },
  evidence: onEachTarget((call, target) => checkLoop(call, target, loopUnit(call.id)), checkInterrupted),

  remains: onEachTarget((call, target) => checkLoop(call, target, loopUnit(call.id))),
});

function secondsOf({ params }: FaultPlan): { readonly onS: number; readonly offS: number } {
  return { onS: Number(params['onS']), offS: Number(params['offS']) };
}

function loopUnit(id: string): string {
  return `holdfast-flap-${id}`;
}

function loopFile(id: string): string {
  return `/run/holdfast-${id}.loop`;
}

/** Pings the host for up to two seconds, starting just after the link went down, and expects at least one lost ping. */
function checkInterrupted(call: FaultCall, host: string): Promise<Evidence> {
  const { offS, onS } = secondsOf(call);
  const count = Math.min(PINGS_MOST, Math.ceil(((offS + onS) * 1000) / PING_INTERVAL_MS));
  const target = { name: host, address: addressOf(call.topology, host) };
  return checkPingsMissed(call.testbed.observer, target, count);
}
