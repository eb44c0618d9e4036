// Divides the samples of a series among the phases of a scenario.
import type { ProbeDefinition, Sample } from '../../record/events.ts';
import { formatVerdictTime } from '../../util/text.ts';
import type { ScenarioPhase } from './expectations/predictions.ts';
import { type Streak, streaksOf } from '../timeline/streaks.ts';
import type { DesignPromise } from './promise.ts';

export interface SeriesInPhase {
  readonly definition: ProbeDefinition;
  readonly phase: ScenarioPhase;
  readonly samples: readonly Sample[];
  /** The streaks, cut off at the start and end of the phase. */
  readonly streaks: readonly Streak[];
  /** The last streak, if it lasts beyond the phase. */
  readonly open: Streak | undefined;
  /** When the `open` streak ended. Undefined if it never ended. */
  readonly backMs: number | undefined;
}

/**
 * Assigns each sample to the phase in which it started. A streak that begins with a request in flight at the end of a phase belongs to the
 * next phase.
 */
export function splitSeriesByPhase(
  definition: ProbeDefinition,
  all: readonly Sample[],
  phases: readonly ScenarioPhase[],
  promises: readonly DesignPromise[] = [],
): SeriesInPhase[] {
  let first = 0;
  return phases.map((phase, index) => {
    const edgeMs = index === phases.length - 1 ? Infinity : phase.untilMs;
    let end = first;
    while ((all[end]?.atMs ?? Infinity) < edgeMs) end += 1;
    const underWay = all.slice(first, end).findIndex(({ ok, atMs, durationMs, uncertaintyMs = 0 }, at) => {
      return !ok && all[first + at - 1]?.ok !== false && atMs + durationMs + uncertaintyMs >= edgeMs;
    });
    if (underWay !== -1) end = first + underWay;
    const samples = all.slice(first, end);
    const [before, after] = [all[first - 1], all[end]];
    const backMs = all.find((sample, at) => at >= end && sample.ok)?.atMs;
    first = end;
    const last = samples.at(-1);
    const streaks = streaksSplitAtDeadline(promises[index], phase, [
      ...successAt(before?.atMs ?? (samples[0] && samples[0].atMs - definition.intervalMs)),
      ...samples,
      ...successAt(after?.atMs ?? (last && last.atMs + definition.intervalMs)),
    ]);
    // If requests succeed again only after the healing has begun, the healing may be the reason, so the streak counts as open.
    const isOpen = last?.ok === false && (phase.endsWith === 'return' || after?.ok !== true);
    return { definition, phase, samples, streaks, open: isOpen ? streaks.at(-1) : undefined, backMs };
  });
}

/** Returns the part as if these requests had succeeded. */
export function withoutFailures(part: SeriesInPhase, isLeftOut: (failed: Sample) => boolean): SeriesInPhase {
  const samples = part.samples.map((one) => (!one.ok && isLeftOut(one) ? { ...one, ok: true } : one));
  const streaks = part.streaks.flatMap((streak) => {
    const { startMs, lastFailedMs, lastGoodMs, endMs } = streak;
    const own = samples.filter(({ atMs }) => atMs >= startMs && atMs <= lastFailedMs);
    if (own.filter(({ ok }) => !ok).length === streak.failures) return streak;
    return streaksOf([...successAt(lastGoodMs), ...own, ...successAt(endMs)]);
  });
  const isOpen = part.open !== undefined && samples.at(-1)?.ok === false;
  return { ...part, samples, streaks, open: isOpen ? streaks.at(-1) : undefined };
}

function successAt(atMs: number | undefined): { atMs: number; ok: true }[] {
  return atMs === undefined ? [] : [{ atMs, ok: true }];
}

/**
 * Computes the streaks of a phase. The last success before a deadline always ends a streak, even if it is an isolated success, so that
 * earlier failures cannot change how later failures are judged.
 */
function streaksSplitAtDeadline(
  promised: DesignPromise | undefined,
  phase: ScenarioPhase,
  samples: readonly Pick<Sample, 'atMs' | 'ok'>[],
): Streak[] {
  const deadline = promised?.kind === 'limits' ? promised.deadline : undefined;
  const earliestMs = deadline ? deadline.since.fromMs + deadline.withinMs : Infinity;
  const last =
    earliestMs < phase.untilMs ? samples.findLastIndex(({ ok, atMs }) => ok && atMs <= earliestMs) : -1;
  return last === -1
    ? streaksOf(samples)
    : [...streaksOf(samples.slice(0, last + 1)), ...streaksOf(samples.slice(last))];
}

export function describeTimeInPhase({ kind, fault, since, untilMs }: ScenarioPhase, atMs: number): string {
  if (kind === 'baseline') return `${formatVerdictTime(untilMs - atMs)} before the fault`;
  const event = kind === 'return' ? 'healing began' : fault ? 'fault' : 'start';
  return `${formatVerdictTime(Math.abs(atMs - since.fromMs))} ${atMs < since.fromMs ? 'before' : 'after'} the ${event}`;
}
