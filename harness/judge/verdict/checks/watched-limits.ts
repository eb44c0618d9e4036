// Judges the limits on what no probe measures: the workloads that no fault was aimed at, and the heartbeats of nodes.
import type { ScenarioRecord } from '../../../record/events.ts';
import { WATCH_STOPPED_DETAIL } from '../../../record/workloads.ts';
import { formatRoundedTime, formatVerdictTime, pluralize } from '../../../util/text.ts';
import { judgeAgainstLimit } from '../../result/verdict.ts';
import { bystandersOf, bystanderText } from '../../timeline/bystanders/bystanders.ts';
import { describeGap, gapSpan, heartbeatsOf, ownHeartbeatGaps } from '../../timeline/heartbeats.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';
import { type RequirementVerdict, withDetails } from '../check.ts';

/** Judges the bystanders by an outage limit. A limit of 0 allows no bystander at all, however quickly it recovers. */
export function judgeBystanders(
  limitMs: number,
  record: ScenarioRecord,
): Omit<RequirementVerdict, 'subject'> {
  const all = bystandersOf(record) ?? [];
  const over = all.filter(({ outageMs }) => limitMs === 0 || outageMs > limitMs);
  const worst = over[0] ?? all[0];
  if (
    over.length === 0 &&
    eventsOfType(record.events, 'cluster.watch').findLast(({ detail }) => detail !== WATCH_STOPPED_DETAIL)
      ?.change !== 'opened'
  )
    return {
      verdict: 'inconclusive',
      explanation: 'Pods were not watched until the end, so bystanders may be missing.',
    };
  if (!worst) return { verdict: 'pass', explanation: 'No bystander got hurt.' };
  const { outageMs, isBack, seenAtMs } = worst;
  return {
    verdict: over.length > 0 ? 'fail' : isBack ? 'pass' : 'inconclusive',
    measured: { of: 'length', lowerMs: outageMs, ...(isBack && { upperMs: outageMs }), limitMs },
    ...withDetails(
      `${pluralize(Math.max(over.length, 1), 'bystander')} ${over.length > 0 ? 'broke' : 'came closest to'} the limit of ${formatVerdictTime(limitMs)}.`,
      `${bystanderText(worst)}.`,
    ),
    moment: { fromMs: seenAtMs, toMs: seenAtMs },
  };
}

export function judgeHeartbeats(limitMs: number, record: ScenarioRecord): readonly RequirementVerdict[] {
  const subject = 'nodes';
  if (!heartbeatsOf(record))
    return [{ verdict: 'inconclusive', subject, explanation: 'The Leases of nodes were not watched.' }];
  return [
    ...ownHeartbeatGaps(record).map((gap): RequirementVerdict => {
      const { node, lowerMs, upperMs } = gap;
      return {
        verdict: judgeAgainstLimit(gap, limitMs),
        subject,
        measured: { of: 'length', lowerMs, upperMs, limitMs },
        summary: `${node} sent no heartbeat for ${formatRoundedTime(lowerMs)}, limit ${formatRoundedTime(limitMs)}`,
        explanation: `${describeGap(gap)}; the limit is ${formatVerdictTime(limitMs)}.`,
        moment: gapSpan(gap),
      };
    }),
    {
      verdict: 'pass',
      subject,
      explanation: 'No node missed a heartbeat while other clients reached the API.',
    },
  ];
}
