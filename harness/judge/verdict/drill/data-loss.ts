// Counts the acknowledged writes that a drill has lost, and judges them against the limit "data loss".
import type { ScenarioRecord } from '../../../record/events.ts';
import { decimalsToTellFromLimit, formatVerdictTime, pluralize } from '../../../util/text.ts';
import { type CheckJudgement, fail, pass } from '../check.ts';
import { finalLedgerRead, ledgerWritesOf, lostWritesOf } from '../../timeline/ledger.ts';
import { limitsInForce } from '../../promise/limits-in-force.ts';
import { injectedFaults } from '../../timeline/scenario-view.ts';
import type { DataLoss } from '../../result/drill.ts';

/** Returns undefined if nothing was written, or the writes were not read back. */
export function dataLossOf(record: ScenarioRecord): DataLoss | undefined {
  const acknowledged = ledgerWritesOf(record).filter(({ outcome }) => outcome === 'acknowledged');
  const read = finalLedgerRead(record);
  if (acknowledged.length === 0 || !read) return undefined;
  const lost = lostWritesOf(acknowledged, read);
  const [oldest, newest] = [lost[0], lost.at(-1)];
  const faultMs = injectedFaults(record)[0]?.injected.fromMs ?? -Infinity;
  const limitsMs = limitsInForce(record).flatMap(({ kind, value }) => (kind === 'loss' ? value : []));
  return {
    writes: lost.length,
    acknowledged: acknowledged.length,
    backMs: oldest && newest ? Math.max(faultMs, newest.endedMs) - oldest.beganMs : 0,
    ...(oldest === acknowledged[0] && { isOpenEnded: true }),
    ...(limitsMs.length > 0 && { limitMs: Math.min(...limitsMs) }),
  };
}

/** Later writes were lost by the repair or by a split, and not for want of a newer backup. */
export function hasLostWritesFromBefore(record: ScenarioRecord): boolean {
  const [read, fault] = [finalLedgerRead(record), injectedFaults(record)[0]];
  if (!read || !fault) return false;
  return lostWritesOf(ledgerWritesOf(record), read).some(({ endedMs }) => endedMs < fault.injected.fromMs);
}

export function isWithinLimit({ writes, backMs, isOpenEnded, limitMs = -1 }: DataLoss): boolean {
  return writes === 0 || (!isOpenEnded && backMs <= limitMs);
}

/** Returns a text such as "31 acknowledged writes lost, 6.4 s back". */
export function describeDataLoss({ writes, backMs, isOpenEnded, limitMs = 0 }: DataLoss): string {
  if (writes === 0) return 'no acknowledged write lost';
  const time = formatVerdictTime(backMs, decimalsToTellFromLimit(limitMs, backMs));
  return `${pluralize(writes, 'acknowledged write')} lost, ${isOpenEnded ? 'back to before the drill' : `${time} back`}`;
}

export function judgeDataLoss(loss: DataLoss): CheckJudgement {
  const { writes, acknowledged, limitMs } = loss;
  const measured = { value: writes, unit: `of ${pluralize(acknowledged, 'acknowledged record')} lost` };
  const limit =
    limitMs === undefined
      ? 'no write lost, without a limit such as "data loss 60s"'
      : `data loss ${formatVerdictTime(limitMs)}`;
  const summary = describeDataLoss(loss);
  const explanation = `The drill ended with ${summary}; the limit is ${limit}.`;
  return { ...(isWithinLimit(loss) ? pass : fail)(explanation, measured), limit, summary };
}
