// Builds the section that compares the measured gain of a design change with the predicted gain.
import type { ChangedOutage } from '../../../judge/design-change-schema.ts';
import type { RunResultFile } from '../../../judge/result.ts';
import { count, readableBounds } from '../../../util/text.ts';
import { paragraph, section, type Section, table } from './blocks.ts';

const NAMES: Readonly<Record<ChangedOutage['capability'], string>> = {
  api: 'API',
  'api-read': 'API reads',
  'api-write': 'API writes',
  vip: 'VIP',
};

/** Builds the section about the design change, which is empty unless the run tried a change. */
export function designChangeSection({ change, scenarios }: RunResultFile): Section {
  if (!change) return section('');
  const { settings, before, outages } = change;
  const times = Math.max(0, ...scenarios.map(({ iteration }) => iteration));
  return section(
    `Effect of ${settings.join(', ')}`,
    table(
      ['scenario', 'outage of', 'before', 'after', 'predicted maximum'],
      outages
        .filter((one) => one.capability === 'api' || hasChanged(one))
        .map((one) => [
          one.scenario,
          NAMES[one.capability],
          rangeText(one.before),
          rangeText(one.after),
          predictedText(one),
        ]),
    ),
    paragraph({
      text: `Longest outages, in ${count(times, 'repetition')}. Run ${before} measured the cluster without the change.`,
      tone: 'soft',
    }),
  );
}

type Range = NonNullable<ChangedOutage['before']>;

function rangeText(range: Range | undefined): string {
  if (!range) return 'not measured';
  return range.upperMs === 0 ? 'none' : readableBounds(range.lowerMs, range.upperMs);
}

function predictedText({ predicted }: ChangedOutage): string {
  if (!predicted) return '–';
  const { before, after } = predicted;
  return before === after ? before : `${before}, then ${after}`;
}

/** Differences shorter than the sampling interval mean nothing. */
const NOTICEABLE_MS = 100;

/** Whether the ranges are so far apart that chance does not explain the difference. */
function hasChanged({ before, after }: ChangedOutage): boolean {
  if (!before || !after) return false;
  const isBelow = (one: Range, other: Range): boolean =>
    (one.upperMs ?? Infinity) + NOTICEABLE_MS < other.lowerMs;
  return isBelow(before, after) || isBelow(after, before);
}
