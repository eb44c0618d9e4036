// Computes the failover steps that clients notice: the recovery of new connections, reused connections and writes.
import type { ProbeDefinition } from '../../../record/events.ts';
import { isApiClientSeries } from '../../../record/live-state.ts';
import { formatVerdictTimeRange } from '../../../util/text.ts';
import { type ProbeSeries, probeSeriesOf } from '../../timeline/scenario-view.ts';
import { partialFailureShare, type Outage } from '../../timeline/outages.ts';
import { unobservedStep, sourceClockOf, type FailoverStep } from './decomposition-term.ts';
import type { FailoverContext } from './decomposition-view.ts';

interface ClientStepDefinition {
  readonly name: string;
  readonly matchesProbe: (definition: ProbeDefinition) => boolean;
}

const CLIENT_STEP_DEFINITIONS: readonly ClientStepDefinition[] = [
  {
    name: 'first new connection through the VIP',
    matchesProbe: isApiClientSeries,
  },
  {
    name: 'kept connection back',
    matchesProbe: ({ capability, connection, httpVersion }) =>
      capability === 'api' && connection === 'reused' && httpVersion === undefined,
  },
  { name: 'first acknowledged write', matchesProbe: (series) => series.capability === 'api-write' },
];

/** If the VIP does not move, only the steps of series with an outage are returned. */
export function clientFailoverSteps(view: FailoverContext): FailoverStep[] {
  const series = probeSeriesOf(view.record);
  const terms = CLIENT_STEP_DEFINITIONS.map(({ name, matchesProbe: asks }): FailoverStep => {
    const matchingSeries = series.find(({ definition }) => asks(definition));
    return { ...clientRecoveryStep(view, name, matchingSeries), client: true };
  });
  return view.departure ? terms : terms.filter(({ moment }) => moment !== undefined);
}

function clientRecoveryStep(
  view: FailoverContext,
  name: string,
  series: ProbeSeries | undefined,
): FailoverStep {
  if (!series) return unobservedStep(name, 'no series asked for it');
  const { definition } = series;
  const outage = outageOfFailover(view, series);
  if (!outage) {
    const why = series.samples.length === 0 ? 'has no samples' : 'saw no outage';
    return unobservedStep(name, `${definition.name} ${why}`);
  }
  const { lastFailedMs, endMs, lowerMs, upperMs } = outage;
  const how = partialFailureShare(outage) === undefined ? 'was down' : 'failed in part';
  const lasted = `${definition.name} ${how} for ${formatVerdictTimeRange(lowerMs, upperMs)}`;
  const stamped = sourceClockOf(view.observer, outage);
  const detail = endMs === undefined ? `${lasted} and not back at the end of the record` : lasted;
  return { name, moment: { fromMs: lastFailedMs, toMs: endMs }, stamped, detail };
}

/** Returns the first outage that overlaps the time from the injection to the healing of the fault. */
function outageOfFailover(
  { injection, untilMs }: FailoverContext,
  { outages }: ProbeSeries,
): Outage | undefined {
  return outages.find(
    ({ startMs, endMs = Infinity, uncertaintyMs = 0 }) =>
      endMs + uncertaintyMs > injection.fromMs && startMs - uncertaintyMs <= untilMs,
  );
}
