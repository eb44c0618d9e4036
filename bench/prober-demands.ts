// Compares the measurements with the requirements for the prober. A missing measurement counts as a failure.
import { FULL_PROBE_PACE } from '../harness/domain/pace.ts';
import type { SeenOutage } from '../test/support/probes/truth.ts';
import { type Crowd, PODS, ratioAt } from './prober-crowd.ts';
import type { Load } from './prober-load.ts';
import { type GroupOutages, OUTAGE_INTERVAL_MS } from './prober-outages.ts';

export interface Demand {
  readonly name: string;
  readonly limit: string;
  readonly measured: string;
  readonly isMet: boolean;
}

/** Outages of at least this length must be detected. */
export const NEVER_MISSED_MS = 30;
/** Recorded times are rounded. */
const WIDTH_ROUNDING_MS = 0.1;
const LATENESS_P99_MAX_MS = 10;
const CPU_SHARE_MAX = 0.35;
/** A tenth of the limit for a doubtful measurement, because the machine itself occasionally pauses for an interval. */
const LOST_MAX = 0.001;
/** Far below a leak of some bytes per sample, and far above the fluctuation caused by garbage collection over ten minutes. */
const MEMORY_SLOPE_MAX_MIB_PER_MINUTE = 1;
/** Lateness varies by a third between equal measurements. */
const CROWD_RATIO_MAX = 2;

export function demandsOnOutages(groups: readonly GroupOutages[]): readonly Demand[] {
  const series = groups.flatMap((group) => group.series);
  const planned = series.reduce((sum, one) => sum + one.planned, 0);
  const performed = series.flatMap(({ truths }) => truths).length;
  const seen = series.flatMap(({ reported }) => reported.seen);
  const inside = seen.filter(({ isInside }) => isInside).length;
  const strictly = seen.filter(({ isInsideStrictly }) => isInsideStrictly).length;
  const stalled = seen.filter(({ neededStall }) => neededStall).length;
  const narrow = seen.filter(isNarrow).length;
  const missed = series.flatMap(({ reported }) => reported.missed);
  const missedLong = missed.filter(({ plannedMs }) => plannedMs >= NEVER_MISSED_MS).length;
  const invented = series.map(
    ({ reported, unmerged }) => reported.invented.length + unmerged.invented.length,
  );
  const inventedSum = invented.reduce((sum, count) => sum + count, 0);
  const oddities = groups.flatMap((group) => group.oddities);
  return [
    {
      name: 'outages performed',
      limit: 'all',
      measured: ofAll(performed, planned),
      isMet: performed === planned && performed > 0,
    },
    {
      name: 'truth inside the bounds',
      limit: '100 %',
      measured: `${ofAll(inside, seen.length)} (strictly: ${strictly}, with a stall: ${stalled})`,
      isMet: inside === seen.length && seen.length > 0,
    },
    {
      name: 'width of the bounds',
      limit: `${2 * OUTAGE_INTERVAL_MS} ms + lateness`,
      measured: ofAll(narrow, seen.length),
      isMet: narrow === seen.length && seen.length > 0,
    },
    {
      name: `missed, of ${NEVER_MISSED_MS} ms or longer`,
      limit: 'none',
      measured: `${missedLong} (shorter: ${missed.length - missedLong})`,
      isMet: missedLong === 0 && performed > 0,
    },
    {
      name: 'invented',
      limit: 'none',
      measured: `${inventedSum}`,
      isMet: inventedSum === 0 && performed > 0,
    },
    noOddities(oddities),
  ];
}

export function isNarrow({ widthMs, latenessMs }: SeenOutage): boolean {
  return widthMs !== undefined && widthMs <= 2 * OUTAGE_INTERVAL_MS + latenessMs + WIDTH_ROUNDING_MS;
}

export function demandsOnLoad({ lateness, cpu, memory, samples, failed, oddities }: Load): readonly Demand[] {
  const cpuShare = Math.max(cpu.told ?? Infinity, cpu.kernel);
  return [
    {
      name: 'lateness p99',
      limit: `${LATENESS_P99_MAX_MS} ms`,
      measured: lateness ? `${lateness.p99Ms.toFixed(2)} ms` : 'not measured',
      isMet: lateness !== undefined && lateness.p99Ms <= LATENESS_P99_MAX_MS,
    },
    {
      name: 'CPU of one core',
      limit: percent(CPU_SHARE_MAX),
      measured: `${cpu.told === undefined ? 'not reported' : percent(cpu.told)} (kernel: ${percent(cpu.kernel)})`,
      isMet: cpuShare <= CPU_SHARE_MAX,
    },
    {
      name: 'growth of memory',
      limit: `${MEMORY_SLOPE_MAX_MIB_PER_MINUTE} MiB/min`,
      measured: memory ? `${memory.slopeMiBPerMinute.toFixed(2)} MiB/min` : 'not measured for long enough',
      isMet: memory !== undefined && memory.slopeMiBPerMinute <= MEMORY_SLOPE_MAX_MIB_PER_MINUTE,
    },
    {
      name: 'samples lost',
      limit: permille(LOST_MAX),
      measured: lateness ? ofAll(lateness.lost, samples + lateness.lost) : 'not measured',
      isMet: lateness !== undefined && lateness.lost <= LOST_MAX * (samples + lateness.lost),
    },
    {
      name: 'samples failed',
      limit: 'none',
      measured: ofAll(failed, samples),
      isMet: failed === 0 && samples > 0,
    },
    noOddities(oddities),
  ];
}

export function demandsOnCrowd(crowd: Crowd): readonly Demand[] {
  const ratio = ratioAt(0.99, crowd);
  const { workloads, jobs } = crowd.peakMiB;
  return [
    {
      name: `lateness p99 beside a watch on ${PODS} pods`,
      limit: `${CROWD_RATIO_MAX} × that without`,
      measured: `${ratio.toFixed(2)} × (${crowd.watches} watches)`,
      isMet: ratio <= CROWD_RATIO_MAX && crowd.watches > 0,
    },
    {
      name: `longest gap between samples beside ${PODS} pods`,
      limit: `${FULL_PROBE_PACE.intervalMs} ms, the full pace`,
      measured: `${crowd.longestGapMs.toFixed(0)} ms`,
      isMet: crowd.longestGapMs > 0 && crowd.longestGapMs < FULL_PROBE_PACE.intervalMs,
    },
    {
      name: `memory if ${PODS} pods can be bystanders`,
      limit: '1.2 × that without',
      measured: `${(workloads / jobs).toFixed(2)} × (${workloads.toFixed(0)} MiB)`,
      isMet: workloads <= 1.2 * jobs,
    },
  ];
}

function noOddities(oddities: readonly string[]): Demand {
  return {
    name: 'unparsable lines, unexpected ends',
    limit: 'none',
    measured: oddities.length === 0 ? '0' : `${oddities.length}: ${oddities[0] ?? ''}`,
    isMet: oddities.length === 0,
  };
}

export function percent(share: number): string {
  return `${(share * 100).toFixed(1)} %`;
}

function permille(share: number): string {
  return `${(share * 1000).toFixed(0)} ‰`;
}

function ofAll(count: number, all: number): string {
  return `${count} of ${all}`;
}
