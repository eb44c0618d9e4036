// Turns the allowances of a phase into limits: for the whole phase, for each time in which windows are open, and for the rest.
import { slowestTerms, sumOfTermsMs, limitTerm, type TimeLimitTerms } from '../../model/time-limit.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { probeDetectionMs, probeDetectionTerms } from '../timeline/scenario-view.ts';
import { type Span, spansOverlap } from '../timeline/span.ts';
import { isInWindow, joinWindows, windowAfter } from '../timeline/window.ts';
import {
  deadlineEndMs,
  type LimitsInTime,
  type LimitsPromise,
  type OutageAllowance,
  type OutageLimits,
  type PromiseContext,
  type RecoveryDeadline,
} from './promise.ts';

/**
 * This share of the requests may always fail, in addition to one outage shorter than the timeout. Clients that retry do not notice such
 * failures.
 */
const TOLERATED_FAILURE_SHARE = 0.02;
const UNDISTURBED = 'nothing disturbs clients';

export function makeLimitsPromise(
  { series: { definition }, phase }: PromiseContext,
  deadlines: readonly (RecoveryDeadline | undefined)[],
  allowances: readonly OutageAllowance[],
  because: string | undefined,
): LimitsPromise {
  const [deadline] = deadlines
    .filter((one) => one !== undefined)
    .toSorted((one, other) => deadlineEndMs(other) - deadlineEndMs(one));
  const dueMs = deadline ? deadlineEndMs(deadline) : -Infinity;
  const restMs = Math.max(0, phase.untilMs - Math.max(phase.fromMs, dueMs));
  const granted = allowances
    .filter(({ windows }) => windows.length > 0)
    .map((one) => ({ ...one, windows: one.windows.map((window) => asSeenBy(definition, window)) }));
  const reasons = [deadline?.because ?? because, ...granted.map((one) => one.because)];
  return {
    kind: 'limits',
    deadline,
    ...limitsWith(granted, definition, restMs),
    because: reasons.filter((one) => one !== undefined).join('; ') || UNDISTURBED,
    inTime: granted.length === 0 ? [] : limitsInTime(granted, definition, restMs),
  };
}

/** An event also breaks the requests in flight, and a probe needs time to notice the end of an outage. */
function asSeenBy(definition: ProbeDefinition, window: Span): Span {
  return windowAfter(window, probeDetectionMs(definition), definition.timeoutMs);
}

function limitsInTime(
  allowances: readonly OutageAllowance[],
  definition: ProbeDefinition,
  restMs: number,
): readonly LimitsInTime[] {
  const open = joinWindows(allowances.flatMap(({ windows }) => windows));
  const inside = open.map((time): LimitsInTime => {
    const own = allowances
      .map((one) => ({ ...one, windows: one.windows.filter((window) => spansOverlap(window, time)) }))
      .filter(({ windows }) => windows.length > 0);
    return {
      ...limitsWith(own, definition, restMs),
      because: own.map(({ because }) => because).join('; '),
      appliesAt: (atMs) => isInWindow(atMs, time),
    };
  });
  const outside: LimitsInTime = {
    ...limitsWith([], definition, restMs),
    because: `${UNDISTURBED} at that time`,
    appliesAt: (atMs) => !open.some((time) => isInWindow(atMs, time)),
  };
  return [...inside, outside];
}

/** @param restMs the length of the phase after its deadline */
function limitsWith(
  allowances: readonly OutageAllowance[],
  definition: ProbeDefinition,
  restMs: number,
): Omit<OutageLimits, 'because'> {
  const notice = probeDetectionTerms(definition);
  const costOf = ({ terms, windows: { length: times }, isHandover }: OutageAllowance): TimeLimitTerms => {
    const once =
      isHandover && definition.connection === 'new'
        ? limitTerm('requests under way at a change of holder', sumOfTermsMs(notice))
        : [...terms, ...notice];
    return times === 1 ? once : once.map(({ name, ms }) => ({ name: `${times} × ${name}`, ms: times * ms }));
  };
  const timeout = limitTerm('request timeout', definition.timeoutMs);
  const longest = slowestTerms(timeout, ...allowances.map(({ terms }) => [...terms, ...notice]));
  const tolerated = limitTerm(
    `${100 * TOLERATED_FAILURE_SHARE} % of the time`,
    TOLERATED_FAILURE_SHARE * restMs,
  );
  const total = slowestTerms(longest, [...allowances.flatMap(costOf), ...timeout, ...tolerated]);
  return {
    longestMs: sumOfTermsMs(longest),
    totalMs: sumOfTermsMs(total),
    windows: allowances.flatMap(({ windows }) => windows),
    terms: { longestMs: longest, totalMs: total },
  };
}
