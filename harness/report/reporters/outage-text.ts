// The exact figures of what a client lost, for the details of a report. The overview has plain words instead.
import type { FailureCost } from '../../judge/result/impact.ts';
import { formatRoundedTime, formatRoundedTimeRange } from '../../util/text.ts';

/** Returns a text such as "2.9–3.1 s", "until repair + 8.0 s" or "44 % failed for 11.6 s (writes)". */
export function describeClientOutage(cost: FailureCost): string {
  const { kind, lowerMs, upperMs, failedShare, judged, of } = cost;
  const share = failedShare === undefined ? '' : `${Math.round(100 * failedShare)} % failed for `;
  const texts = {
    outage: upperMs === 0 ? 'none' : formatRoundedTimeRange(lowerMs, upperMs),
    'after repair': `${share}${formatRoundedTime(upperMs ?? lowerMs)} after repair`,
    partial: `${share}${formatRoundedTime(lowerMs)}${cost.lastsUntilRepair ? ', until repair' : ''}`,
    'until repair': `until repair${lowerMs === 0 ? '' : ` + ${formatRoundedTime(upperMs ?? lowerMs)}`}`,
    'no recovery': 'no recovery',
  };
  const compared = judged ? `; ${formatRoundedTime(judged.lowerMs)} ${JUDGED_TIME_LABELS[judged.of]}` : '';
  return `${texts[kind]}${of === undefined ? '' : ` (${of})`}${compared}`;
}

const JUDGED_TIME_LABELS = {
  length: 'at a stretch',
  sum: 'summed',
  fault: 'since the fault',
  healing: 'since the repair',
};

/** Returns a text such as "DNS: 51.8–52.6 s, allowed 1 min 26 s". */
export function describeOutageWithLimit(name: string, cost: FailureCost): string {
  const limit = cost.limitMs === undefined ? '' : `, allowed ${formatRoundedTime(cost.limitMs)}`;
  return `${name}: ${describeClientOutage({ ...cost, of: undefined })}${limit}`;
}
