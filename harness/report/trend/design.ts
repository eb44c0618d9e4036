// Explains why the design promises less than in the reference run. Limits are derived from the configuration, so a worse configuration
// makes no scenario fail.
import { formatRoundedTime } from '../../util/text.ts';
import type { TrendRun } from './measures.ts';
import type { TimeSeriesComparison } from './regressions.ts';

/**
 * The keepalived setting behind each of these timers. Messages use the setting's name, which users can search for, and give its value in
 * seconds.
 */
const SETTING_NAME_BY_TIMER: Readonly<Record<string, string>> = {
  'keepalived: advert interval': 'advert_int',
  'keepalived: preempt_delay': 'preempt_delay',
};

export function describeWeakerPromise({
  name,
  referenceMs,
  referenceNight,
  last,
}: TimeSeriesComparison): string {
  const changes = referenceNight ? describeTimerChanges(referenceNight, last.night) : [];
  const why = changes.length === 0 ? '' : `, because ${changes.join(', and ')}`;
  const [was, is] = [referenceMs, last.ms].map((ms) =>
    ms === Infinity ? 'no API until the repair' : ms === 0 ? 'no outage' : formatRoundedTime(ms),
  );
  return `The design promises less than ${referenceNight ? 'before' : 'accepted'}: ${was ?? ''}, now ${is ?? ''}${why} (${name}).`;
}

function describeTimerChanges({ timers: before }: TrendRun, { timers: now }: TrendRun): string[] {
  if (!before || !now) return [];
  return [...new Set([...before, ...now].map(({ name }) => name))].flatMap((name) => {
    const setting = SETTING_NAME_BY_TIMER[name];
    const [was, is] = [before, now].map((timers) =>
      timers
        .filter((timer) => timer.name === name)
        .map(({ ms }) => (ms === undefined ? 'never' : setting ? String(ms / 1000) : formatRoundedTime(ms)))
        .toSorted()
        .join(' and '),
    );
    if (was === is) return [];
    const what = setting ?? `"${name}"`;
    if (was && is) return `${what} went from ${was} to ${is}`;
    return is ? `${what} is new: ${is}` : `${what} is gone`;
  });
}
