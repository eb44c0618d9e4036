// Chooses the outages of a reference server from a seed.
import { ALWAYS_MERGED_PAUSE_MS } from '../../../harness/record/failure-groups.ts';
import type { OutageKind, PlannedOutage } from './reference-server-lines.ts';
import { MATCH_SLACK_MS } from './truth.ts';

export interface PlanOptions {
  readonly kind: OutageKind;
  /** Each one is performed once, in random order. */
  readonly lengthsMs: readonly number[];
  /** Interval of the probes; the phases are distributed over ten of them. */
  readonly intervalMs: number;
  /** Time that a series may need to recover after an outage: the timeout of probes on persistent connections. */
  readonly recoveryMs: number;
  /** Time without an outage at the start. */
  readonly leadMs: number;
}

const PHASE_INTERVALS = 10;
const MARGIN_MS = 50;

/** The pauses are longer than the merge gap, so that every outage must be reported separately. */
export function planOutages(options: PlanOptions, random: () => number): readonly PlannedOutage[] {
  const { kind, lengthsMs, intervalMs, recoveryMs, leadMs } = options;
  const healthyMs =
    Math.max(ALWAYS_MERGED_PAUSE_MS, 2 * MATCH_SLACK_MS) + recoveryMs + 2 * intervalMs + MARGIN_MS;
  let freeMs = leadMs;
  return shuffled(lengthsMs, random).map((lengthMs) => {
    const atMs = freeMs + random() * PHASE_INTERVALS * intervalMs;
    freeMs = atMs + lengthMs + healthyMs;
    return { kind, atMs, lengthMs };
  });
}

function shuffled<T>(values: readonly T[], random: () => number): T[] {
  return values
    .map((value) => ({ value, rank: random() }))
    .sort((one, other) => one.rank - other.rank)
    .map(({ value }) => value);
}
