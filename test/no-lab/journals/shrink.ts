// Cuts one scenario out of a run's journal, and makes it small. Every check must come to the same verdict as before.
import { isDeepStrictEqual } from 'node:util';
import { recordOf } from '../../fixtures/runs/record-of.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import type { JournalEvent, RunRecord, ScenarioRecord } from '../../../harness/record/events.ts';
import { HoldfastError } from '../../../harness/util/errors.ts';

/** Series that measure the same as another one, in another way. */
const VARIANT = /-(h2|livez|cached)$|^logapi-.*-reused$/;
/** The parts of a request's duration. */
const DETAILS: ReadonlySet<string> = new Set(['connectMs', 'tlsMs', 'firstByteMs']);

/** A complete journal of a run with this scenario alone. */
export function journalOf(run: RunRecord, record: ScenarioRecord): readonly JournalEvent[] {
  const { started, events, finished, logs } = record;
  if (!finished) throw new HoldfastError(`${started.scenario} did not finish`);
  const plan = [started.scenario];
  const whole: readonly JournalEvent[] = [
    { ...run.run, plan },
    ...run.events.flatMap((event) => (event.type === 'lab.ready' ? { ...event, plan } : [])),
    ...run.events.filter(({ type }) => type === 'cluster.linted' || type === 'cluster.surveyed'),
    ...[started, ...events, finished, ...(logs ? [logs] : [])],
    ...run.events.filter(({ type }) => type === 'run.finished'),
  ];
  const candidates = [withoutVariants(whole).map(rounded), whole.map(rounded)];
  return candidates.find((one) => isDeepStrictEqual(verdictsOf(recordOf(one)), verdictsOf(record))) ?? whole;
}

function withoutVariants(events: readonly JournalEvent[]): readonly JournalEvent[] {
  return events.flatMap((event): readonly JournalEvent[] => {
    if (event.type === 'probes.started')
      return [{ ...event, probes: event.probes.filter(({ name }) => !VARIANT.test(name)) }];
    return event.type === 'sample' && VARIANT.test(event.probe) ? [] : [event];
  });
}

/** Samples in whole milliseconds. */
function rounded(event: JournalEvent): JournalEvent {
  if (event.type !== 'sample') return event;
  const shorter = (key: string, value: unknown): unknown => {
    if (DETAILS.has(key)) return undefined;
    return key.endsWith('Ms') && typeof value === 'number' ? Math.round(value) : value;
  };
  return JSON.parse(JSON.stringify(event, shorter)) as JournalEvent;
}

function verdictsOf(record: ScenarioRecord): readonly string[] {
  const { cleanliness, checks, causes = [], notJudged = [] } = judgeScenario(record);
  return [
    cleanliness,
    ...checks.map(({ name, verdict }) => `${name} ${verdict}`),
    ...causes.map(({ name }) => name),
    ...notJudged.map(({ what }) => what),
  ];
}
