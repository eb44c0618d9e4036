// Compares one expectation with the samples of one series.
import { THROUGH_VIP } from '../../record/capabilities.ts';
import type { FailureKind, ProbeDefinition } from '../../record/events.ts';
import { bounds, count, ms } from '../../util/text.ts';
import type { Prediction } from '../expectations/expectations.ts';
import { noticeMs, type Series } from '../scenario-view.ts';
import type { CheckResult } from '../result.ts';
import { MERGE_GAP_MS, type Outage, outagesOf } from '../timelines/series.ts';
import { judgeAtMost, type Verdict, worstVerdict } from '../verdict.ts';
import type { FaultSpan } from './fault-spans.ts';
import { NEW_POD } from './workload.ts';
import { unlessStarved } from '../measurement/machine.ts';

export interface Comparison {
  /** undefined: the expectation was not tested. */
  readonly verdict: Verdict | undefined;
  /** The finding, as a sentence without its full stop; if not tested, the reason as a clause. */
  readonly text: string;
  /** When the capability was not as expected. */
  readonly moment?: CheckResult['moment'];
}

/** The expectation that a series measures: "api-read-cached", "service-from worker-1". Some series have none. */
export function capabilityOf({ capability, cached, host, from, task }: ProbeDefinition): string {
  if (task === NEW_POD) return NEW_POD;
  const name = `${capability}${cached ? '-cached' : ''}${from === undefined ? '' : '-from'}`;
  return host === undefined ? name : `${name} ${host}`;
}

export function compareSeries(series: Series, prediction: Prediction, span: FaultSpan): Comparison {
  const { settled } = prediction;
  if (settled === undefined) {
    return { verdict: undefined, text: `${series.definition.name} may fail until the fault is healed` };
  }
  return settled ? compareWorking(series, prediction, span) : compareFailing(series, prediction, span);
}

/** A response that should be impossible means that the probe, the fault or the expectation is wrong. */
function compareFailing(
  { definition, samples }: Series,
  prediction: Prediction,
  span: FaultSpan,
): Comparison {
  const { because, transitionMs } = prediction;
  const { name } = definition;
  const fromMs = span.toMs + transitionMs;
  const judged = samples.filter(
    ({ atMs, durationMs, uncertaintyMs = 0 }) =>
      atMs - uncertaintyMs >= fromMs && atMs + durationMs + uncertaintyMs <= span.untilMs,
  );
  if (judged.length === 0 && definition.from === undefined) {
    return { verdict: undefined, text: `${name} has no samples during the fault` };
  }
  const good = judged.filter(({ ok }) => ok);
  const [first] = good;
  if (first) {
    const what = definition.task === 'append' ? 'acknowledged a write' : 'answered';
    const when = `${ms(first.atMs - span.toMs)} after the fault`;
    const times = good.length > 1 ? ` (and ${count(good.length - 1, 'more time')})` : '';
    return {
      verdict: 'fail',
      text: `${name} ${what} ${when}${times} but should have failed: ${because}`,
      moment: { fromMs: first.atMs, toMs: good.at(-1)?.atMs },
    };
  }
  return { verdict: 'pass', text: `${name} failed as expected` };
}

function compareWorking(
  { definition, samples }: Series,
  prediction: Prediction,
  span: FaultSpan,
): Comparison {
  if (!samples.some(({ atMs }) => atMs >= span.toMs && atMs <= span.untilMs)) {
    // A fault can be healed before the next sample is due.
    const isShort = span.untilMs - span.toMs < definition.intervalMs;
    const verdict = isShort ? undefined : 'inconclusive';
    return { verdict, text: `${definition.name} has no samples during the fault` };
  }
  // If the service recovered shortly before the fault was healed, what failed during the healing is another outage.
  const judged = outagesOf(samples, { mergeGapMs: MERGE_GAP_MS, dividedAtMs: span.untilMs })
    .filter(
      ({ startMs, lastFailedMs, uncertaintyMs = 0 }) =>
        lastFailedMs + uncertaintyMs >= span.fromMs && startMs - uncertaintyMs <= span.untilMs,
    )
    .map((outage) => ({
      ...unlessDownBefore(judgeOutage(outage, definition, prediction, span), outage, samples, span),
      moment: { fromMs: outage.startMs, toMs: outage.endMs },
    }));
  if (judged.length === 0) return { verdict: 'pass', text: `${definition.name} never failed` };
  const known = judged.flatMap((one) => one.verdict ?? []);
  const worstKnown = worstVerdict(['pass', ...known]);
  const verdict = worstKnown === 'pass' && known.length < judged.length ? undefined : worstKnown;
  const worst = judged.find((one) => one.verdict === verdict);
  const why = verdict === 'pass' || verdict === undefined ? '' : `. Expected: ${prediction.because}`;
  return { verdict, text: `${definition.name} ${worst?.text ?? 'failed'}${why}`, moment: worst?.moment };
}

