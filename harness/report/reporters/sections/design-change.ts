// Builds the section that compares the measured gain of a design change with the predicted gain.
import type { OutageBeforeAndAfter } from '../../../judge/result/design-change.ts';
import type { RunResultFile } from '../../../judge/result/result.ts';
import { pluralize, formatRoundedTimeRange } from '../../../util/text.ts';
import { paragraphBlock, sectionBlock, type SectionBlock, tableBlock } from './blocks.ts';

const CAPABILITY_LABELS: Readonly<Record<OutageBeforeAndAfter['capability'], string>> = {
  api: 'API',
  'api-read': 'API reads',
  'api-write': 'API writes',
  vip: 'VIP',
};

/** Builds the section about the design change, which is empty unless the run tried a change. */
export function designChangeSection({ change, scenarios }: RunResultFile): SectionBlock {
  if (!change) return sectionBlock('');
  const { settings, before, outages } = change;
  const times = Math.max(0, ...scenarios.map(({ iteration }) => iteration));
  return sectionBlock(
    `Effect of ${settings.join(', ')}`,
    tableBlock(
      ['scenario', 'outage of', 'before', 'after', 'predicted maximum'],
      outages
        .filter((one) => one.capability === 'api' || hasOutageChanged(one))
        .map((one) => [
          one.scenario,
          CAPABILITY_LABELS[one.capability],
          describeOutageRange(one.before),
          describeOutageRange(one.after),
          describePredictedChange(one),
        ]),
    ),
    paragraphBlock({
      text: `Longest outages, in ${pluralize(times, 'repetition')}. Run ${before} measured the cluster without the change.`,
      tone: 'soft',
    }),
  );
}

type MeasuredOutageRange = NonNullable<OutageBeforeAndAfter['before']>;

function describeOutageRange(range: MeasuredOutageRange | undefined): string {
  if (!range) return 'not measured';
  return range.upperMs === 0 ? 'none' : formatRoundedTimeRange(range.lowerMs, range.upperMs);
}

function describePredictedChange({ predicted }: OutageBeforeAndAfter): string {
  if (!predicted) return '–';
  const { before, after } = predicted;
  return before === after ? before : `${before}, then ${after}`;
}

/** Differences shorter than the sampling interval mean nothing. */
const MIN_MEASURABLE_DIFFERENCE_MS = 100;

/** Whether the ranges are so far apart that chance does not explain the difference. */
function hasOutageChanged({ before, after }: OutageBeforeAndAfter): boolean {
  if (!before || !after) return false;
  const isBelow = (one: MeasuredOutageRange, other: MeasuredOutageRange): boolean =>
    (one.upperMs ?? Infinity) + MIN_MEASURABLE_DIFFERENCE_MS < other.lowerMs;
  return isBelow(before, after) || isBelow(after, before);
}
