// Decides whether the cluster was restored, by comparing the fingerprints from before and after a scenario part by part.
import { CONTROL_PLANE_PODS_KEY } from '../../domain/control-plane-pods.ts';
import type { FingerprintTaken, ScenarioRecord } from '../../record/events.ts';
import { applicationUnreadyBefore } from '../timeline/application.ts';
import { drillPlanOf } from '../timeline/drill-view.ts';
import { eventsOfType } from '../timeline/scenario-view.ts';
import type { Cleanliness } from '../result/verdict.ts';

type FingerprintParts = FingerprintTaken['parts'];

export interface FingerprintComparison {
  readonly cleanliness: Cleanliness;
  /** One line for each part that changed, with its added and removed lines. */
  readonly differences: readonly string[];
  /** The first difference, in short. Set if the cluster is dirty. */
  readonly dirtyReason?: string | undefined;
}

export function compareFingerprints(record: ScenarioRecord): FingerprintComparison {
  // During a watch, and in a scenario that cannot start, holdfast changes nothing that it would have to restore.
  // The lab of a runbook is not used again.
  if (record.started.changedByOthers ?? applicationUnreadyBefore(record) ?? drillPlanOf(record)?.hasRunbook)
    return { cleanliness: 'clean', differences: [] };
  const taken = eventsOfType(record.events, 'fingerprint');
  const before = taken.find(({ when }) => when === 'before');
  const after = taken.findLast(({ when }) => when === 'after');
  if (!before || !after) {
    const missing = before ? 'after' : 'before';
    return {
      cleanliness: describeUnsteadyState(record).length > 0 ? 'dirty' : 'unknown',
      dirtyReason: describeUnsteadyState(record, 1)[0],
      differences: [
        ...describeUnsteadyState(record),
        `No fingerprint was taken ${missing} the scenario, so leftovers cannot be detected.`,
      ],
    };
  }
  const intendedChanges = eventsOfType(record.events, 'fault.prepared').flatMap(
    ({ changes = [] }) => changes,
  );
  const differences = [
    ...describeUnsteadyState(record),
    ...describeLeftovers(before.parts, after.parts, intendedChanges),
  ];
  const [dirtyReason] = [
    ...describeUnsteadyState(record, 1),
    ...changedParts(before.parts, after.parts, intendedChanges).map(leftBehind),
  ];
  return { cleanliness: differences.length === 0 ? 'clean' : 'dirty', differences, dirtyReason };
}

/**
 * Returns one line for each part of the fingerprint that differs.
 * @param intendedChanges the parts that maintenance steps change permanently
 */
export function describeLeftovers(
  was: FingerprintParts,
  is: FingerprintParts,
  intendedChanges: readonly string[],
): readonly string[] {
  return changedParts(was, is, intendedChanges).map((part) => describePartDifference(part, was, is));
}

function changedParts(
  was: FingerprintParts,
  is: FingerprintParts,
  intendedChanges: readonly string[],
): readonly string[] {
  return (
    Object.keys({ ...was, ...is })
      .filter((part) => !intendedChanges.includes(part) && was[part] !== is[part])
      // List the control-plane pods first, because pods that are not Ready matter most.
      .sort((one, other) => Number(other === CONTROL_PLANE_PODS_KEY) - Number(one === CONTROL_PLANE_PODS_KEY))
  );
}

/** A cluster that does not work as before is not restored, even if its configuration is. @param most how many unmet conditions to name */
function describeUnsteadyState({ events }: ScenarioRecord, most = Infinity): string[] {
  const last = eventsOfType(events, 'steady').findLast(({ when }) => when !== 'before');
  if (!last || last.ok || last.application) return [];
  const { unmet = [] } = last;
  return [`Not restored: the cluster did not become steady again (${unmet.slice(0, most).join('; ')}).`];
}

function describePartDifference(part: string, before: FingerprintParts, after: FingerprintParts): string {
  const [was, is] = [fingerprintLines(before[part]), fingerprintLines(after[part])];
  const appeared = is.filter((line) => !was.includes(line)).map((line) => `+ ${line}`);
  const gone = was.filter((line) => !is.includes(line)).map((line) => `- ${line}`);
  const changes = [...gone, ...appeared];
  return `${leftBehind(part)}: ${changes.length === 0 ? 'different order' : changes.join('; ')}`;
}

function leftBehind(part: string): string {
  return `Left behind: ${part} differs`;
}

function fingerprintLines(text: string | undefined): string[] {
  return text === undefined ? ['(not taken)'] : text.split('\n');
}
