// Edits with a size, for the bounds of what the judge excuses. All times are in seconds since the first fault.
import { eventsOfType, probeSeriesOf, recordEndMs } from '../../../harness/judge/timeline/scenario-view.ts';
import type { JournalEvent, Sample, ScenarioRecord } from '../../../harness/record/events.ts';

export function secondsSinceFault({ events, started }: ScenarioRecord, atMs: number): number {
  return (atMs - (eventsOfType(events, 'fault.injected')[0]?.toMs ?? started.atMs)) / 1000;
}

/** Changes the samples of the probes whose names match, within a time. */
export function withSamples(
  record: ScenarioRecord,
  probes: string,
  [fromS, toS]: readonly [number, number],
  change: (sample: Sample, sinceS: number) => Partial<Sample> | false,
): ScenarioRecord {
  const zeroS = secondsSinceFault(record, 0);
  const pattern = new RegExp(`^(${probes})$`);
  const events = record.events.map((event) => {
    const atS = event.type === 'sample' && pattern.test(event.probe) ? zeroS + event.atMs / 1000 : NaN;
    return event.type === 'sample' && atS >= fromS && atS < toS
      ? { ...event, ...change(event, atS - fromS) }
      : event;
  });
  return { ...record, events };
}

export const RESET = { ok: false, failure: 'reset' } as const;

/** As if the measurement had gone on for this long, with good answers. */
export function measuredLonger(record: ScenarioRecord, seconds: number): ScenarioRecord {
  const endMs = recordEndMs(record) + 1000 * seconds;
  const more = probeSeriesOf(record).flatMap(({ definition: { name, intervalMs }, samples }) => {
    const fromMs = (samples.at(-1)?.atMs ?? endMs) + intervalMs;
    return Array.from({ length: Math.floor((endMs - fromMs) / intervalMs) }, (_, index): JournalEvent => {
      return {
        type: 'sample',
        probe: name,
        atMs: fromMs + index * intervalMs,
        ok: true,
        lateMs: 0,
        durationMs: 5,
      };
    });
  });
  const finished = record.finished && { ...record.finished, atMs: endMs };
  return { ...record, events: [...record.events, ...more], finished };
}

/** Without the load of the machine, nothing is inconclusive or a stall of the lab. */
export function onIdleMachine(record: ScenarioRecord): ScenarioRecord {
  return { ...record, events: record.events.filter(({ type }) => type !== 'machine') };
}
