// Decides how long the fault of a test must last: until every probe with a limit has recovered or broken that limit.
import type { ScenarioRecord } from '../../record/events.ts';
import { MAX_PAUSE_MS } from '../../record/failure-groups.ts';
import { withoutSeriesFromHosts } from '../timeline/application.ts';
import { MAX_RETURN_MS } from './checks/outages-ended.ts';
import { limitsInForce } from '../promise/limits-in-force.ts';
import { limitAppliesTo, outageLimitMs } from '../promise/limits.ts';
import { injectedFaults, type ProbeSeries, probeSeriesOf } from '../timeline/scenario-view.ts';

/** The load of the machine is recorded late, and could still excuse a smaller excess. */
const MIN_EXCESS_MS = 2_000;

export interface AwaitedProbes {
  /** The series that may still break their limit. */
  readonly undecided: readonly string[];
  /** The series that have broken their limit, and are still failing. */
  readonly broken: readonly string[];
}

export interface ProbeWatch {
  /** Every series needs a sample that began after this time. */
  readonly leastUntilMs: number;
  /** One of the user's probes that has not failed yet is watched until this time, because an outage can begin late. */
  readonly unharmedUntilMs: number;
}

/** @param record the record of a scenario that is still running */
export function awaitedProbes(record: ScenarioRecord, watch: ProbeWatch): AwaitedProbes {
  const limits = limitsInForce(record);
  const hit = injectedFaults(record).flatMap(({ prepared }) => prepared.target.split(','));
  const states = withoutSeriesFromHosts(probeSeriesOf(record), hit)
    .filter(({ definition }) => limits.some(({ subject }) => limitAppliesTo(subject, definition)))
    // A series that runs on a target may have no samples until the healing.
    .filter(({ definition: { from = '' } }) => !hit.includes(from))
    .map((series) => ({
      name: series.definition.name,
      state: stateOf(series, outageLimitMs(limits, series.definition) ?? MAX_RETURN_MS, watch),
    }));
  const named = (wanted: SeriesState): readonly string[] =>
    states.flatMap(({ name, state }) => (state === wanted ? name : []));
  return { undecided: named('undecided'), broken: named('broken') };
}

type SeriesState = 'undecided' | 'broken' | 'decided';

/** The times of samples count, not the clock, so that a stalled probe does not look as if it had recovered. */
function stateOf(
  { definition: { capability, timeoutMs, task }, samples, outages }: ProbeSeries,
  limitMs: number,
  { leastUntilMs, unharmedUntilMs }: ProbeWatch,
): SeriesState {
  // Calls that began earlier than this have ended, if only by their timeout. The first new pod that runs shows the recovery.
  const knownMs = (samples.at(-1)?.atMs ?? -Infinity) - (task === 'new-pod' ? 0 : timeoutMs);
  const last = outages.at(-1);
  if (outages.some(({ lowerMs }) => lowerMs >= limitMs + MIN_EXCESS_MS))
    return last?.endMs === undefined ? 'broken' : 'decided';
  // A stray failure is not the outage that the fault may still cause.
  const isUnharmed = capability === 'own' && outages.every(({ failures }) => failures === 1);
  const untilMs = Math.max(
    leastUntilMs,
    isUnharmed ? unharmedUntilMs : -Infinity,
    last ? (last.endMs ?? Infinity) + MAX_PAUSE_MS - timeoutMs : -Infinity,
  );
  return knownMs >= untilMs ? 'decided' : 'undecided';
}
