// Random ways to make a recorded scenario worse.
import * as fc from 'fast-check';
import {
  baselineEndMs,
  eventsOfType,
  recordEndMs,
  probeSeriesOf,
} from '../../../harness/judge/timeline/scenario-view.ts';
import { longestOutageOf } from '../../../harness/judge/timeline/streaks.ts';
import { CAPABILITIES } from '../../../harness/record/capabilities.ts';
import type {
  ProbedCapability,
  JournalEvent,
  Sample,
  ScenarioRecord,
} from '../../../harness/record/events.ts';
import { failed } from './edits.ts';

/** Requests fail for some time. Of each `period` requests, the first `burst` do. */
export interface Failures {
  readonly kind: 'failures';
  readonly capabilities: readonly ProbedCapability[];
  /** A share of the time from the fault to the end of the record, or the end of the longest outage so far. */
  readonly from: number | 'end of the outage';
  readonly forMs: number;
  readonly burst: number;
  readonly period: number;
  readonly failure: 'reset' | 'timeout';
}

export type Harm = Failures | { readonly kind: 'lost writes' | 'stale read' };

const CLIENTS: readonly (readonly ProbedCapability[])[] = [
  ['api', 'api-read', 'api-write'],
  ['api'],
  ['api-write'],
  ['service', 'dns', 'scheduling'],
  ...CAPABILITIES.map((capability) => [capability]),
  ['api', 'api-read', 'api-write', 'api-watch', 'api-latency', 'apiserver'],
  CAPABILITIES,
];

const failures: fc.Arbitrary<Failures> = fc
  .record({
    capabilities: fc.constantFrom(...CLIENTS),
    from: fc.oneof(
      fc.constant('end of the outage' as const),
      fc.nat(19).map((step) => step / 20),
    ),
    forMs: fc.constantFrom(500, 2_000, 5_000, 12_000, 30_000, Infinity),
    burst: fc.constantFrom(1, 2, 3, 7),
    oneIn: fc.constantFrom(1, 1, 2, 3, 5),
    failure: fc.constantFrom('reset', 'timeout'),
  })
  .map(({ oneIn, ...harm }) => ({ ...harm, kind: 'failures', period: oneIn * harm.burst }));

export const harms: fc.Arbitrary<Harm> = fc.oneof(
  { arbitrary: failures, weight: 5 },
  { arbitrary: fc.record({ kind: fc.constantFrom('lost writes', 'stale read') }), weight: 1 },
);

export interface Worsened {
  readonly record: ScenarioRecord;
  /** What the harm has changed, in its new form. */
  readonly changed: readonly JournalEvent[];
}

export function worsened(record: ScenarioRecord, harm: Harm): Worsened {
  if (harm.kind === 'stale read') {
    const stale = {
      type: 'answer.wrong',
      atMs: recordEndMs(record),
      from: 'the VIP',
      rule: 'stale read',
      detail: 'revision 7 after 9',
    } as const;
    return { record: { ...record, events: [...record.events, stale] }, changed: [stale] };
  }
  const changes = new Map<JournalEvent, JournalEvent>(
    harm.kind === 'failures'
      ? failingSamples(record, harm).map((sample) => [sample, failed(sample, harm.failure)])
      : eventsOfType(record.events, 'ledger.read').map((read) => [
          read,
          { ...read, entries: read.entries.filter((_, index) => index % 2 === 0) },
        ]),
  );
  return {
    record: { ...record, events: record.events.map((event) => changes.get(event) ?? event) },
    changed: [...changes.values()],
  };
}

/** Failures before the fault would make the scenario invalid, so there are none. */
function failingSamples(
  record: ScenarioRecord,
  { capabilities, from, forMs, burst, period }: Failures,
): Sample[] {
  const faultMs =
    eventsOfType(record.events, 'fault.injected')[0]?.toMs ?? baselineEndMs(record) ?? record.started.atMs;
  return probeSeriesOf(record)
    .filter(({ definition }) => capabilities.includes(definition.capability))
    .flatMap(({ samples, streaks }) => {
      const fromMs =
        typeof from === 'number'
          ? faultMs + from * (recordEndMs(record) - faultMs)
          : Math.max(faultMs, longestOutageOf(streaks)?.endMs ?? 0);
      return samples
        .filter(({ atMs }) => atMs >= fromMs && atMs < fromMs + forMs)
        .filter(({ ok }, index) => ok && index % period < burst);
    });
}

/** As if the user had set this limit too. */
export function withLimit(record: ScenarioRecord, limit: string): ScenarioRecord {
  const { checks, limits = [] } = record.started;
  return {
    ...record,
    started: {
      ...record.started,
      checks: [...new Set([...checks, 'limits-kept'])],
      limits: [...limits, limit],
    },
  };
}