type Judged = Pick<Comparison, 'verdict' | 'text'>;

/** No fault is to blame for a service that had stopped working before the first one. */
function unlessDownBefore(
  judged: Judged,
  { startMs }: Outage,
  samples: Series['samples'],
  { firstFaultMs = -Infinity }: FaultSpan,
): Judged {
  if (judged.verdict === 'pass' || judged.verdict === undefined) return judged;
  const last = samples.findLast(
    ({ atMs, durationMs, uncertaintyMs = 0 }) => atMs + durationMs + uncertaintyMs < firstFaultMs,
  );
  if (!last || last.ok || last.atMs < startMs) return judged;
  return { verdict: 'invalid', text: `was already down ${ms(firstFaultMs - startMs)} before the fault` };
}

/**
 * An outage during the transition is measured from the injection of the fault. Any other outage is judged by its own length;
 * one that is shorter than the timeout goes unnoticed by clients that retry, and the return of the VIP may cost what its departure may.
 */
function judgeOutage(
  outage: Outage,
  definition: ProbeDefinition,
  { transitionMs }: Prediction,
  span: FaultSpan,
): Judged {
  const { fromMs, toMs, untilMs, nextFaultMs, effects, starved } = span;
  const { startMs, lastGoodMs, lastFailedMs, endMs, failureKinds, uncertaintyMs = 0 } = outage;
  const limitMs = transitionMs === 0 ? 0 : transitionMs + noticeMs(definition);
  const lastMs = Math.min(lastFailedMs, untilMs);
  const kinds = kindsInWords(failureKinds);
  if (transitionMs > 0 && startMs - uncertaintyMs <= toMs + limitMs) {
    // The injection is timestamped by holdfast's clock, the samples by the sampler's.
    const measured = {
      lowerMs: Math.max(0, lastMs - toMs - uncertaintyMs),
      upperMs: endMs === undefined ? undefined : endMs - fromMs + uncertaintyMs,
    };
    const recovery =
      endMs === undefined
        ? `had not recovered ${ms(measured.lowerMs)}`
        : `recovered ${bounds(measured.lowerMs, measured.upperMs)}`;
    const text = `${recovery} after the fault (${kinds}); the limit is ${ms(limitMs)}`;
    const isCutShort =
      untilMs - toMs < limitMs && measured.lowerMs <= limitMs && (endMs ?? Infinity) > untilMs;
    if (isCutShort) return cutShort(definition, span, limitMs);
    return {
      verdict: unlessStarved(judgeAtMost(measured, limitMs), starved, { fromMs, toMs: lastMs }),
      text,
    };
  }
  const beganMs = Math.max(startMs, fromMs);
  const lowerMs = Math.max(0, lastMs - beganMs);
  // What follows the injection of the next fault is judged by its expectations.
  const overMs = Math.min(endMs ?? Infinity, nextFaultMs + uncertaintyMs);
  const upperMs = lastGoodMs === undefined || overMs === Infinity ? undefined : overMs - lastGoodMs;
  const when = `${ms(Math.abs(startMs - fromMs))} ${startMs < fromMs ? 'before' : 'after'}`;
  const text = `was down for ${bounds(lowerMs, upperMs)}, starting ${when} the ${effects.length === 0 ? 'start' : 'fault'} (${kinds})`;
  const { timeoutMs } = definition;
  const isReturn = span.vipReturnsMs?.some((atMs) => Math.abs(atMs - startMs) <= timeoutMs + uncertaintyMs);
  const verdict = judgeAtMost({ lowerMs, upperMs }, isReturn ? Math.max(timeoutMs, limitMs) : timeoutMs);
  return { verdict: unlessStarved(verdict, starved, { fromMs: startMs, toMs: lastMs }), text };
}

/** The service might have recovered in time, or not. Under the next fault, its own expectations apply. */
function cutShort(
  { capability }: ProbeDefinition,
  { toMs, untilMs, nextFaultMs }: FaultSpan,
  limitMs: number,
): Judged {
  const wasDown = `was still down ${ms(untilMs - toMs)} after the fault, when`;
  if (untilMs === nextFaultMs) return { verdict: undefined, text: `${wasDown} the next one was injected` };
  return {
    // Without a result for these, nothing is known about the fault.
    verdict: THROUGH_VIP.has(capability) ? 'inconclusive' : undefined,
    text: `${wasDown} it was healed; the limit is ${ms(limitMs)}`,
  };
}

function kindsInWords(kinds: ReadonlyMap<FailureKind, number>): string {
  return [...kinds].map(([kind, failures]) => `${failures} × ${kind}`).join(', ');
}
