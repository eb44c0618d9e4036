// Computes the failover steps that clients notice: the recovery of new connections, reused connections and writes.
import { hasVrrp } from '../../domain/facts.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { isApiClient } from '../../record/live-state.ts';
import { boundsText } from '../../util/text.ts';
import { noticeMs, type Series, seriesOf } from '../scenario-view.ts';
import { longestOf, type Outage } from '../timelines/series.ts';
import { notSeen, stampedBy, type Term } from './decomposition-term.ts';
import type { FailureView } from './decomposition-view.ts';

interface ClientTerm {
  readonly name: string;
  readonly asks: (definition: ProbeDefinition) => boolean;
}

const CLIENT_TERMS: readonly ClientTerm[] = [
  {
    name: 'first new connection through the VIP',
    asks: isApiClient,
  },
  {
    name: 'kept connection back',
    asks: ({ capability, connection, httpVersion }) =>
      capability === 'api' && connection === 'reused' && httpVersion === undefined,
  },
  { name: 'first acknowledged write', asks: (series) => series.capability === 'api-write' },
];

/** If the VIP does not move, only the steps of series with an outage are returned. */
export function clientTerms(view: FailureView): Term[] {
  const series = seriesOf(view.record);
  const terms = CLIENT_TERMS.map(({ name, asks }): Term => {
    const asking = series.find(({ definition }) => asks(definition));
    return { ...servedAgain(view, name, asking), client: true };
  });
  return view.departure ? terms : terms.filter(({ moment }) => moment !== undefined);
}

function servedAgain(view: FailureView, name: string, series: Series | undefined): Term {
  if (!series) return notSeen(name, 'no series asked for it');
  const { definition } = series;
  // The limit counts from the move of the VIP, which is only known for keepalived.
  const allowedMs = hasVrrp(view.record.run.topology) ? noticeMs(definition) : undefined;
  const outage = outageOfFailover(view, series);
  if (!outage) {
    const why = series.samples.length === 0 ? 'has no samples' : 'saw no outage';
    return notSeen(name, `${definition.name} ${why}`, allowedMs);
  }
  // If the outage is followed by repeated failures, clients count as served only after the last failure.
  const stretch = series.stretches.findLast(({ startMs }) => startMs <= outage.startMs) ?? outage;
  const parts = series.outages.filter(
    ({ startMs }) => startMs >= outage.startMs && startMs <= stretch.lastFailedMs,
  );
  const { lastFailedMs, endMs } = parts.length > 2 ? stretch : outage;
  const { lowerMs, upperMs } = (parts.length > 2 && longestOf(parts)) || outage;
  const times = parts.length > 2 ? `${parts.length} times, at the longest ` : '';
  const lasted = `${definition.name} was down ${times}for ${boundsText(lowerMs, upperMs)}`;
  const stamped = stampedBy(view.observer, outage);
  const detail = endMs === undefined ? `${lasted} and not back at the end of the record` : lasted;
  return { name, moment: { fromMs: lastFailedMs, toMs: endMs }, stamped, detail, allowedMs };
}

/** Returns the first outage that overlaps the time from the injection to the healing of the fault. */
function outageOfFailover({ injection, untilMs }: FailureView, { outages }: Series): Outage | undefined {
  return outages.find(
    ({ startMs, endMs = Infinity, uncertaintyMs = 0 }) =>
      endMs + uncertaintyMs > injection.fromMs && startMs - uncertaintyMs <= untilMs,
  );
}
