// Rules for faults that cannot be active together, on any cluster and with any flags. Both the run and the preview use these rules.
import { hostsDownOrFrozen } from '../../model/damage.ts';
import type { PlannedFault } from './refusals.ts';

/** @returns the reason why an active fault prevents the intended fault, or undefined if there is no conflict */
export function conflictWithActiveFaults(
  intended: PlannedFault,
  standing: readonly PlannedFault[],
): string | undefined {
  return standing.flatMap((other) => CONFLICT_RULES.flatMap((rule) => rule(intended, other) ?? []))[0];
}

const CONFLICT_RULES = [hostOffOrFrozenConflict, qdiscInUseConflict, processDownConflict, etcdAlarmConflict];

function hostOffOrFrozenConflict(intended: PlannedFault, { effect }: PlannedFault): string | undefined {
  if (effect.hostsComeBack) return undefined;
  const absent = intended.actions
    ? intended.actions.map(({ host }) => host).find((host) => hostsDownOrFrozen(effect).includes(host))
    : intended.effect.hostsFrozen?.find((host) => effect.hostsDown?.includes(host));
  return absent && `another fault keeps ${absent} off or frozen`;
}

function qdiscInUseConflict(
  { targets, replacesQueue }: PlannedFault,
  other: PlannedFault,
): string | undefined {
  const shared = replacesQueue && other.replacesQueue && targets.find((host) => other.targets.includes(host));
  return shared && `${other.kind} already uses the queueing discipline of ${shared}`;
}

function processDownConflict({ targets, process }: PlannedFault, other: PlannedFault): string | undefined {
  if (other.process === undefined) return undefined;
  const down = other.effect.processesDown?.find(
    (one) => one.process === process && targets.includes(one.host) && one.how !== 'paused' && !one.comesBack,
  );
  return down && `${other.kind} already keeps ${down.process} down on ${down.host}`;
}

function etcdAlarmConflict({ effect }: PlannedFault, other: PlannedFault): string | undefined {
  return effect.etcdRefusesWrites && other.effect.etcdRefusesWrites && 'etcd already has an alarm';
}
