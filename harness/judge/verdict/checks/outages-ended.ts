// An outage that has not ended is never a pass, for any client, whether or not a limit applies to it.
import { sumOfTermsMs } from '../../../model/time-limit.ts';
import { FALLBACK_LIMIT_TERMS } from '../../../model/worst-case.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { capitalize, formatVerdictTime } from '../../../util/text.ts';
import { type Check, judgementOfWorst, type RequirementVerdict } from '../check.ts';
import { isOnLeftOutHost } from '../../timeline/drill-view.ts';
import { isClientProbe } from '../../timeline/clients.ts';
import { limitsInForce } from '../../promise/limits-in-force.ts';
import { outageLimitMs } from '../../promise/limits.ts';
import { describeFailureBeforeFault } from '../../promise/own-probes.ts';
import { judgedPromises } from '../../promise/judged.ts';
import { eventsOfType, type ProbeSeries, probeSeriesOf } from '../../timeline/scenario-view.ts';
import { SUBJECT_BY_CAPABILITY } from '../violations/violations.ts';

/** How long after the cluster is steady a client must work again, unless the user has set a limit for it. */
export const MAX_RETURN_MS = sumOfTermsMs(FALLBACK_LIMIT_TERMS);

export const outagesEnded = {
  name: 'outages-ended',
  judgesSamples: true,
  question: 'Did every outage of a client end?',
  limit: `every client works again within ${formatVerdictTime(MAX_RETURN_MS)} of the steady state`,
  judge: (record) =>
    judgementOfWorst(
      probeSeriesOf(record)
        .filter(({ definition }) => isClientProbe(definition) && !isOnLeftOutHost(definition, record))
        .flatMap((series) => judgeLastOutage(series, record) ?? []),
    ),
} as const satisfies Check;

function judgeLastOutage(series: ProbeSeries, record: ScenarioRecord): RequirementVerdict | undefined {
  const { definition, samples, outages } = series;
  const last = outages.at(-1);
  // The measurement can stop just after a stray failure.
  if (!last || last.endMs !== undefined || last.failures === 1) return undefined;
  // The check of the promises has a violation for this outage.
  const hasBrokenPromise = judgedPromises(record).some(
    ({ part, promised, verdict }) =>
      part.definition === definition &&
      promised.kind === 'limits' &&
      verdict === 'fail' &&
      part.open &&
      part.backMs === undefined,
  );
  if (hasBrokenPromise) return undefined;
  const { name: probe, capability } = definition;
  const { startMs, lastFailedMs, lowerMs } = last;
  const seen = { subject: SUBJECT_BY_CAPABILITY[capability], probe, moment: { fromMs: startMs } };
  if (samples.every(({ ok }) => !ok))
    return { ...seen, verdict: 'invalid', explanation: `${probe} never worked.` };
  const broken = describeFailureBeforeFault(record, series);
  if (broken !== undefined) return { ...seen, verdict: 'invalid', explanation: `${capitalize(broken)}.` };
  const steady = eventsOfType(record.events, 'steady').findLast(({ ok, when }) => ok && when === 'after');
  const lateMs = lastFailedMs - Math.max(startMs, steady?.atMs ?? Infinity);
  if (lateMs <= MAX_RETURN_MS || outageLimitMs(limitsInForce(record), definition) !== undefined) {
    const explanation = `${probe} had been failing for ${formatVerdictTime(lowerMs)} when the record ended.`;
    return { ...seen, verdict: 'inconclusive', explanation };
  }
  return {
    ...seen,
    verdict: 'fail',
    measured: { of: 'length', lowerMs, limitMs: MAX_RETURN_MS },
    explanation: `${probe} was still failing ${formatVerdictTime(lateMs)} after the cluster was steady.`,
  };
}
