// Judges the cluster DNS as a resolver sees it: a resolver retries single lost queries, so only longer outages count.
import { formatVerdictTimeRange, formatPercent, formatVerdictTime } from '../../../util/text.ts';
import { type RequirementVerdict, type Check, invalid, judgementOfWorst, pass } from '../check.ts';
import { probeSeriesOf } from '../../timeline/scenario-view.ts';
import { consecutiveFailureRuns } from '../../timeline/streaks.ts';
import { judgeAgainstLimit } from '../../result/verdict.ts';
import { withoutSlowAnswers } from '../../timeline/measurement/slow-answers.ts';

/** The time after which a resolver retries a query (resolv.conf(5)). */
const RESOLVER_TIMEOUT_MS = 5_000;

export const dnsAnswered = {
  name: 'dns-answered',
  judgesSamples: true,
  question: 'Did the cluster DNS answer at least once within every resolver timeout?',
  limit: `at least one answer every ${formatVerdictTime(RESOLVER_TIMEOUT_MS)}`,
  judge(record) {
    // Probes that reuse their source port are left out, because their retries go to the same pod. They are judged only by a topology with
    // `dns`, or by a limit.
    const asked = probeSeriesOf(record).filter(
      ({ definition }) => definition.capability === 'dns' && definition.connection === 'new',
    );
    const samples = asked.flatMap((series) => series.samples);
    if (samples.length === 0) return invalid('No probe queried the cluster DNS.');
    const failures = samples.filter(({ ok }) => !ok).length;
    const overall = `${formatPercent(1 - failures / samples.length)} of ${samples.length} DNS queries were answered.`;
    // A resolver needs only a single answer.
    const outages = asked.flatMap((series) => {
      const probe = series.definition.name;
      const certain = consecutiveFailureRuns(withoutSlowAnswers(record, series));
      return consecutiveFailureRuns(series.samples).map(
        ({ lowerMs, upperMs, startMs, endMs, lastFailedMs }): RequirementVerdict => {
          const verdict = judgeAgainstLimit({ lowerMs, upperMs }, RESOLVER_TIMEOUT_MS);
          const isCertain = certain.some(
            (one) =>
              one.startMs >= startMs && one.startMs <= lastFailedMs && one.lowerMs > RESOLVER_TIMEOUT_MS,
          );
          return {
            verdict: verdict === 'fail' && !isCertain ? 'inconclusive' : verdict,
            subject: 'dns',
            probe,
            measured: { of: 'length', lowerMs, upperMs, limitMs: RESOLVER_TIMEOUT_MS },
            explanation: `${probe} had no answer for ${formatVerdictTimeRange(lowerMs, upperMs)}; ${overall}`,
            moment: { fromMs: startMs, toMs: endMs },
          };
        },
      );
    });
    return judgementOfWorst(outages) ?? pass(overall, { lowerMs: 0, upperMs: 0, unit: 'ms' });
  },
} as const satisfies Check;
