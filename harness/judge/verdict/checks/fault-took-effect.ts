// Requires positive evidence for every fault: without it, a scenario proves nothing.
import { formatVerdictTime } from '../../../util/text.ts';
import { type Check, inconclusive, invalid, listing, pass } from '../check.ts';
import { describeFaultsEndedEarly, describeImpossibleAnswers } from '../../promise/ended-early.ts';
import { type FaultLifecycle, faultLifecycles } from '../../timeline/scenario-view.ts';

/** An injection that takes at least this long, such as a clean shutdown, is reported with its duration. */
const SLOW_INJECTION_MS = 5_000;

export const faultTookEffect = {
  name: 'fault-took-effect',
  question:
    'Does independent evidence, such as the state of a process, confirm that every fault took effect and lasted until it was healed?',
  limit: 'every witness confirms every fault',
  judge(record) {
    const courses = faultLifecycles(record);
    if (courses.length === 0 && record.started.faultless === true) {
      return { ...pass('The scenario injects no faults.'), limit: 'no fault' };
    }
    if (courses.length === 0) return invalid('No fault was injected.');
    const doubts = [
      ...courses.flatMap(faultEvidenceProblems),
      ...describeFaultsEndedEarly(record),
      ...describeImpossibleAnswers(record),
    ];
    if (doubts.length > 0) return invalid(listing(doubts));
    const unconfirmed = courses.flatMap(({ prepared: { kind, target }, remained }) =>
      remained?.unread === undefined
        ? []
        : `${kind} on ${target} could not be confirmed before it was healed: ${remained.unread}`,
    );
    if (unconfirmed.length > 0) return inconclusive(listing(unconfirmed));
    const allEvidence = courses.flatMap(({ evidence }) => evidence);
    const confirmations = allEvidence.map(({ witness, detail }) => `${witness}: ${detail}`).join('; ');
    const slow = courses.flatMap(({ prepared: { kind, target }, injectionMs = 0 }) =>
      injectionMs < SLOW_INJECTION_MS
        ? []
        : ` ${kind} on ${target} took ${formatVerdictTime(injectionMs)} to complete.`,
    );
    return pass(`Confirmed by ${confirmations}.${slow.join('')}`, {
      value: allEvidence.length,
      unit: 'witnesses',
    });
  },
} as const satisfies Check;

function faultEvidenceProblems({ prepared, injected, evidence }: FaultLifecycle): string[] {
  const fault = `${prepared.kind} on ${prepared.target}`;
  if (!injected) return [`${fault} was prepared but not injected`];
  if (evidence.length === 0) return [`${fault} was injected, but its effect was not verified`];
  return evidence
    .filter(({ holds }) => !holds)
    .map(({ witness, detail }) => `${fault} did not take effect according to ${witness}: ${detail}`);
}
