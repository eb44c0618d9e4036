// Words the answer of a drill: a few lines, which every report shows alike.
import { describeDataLoss } from '../../judge/verdict/drill/data-loss.ts';
import type { Applied, DrillResult } from '../../judge/result/drill.ts';
import type { ScenarioResult } from '../../judge/result/result.ts';
import { formatNameList, formatRoundedTime } from '../../util/text.ts';
import { plainTime } from './overview/words.ts';

export interface DrillLine {
  readonly label: 'Time to recover' | 'Step' | 'Restarted' | 'Hosts' | 'Data lost' | 'Cluster';
  readonly text: string;
}

export function drillLines(drill: DrillResult): readonly DrillLine[] {
  return [
    ...(drill.applied
      ? appliedLines(drill.applied)
      : [{ label: 'Time to recover', text: describeRecovery(drill) } as const]),
    { label: 'Data lost', text: describeLoss(drill) },
    { label: 'Cluster', text: describeWholeness(drill) },
  ];
}

/** Returns a phrase such as "applying this commit". */
export function describeApplying({ drill, name }: ScenarioResult): string | undefined {
  return drill?.applied && `applying ${drill.applied.what === 'commit' ? 'this commit' : name}`;
}

function appliedLines({ what, stepBeforeOutage, restarts, isUnchanged }: Applied): DrillLine[] {
  const programs = [...Map.groupBy(restarts, ({ name }) => name)].map(
    ([name, own]) => `${name} on ${formatNameList(own.map(({ host }) => host))}`,
  );
  const consequence =
    what === 'commit'
      ? ', so whatever this commit changes in a new cluster does not reach a running one'
      : '';
  const lines: readonly (readonly [DrillLine['label'], string | false])[] = [
    ['Step', stepBeforeOutage !== undefined && `the outage began after “${stepBeforeOutage}”`],
    ['Restarted', programs.length > 0 && programs.join('; ')],
    ['Hosts', isUnchanged === true && `nothing changed on any host${consequence}`],
  ];
  return lines.flatMap(([label, text]) => (text === false ? [] : { label, text }));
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
