// Divides the samples of a series among the phases of a scenario.
import type { ProbeDefinition, Sample } from '../../record/events.ts';
import { type Outage, outagesOf } from '../timelines/series.ts';
import type { Phase } from './phases.ts';
import type { Promised } from './promise.ts';

/** The part of a series in one phase. */
export interface Part {
  readonly definition: ProbeDefinition;
  readonly phase: Phase;
  readonly samples: readonly Sample[];
  /** Cut at the edges of the phase. */
  readonly outages: readonly Outage[];
  /** The last one, if it lasts beyond the phase. */
  readonly open: Outage | undefined;
  /** When that one ended; undefined: never. */
  readonly backMs: number | undefined;
}

/** A sample belongs to the phase in which it started. Failures that begin with a request that was under way belong to the next one. */
export function partsOf(
  definition: ProbeDefinition,
  all: readonly Sample[],
  phases: readonly Phase[],
  promises: readonly Promised[] = [],
): Part[] {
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
    const edge = (atMs: number | undefined): { atMs: number; ok: true }[] =>
      atMs === undefined ? [] : [{ atMs, ok: true }];
    const last = samples.at(-1);
    const outages = outagesUnder(promises[index], phase, [
      ...edge(before?.atMs ?? (samples[0] && samples[0].atMs - definition.intervalMs)),
      ...samples,
      ...edge(after?.atMs ?? (last && last.atMs + definition.intervalMs)),
    ]);
    // What works again only once the healing has begun may be due to that.
    const isOpen = last?.ok === false && (phase.endsWith === 'return' || after?.ok !== true);
    return { definition, phase, samples, outages, open: isOpen ? outages.at(-1) : undefined, backMs };
  });
}

/** The last answer before a deadline ends an outage even if it is a lucky one, so that earlier failures cannot change how later ones are judged. */
function outagesUnder(
  promised: Promised | undefined,
  phase: Phase,
  samples: readonly Pick<Sample, 'atMs' | 'ok'>[],
): Outage[] {
  const deadline = promised?.kind === 'limits' ? promised.deadline : undefined;
  const earliestMs = deadline ? deadline.since.fromMs + deadline.withinMs : Infinity;
  const last =
    earliestMs < phase.untilMs ? samples.findLastIndex(({ ok, atMs }) => ok && atMs <= earliestMs) : -1;
  return last === -1
    ? outagesOf(samples)
    : [...outagesOf(samples.slice(0, last + 1)), ...outagesOf(samples.slice(last))];
}
