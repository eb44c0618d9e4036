// Finds the hosts that rebooted by themselves: through a fault, or through the commands of a change.
import type { HostChange, Sample, ScenarioRecord } from '../../record/events.ts';
import { eventsOfType, injectedFaults, type ProbeSeries, probeSeriesOf } from './scenario-view.ts';
import type { Span } from './span.ts';

/** The time from a host's shutdown until its boot. */
export interface Boot extends Span {
  readonly host: string;
}

/** Returns the boots in order of time. */
export function bootsOf(record: ScenarioRecord): readonly Boot[] {
  const byFaults = injectedFaults(record).flatMap(({ effect, injected, healingMs = Infinity }) =>
    (effect?.hostsComeBack ?? []).map((host) => ({
      host,
      fromMs: injected.fromMs,
      toMs: Math.min(healingMs, networkBackMs(record, host, injected.toMs)),
    })),
  );
  const byChange = bootsOfChange(record).map(({ host, atMs }) => ({
    host,
    fromMs: shutdownMs(record, host, atMs),
    toMs: atMs,
  }));
  return [...byFaults, ...byChange].toSorted((one, other) => one.toMs - other.toMs);
}

/** Returns the last boot of each host that the commands of a change have rebooted. */
export function bootsOfChange(record: ScenarioRecord): readonly HostChange[] {
  const { boots = [] } = eventsOfType(record.events, 'drill.changed').at(-1) ?? {};
  const hit = injectedFaults(record).flatMap(({ prepared }) => prepared.target.split(','));
  return boots.filter(({ host }) => !hit.includes(host));
}

function directSeriesOf(record: ScenarioRecord, host: string): readonly ProbeSeries[] {
  return probeSeriesOf(record).filter(({ definition }) => definition.host === host);
}

/** Returns when the last of the host's servers stopped answering before its boot. */
function shutdownMs(record: ScenarioRecord, host: string, bootMs: number): number {
  const answersMs = directSeriesOf(record, host).flatMap(
    ({ samples }) => samples.findLast(({ ok, atMs }) => ok && atMs < bootMs)?.atMs ?? [],
  );
  return answersMs.length === 0 ? bootMs : Math.max(...answersMs);
}

/** Returns when the host first answered or refused a request after it had been silent, or Infinity if no probe asks it. */
function networkBackMs(record: ScenarioRecord, host: string, sinceMs: number): number {
  const backMs = directSeriesOf(record, host).flatMap(({ samples }) => {
    const later = samples.filter(({ atMs }) => atMs >= sinceMs);
    const silent = later.findIndex(isUnanswered);
    return later.slice(Math.max(0, silent)).find((sample) => !isUnanswered(sample))?.atMs ?? [];
  });
  return Math.min(...backMs);
}

function isUnanswered({ ok, failure }: Sample): boolean {
  return !ok && (failure === 'timeout' || failure === 'unreachable');
}
