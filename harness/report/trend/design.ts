// Whether the design promises less than in an earlier run. Limits follow the configuration, so no scenario fails when that gets worse.
import { readableTime } from '../../util/text.ts';
import type { Night } from './measures.ts';

/** Smaller differences come from the priority of the host that takes over. */
const LEAST_MS = 200;

/** Timers whose setting has a name that users search for, with its value in seconds. */
const SETTINGS: Readonly<Record<string, string>> = {
  'keepalived: advert interval': 'advert_int',
  'keepalived: preempt_delay': 'preempt_delay',
};

/** The largest loss, as a sentence; undefined if there is none. */
export function promisesLess(before: Night, now: Night): string | undefined {
  const [worst] = Object.entries(now.promisesMs)
    .flatMap(([loss, nowMs]) => {
      const beforeMs = before.promisesMs[loss];
      const isWorse = typeof beforeMs === 'number' && (nowMs === 'never' || nowMs > beforeMs + LEAST_MS);
      return isWorse
        ? [{ loss, beforeMs, nowMs, growth: (nowMs === 'never' ? Infinity : nowMs) / beforeMs }]
        : [];
    })
    .toSorted((one, other) => other.growth - one.growth);
  if (!worst) return undefined;
  const { loss, beforeMs, nowMs } = worst;
  const changes = changedTimers(before, now);
  const why = changes.length === 0 ? '' : `, because ${changes.join(', and ')}`;
  const [was, is] = [beforeMs, nowMs].map((ms) =>
    ms === 'never' ? 'no API until the repair' : ms === 0 ? 'no outage' : readableTime(ms),
  );
  return `The design promises less than last time: ${was ?? ''}, now ${is ?? ''}${why} (${loss}).`;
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
