// Edits that take the API from its clients in a recorded scenario. None of them should pass. An interruption should not fail.
import {
  baselineEndMs,
  eventsOfType,
  recordEndMs,
  probeSeriesOf,
} from '../../../harness/judge/timeline/scenario-view.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../../harness/record/capabilities.ts';
import type { JournalEvent, Sample, ScenarioRecord } from '../../../harness/record/events.ts';

interface Moments {
  /** The first fault; without one, the end of the baseline. */
  readonly faultMs: number;
  /** The last healing; without a fault, halfway from there to the end. */
  readonly healedMs: number;
}

/** @param index of the sample in its series */
type Edit = (sample: Sample, index: number, moments: Moments) => boolean;

/** Whether a sample fails. */
export const EDITS = {
  'the API is down during the fault': ({ atMs }, _, { faultMs, healedMs }) =>
    atMs >= faultMs && atMs < healedMs,
  'the API is down after the healing': ({ atMs }, _, { healedMs }) => atMs >= healedMs,
  'every fourth request fails': ({ atMs }, index, { faultMs }) => atMs >= faultMs && index % 4 === 0,
} satisfies Record<string, Edit>;

export type EditName = keyof typeof EDITS;

export function edited(record: ScenarioRecord, name: EditName): ScenarioRecord {
  const moments = momentsOf(record);
  const clients = probeSeriesOf(record).filter(({ definition }) =>
    CAPABILITIES_THROUGH_VIP.has(definition.capability),
  );
  const fails: Edit = EDITS[name];
  const failing = new Set<JournalEvent>(
    clients.flatMap(({ samples }) =>
      samples.filter((sample, index) => sample.ok && fails(sample, index, moments)),
    ),
  );
  return {
    ...record,
    events: record.events.map((event) =>
      event.type === 'sample' && failing.has(event) ? failed(event, 'reset') : event,
    ),
  };
}

/** As if a signal had come soon after the fault, or soon after its healing: one that holdfast handles, or SIGKILL. */
export function interrupted(record: ScenarioRecord): readonly ScenarioRecord[] {
  const { faultMs, healedMs } = momentsOf(record);
  return [faultMs + 2_000, faultMs + 6_000, healedMs + 500].flatMap((atMs) => {
    const seen = record.events.filter((event) => event.atMs < atMs);
    const healed = new Set(eventsOfType(seen, 'fault.healed').map(({ id }) => id));
    const healing = eventsOfType(seen, 'fault.prepared')
      .filter(({ id }) => !healed.has(id))
      .map(({ id }): JournalEvent => ({ type: 'fault.healed', atMs, id, by: 'scenario' }));
    const { scenario, iteration } = record.started;
    const finished = { type: 'scenario.finished', atMs, scenario, iteration, error: 'interrupted' } as const;
    return [
      { ...record, events: [...seen, ...healing], finished },
      { ...record, events: seen, finished: undefined },
    ];
  });
}

function momentsOf(record: ScenarioRecord): Moments {
  const { events, started } = record;
  const faultMs = eventsOfType(events, 'fault.injected')[0]?.toMs ?? baselineEndMs(record) ?? started.atMs;
  const healedMs = eventsOfType(events, 'fault.healed').at(-1)?.atMs ?? (faultMs + recordEndMs(record)) / 2;
  return { faultMs, healedMs };
}

/** A write whose answer was lost may be stored, so the ledger stays right. */
export function failed(
  { type, atMs, probe, lateMs, durationMs, append }: Sample,
  failure: 'reset' | 'timeout',
): Sample {
  const write = append && {
    append: { key: append.key, record: append.record, outcome: 'indeterminate' as const },
  };
  return { type, atMs, probe, lateMs, durationMs, ok: false, failure, ...write };
}
