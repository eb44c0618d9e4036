// Words the answer of a drill: three lines, which every report shows alike.
import { describeDataLoss } from '../../judge/verdict/drill/data-loss.ts';
import type { DrillResult } from '../../judge/result/drill.ts';
import { formatRoundedTime } from '../../util/text.ts';
import { plainTime } from './overview/words.ts';

export interface DrillLine {
  readonly label: 'Time to recover' | 'Data lost' | 'Cluster';
  readonly text: string;
}

export function drillLines(drill: DrillResult): readonly DrillLine[] {
  return [
    { label: 'Time to recover', text: describeRecovery(drill) },
    { label: 'Data lost', text: describeLoss(drill) },
    { label: 'Cluster', text: describeWholeness(drill) },
  ];
}

function describeRecovery({ recovery }: DrillResult): string {
  if (!recovery) return 'not measured, because no fault was injected';
  const { lowerMs, upperMs, limitMs } = recovery;
  const limit = limitMs === undefined ? '' : `; your limit is ${plainTime(limitMs)}`;
  if (upperMs === undefined)
    return `clients were still not served ${formatRoundedTime(lowerMs)} after the fault${limit}`;
  return upperMs === 0
    ? 'clients were served throughout'
    : `clients were served again after ${formatRoundedTime(upperMs)}${limit}`;
}

function describeLoss({ loss }: DrillResult): string {
  if (!loss) return 'not checked, because the writes could not be read back';
  const { writes, limitMs } = loss;
  const limit = limitMs === undefined ? 'no loss is allowed' : `your limit is ${plainTime(limitMs)}`;
  return writes === 0 ? describeDataLoss(loss) : `${describeDataLoss(loss)}; ${limit}`;
}

function describeWholeness({ isWhole, whole, without }: DrillResult): string {
  if (isWhole) return without.length > 0 ? `whole without ${without.join(', ')}` : 'whole';
  const { text } = whole.find(({ holds }) => holds === isWhole) ?? {};
  return `${isWhole === false ? 'not whole' : 'not checked'}${text === undefined ? '' : `: ${text}`}`;
}
