// Explains why the design promises less than in the reference run. Limits are derived from the configuration, so a worse configuration
// makes no scenario fail.
import { readableTime } from '../../util/text.ts';
import type { Night } from './measures.ts';
import type { ComparedTime } from './regressions.ts';

/**
 * The keepalived setting behind each of these timers. Messages use the setting's name, which users can search for, and give its value in
 * seconds.
 */
const SETTINGS: Readonly<Record<string, string>> = {
  'keepalived: advert interval': 'advert_int',
  'keepalived: preempt_delay': 'preempt_delay',
};

export function promisesLess({ name, referenceMs, referenceNight, last }: ComparedTime): string {
  const changes = referenceNight ? changedTimers(referenceNight, last.night) : [];
  const why = changes.length === 0 ? '' : `, because ${changes.join(', and ')}`;
  const [was, is] = [referenceMs, last.ms].map((ms) =>
    ms === Infinity ? 'no API until the repair' : ms === 0 ? 'no outage' : readableTime(ms),
  );
  return `The design promises less than ${referenceNight ? 'before' : 'accepted'}: ${was ?? ''}, now ${is ?? ''}${why} (${name}).`;
}

function changedTimers({ timers: before }: Night, { timers: now }: Night): string[] {
  if (!before || !now) return [];
  return [...new Set([...before, ...now].map(({ name }) => name))].flatMap((name) => {
    const setting = SETTINGS[name];
    const [was, is] = [before, now].map((timers) =>
      timers
        .filter((timer) => timer.name === name)
        .map(({ ms }) => (ms === undefined ? 'never' : setting ? String(ms / 1000) : readableTime(ms)))
        .toSorted()
        .join(' and '),
    );
    if (was === is) return [];
    const what = setting ?? `"${name}"`;
    if (was && is) return `${what} went from ${was} to ${is}`;
    return is ? `${what} is new: ${is}` : `${what} is gone`;
  });
}
