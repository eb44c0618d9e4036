// The model's prediction for one capability, and how it maps to probes and to result.json.
import type { ProbeDefinition } from '../record/events.ts';
import { formatVerdictTime } from '../util/text.ts';
import { slowestTerms, sumOfTermsMs, limitTerm } from './time-limit.ts';
import { unanimousAnswer, type CapabilityOutcome } from './control-plane.ts';
import type { Expectation } from './schema.ts';
import { IN_FLIGHT_REQUESTS_MS } from './timers.ts';
import { NEW_POD_CAPABILITY } from './workload.ts';
import type { WorstCaseLimit } from './worst-case.ts';

/**
 * A capability has one of four predictions: unaffected (`works` is true, without a transition), back within `transitionMs`, lost until it
 * is repaired (`works` is false), or unknown (`works` is undefined).
 */
export interface CapabilityPrediction
  extends CapabilityOutcome, Pick<Expectation, 'capability' | 'expected'> {
  /** The worst-case limit if the outcome is uncertain. Absent if the design promises nothing. */
  readonly atWorst?: WorstCaseLimit | undefined;
  /** If there is no `atWorst` limit, the reason why the capability may be lost until the faults are healed. */
  readonly mayBeLost?: string | undefined;
  /** Set if the capability must fail because of a single host, although another host could serve clients. */
  readonly isAvoidable?: true;
}

/**
 * Returns the name of the capability that a probe measures, such as "api-read-cached" or "service-from worker-1". The model has no
 * prediction for some of these names.
 */
export function capabilityMeasuredBy({ capability, cached, host, from, task }: ProbeDefinition): string {
  if (task === NEW_POD_CAPABILITY) return NEW_POD_CAPABILITY;
  const name = `${capability}${cached ? '-cached' : ''}${from === undefined ? '' : '-from'}`;
  return host === undefined ? name : `${name} ${host}`;
}

/** Combines the outcomes of all states in which the faults may leave the cluster. */
export function combineOutcomes(
  capability: string,
  outcomes: readonly CapabilityOutcome[],
): CapabilityPrediction {
  const works = unanimousAnswer(outcomes.map((one) => one.works));
  const terms = slowestTerms(...outcomes.map((one) => one.terms));
  const transitionMs = sumOfTermsMs(terms);
  const because = [...new Set(outcomes.map((one) => one.because))].join('; or ');
  const [{ left, unread, clauses } = {}] = outcomes;
  const isAlike = outcomes.every((one) => one.because === because);
  const reason = { ...(left && { left }), ...(unread && { unread }) };
  if (transitionMs === Infinity) {
    const unlimited = `${because}; how long that takes is unknown`;
    return {
      capability,
      expected: 'may-fail',
      because: unlimited,
      works: undefined,
      transitionMs: 0,
      terms: [],
    };
  }
  if (works === false) {
    const underWay = slowestTerms(terms, limitTerm('requests under way', IN_FLIGHT_REQUESTS_MS));
    return {
      capability,
      expected: 'must-fail',
      because,
      ...(isAlike && clauses && { clauses }),
      works,
      transitionMs: sumOfTermsMs(underWay),
      terms: underWay,
      ...reason,
    };
  }
  const expected = works === true && transitionMs === 0 ? 'must-not-fail' : 'may-fail';
  return { capability, expected, because, works, transitionMs, terms, ...reason };
}

/** Converts a prediction to the form that result.json stores. */
export function predictionToExpectation({
  capability,
  expected,
  because,
  works,
  transitionMs,
  atWorst,
}: CapabilityPrediction): Expectation {
  if (expected !== 'may-fail') return { capability, expected, reason: `${because}.` };
  if (atWorst) {
    const reason = `For at most ${formatVerdictTime(atWorst.ms)}, because ${atWorst.because}: ${because}.`;
    return { capability, expected, withinMs: atWorst.ms, reason };
  }
  return works === true
    ? {
        capability,
        expected,
        withinMs: transitionMs,
        reason: `For at most ${formatVerdictTime(transitionMs)}: ${because}.`,
      }
    : { capability, expected, reason: `Until healed: ${because}.` };
}
