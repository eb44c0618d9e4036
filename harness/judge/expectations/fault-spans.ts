// Divides a scenario into spans with the same faults in force, each with its expectations.
import { electMaster, type VrrpInstance } from '../../design/vrrp.ts';
import type { FaultEffect, ScenarioRecord } from '../../record/events.ts';
import { asExpectation, expectationsOf, type Prediction } from '../expectations/expectations.ts';
import type { Expectation } from '../result.ts';
import {
  beginningMs,
  eventsOfType,
  type InjectedFault,
  injectedFaults,
  recordEndMs,
  seriesOf,
  vrrpInstancesAt,
} from '../scenario-view.ts';
import type { Span } from '../timelines/span.ts';
import { holdersAt } from '../timelines/vip-view.ts';
import { NEW_POD } from './workload.ts';
import { type Starved, starvedTimes } from '../measurement/machine.ts';

/**
 * Older records lack the time at which healing started, so it is estimated. They hold only power cuts, and a host needs
 * longer than this to boot.
 */
const HEALING_TAKES_MS = 3_000;

/**
 * From the injection of one fault until the next injection, or until healing of a fault in force starts. A scenario without
 * faults is a single span. The fault took effect between `fromMs` and `toMs`.
 */
export interface FaultSpan extends Span {
  readonly untilMs: number;
  /** When the first fault of the scenario was injected, if it has any. */
  readonly firstFaultMs?: number;
  /** When the next fault is injected; Infinity: never. */
  readonly nextFaultMs: number;
  readonly effects: readonly FaultEffect[];
  readonly predictions: readonly Prediction[];
  /** When the faults are healed that keep VRRP peers from hearing each other; Infinity: not recorded. */
  readonly apartUntilMs: number;
  /** When the VIP came back to the host of a step of maintenance. After a fault, that happens only once it is healed. */
  readonly vipReturnsMs?: readonly number[];
  /** Times in the whole record during which other work slowed the machine down. */
  readonly starved: readonly Starved[];
}

/** The spans in order, or the reason why there are no expectations. */
export function faultSpans(record: ScenarioRecord): readonly FaultSpan[] | { readonly unknown: string } {
  if (record.started.watched) return { unknown: 'Others changed the cluster' };
  const courses = injectedFaults(record).toSorted(
    (one, other) => one.injected.fromMs - other.injected.fromMs,
  );
  const [first] = courses;
  if (!first) {
    return record.started.faultless === true ? withoutFault(record) : { unknown: 'No fault was injected' };
  }
  const strange = courses.find(({ effect }) => effect === undefined);
  if (strange) return { unknown: `The effect of the fault ${strange.prepared.kind} is unknown` };
  const instances = vrrpInstancesAt(record, first.injected.fromMs);
  if (!instances) return { unknown: 'The keepalived configuration was not read before the fault' };

  const starved = starvedTimes(record);
  return courses.map((course, index) => {
    const { fromMs, toMs } = course.injected;
    const inForce = courses.slice(0, index + 1).filter((one) => healedFromMs(one) > fromMs);
    const nextFaultMs = courses[index + 1]?.injected.fromMs ?? Infinity;
    const endsMs = [...inForce.map(healedFromMs), nextFaultMs];
    const holders = holdersAt(record, fromMs);
    const effects = effectsOf(inForce);
    const holder = holders.length === 1 ? holders[0] : undefined;
    const recovering = effectsOf(courses.slice(0, index).filter((one) => isRecovering(record, one, fromMs)));
    const expecting = (taken: readonly FaultEffect[], vipOn = holder): readonly Prediction[] =>
      expectedIn(record, instances, taken, vipOn);
    return {
      fromMs,
      toMs,
      untilMs: Math.max(toMs, Math.min(recordEndMs(record), ...endsMs)),
      firstFaultMs: first.injected.fromMs,
      nextFaultMs,
      effects,
      predictions:
        recovering.length === 0
          ? expecting(effects)
          : whileRecovering(
              expecting(effects),
              expecting([...effects, ...recovering]),
              // The VIP may be returning to its preferred host, which does not know yet that this fault affects it.
              expecting(effects, electMaster(instances)?.host),
            ),
      apartUntilMs: apartUntilMs(inForce, (some) => expecting(effectsOf(some))),
      ...(course.prepared.changes && { vipReturnsMs: vipReturnsMs(record, course) }),
      starved,
    };
  });
}

function vipReturnsMs({ events }: ScenarioRecord, { prepared, injected }: InjectedFault): readonly number[] {
  return eventsOfType(events, 'vip.address')
    .filter(({ host, present, source }) => host === prepared.target && present && source === 'event')
    .map(({ atMs }) => atMs)
    .filter((atMs) => atMs > injected.toMs);
}

/** Without the start of new pods in records that do not measure it, such as older ones. */
function expectedIn(
  record: ScenarioRecord,
  instances: readonly VrrpInstance[],
  effects: readonly FaultEffect[],
  holder?: string,
): readonly Prediction[] {
  const startsPods = seriesOf(record).some(({ definition }) => definition.task === NEW_POD);
  const all = expectationsOf(record.run.topology, instances, effects, holder);
  return startsPods ? all : all.filter(({ capability }) => capability !== NEW_POD);
}

/** Healing a fault that does not separate the peers changes nothing. */
function apartUntilMs(
  inForce: readonly InjectedFault[],
  expecting: (some: readonly InjectedFault[]) => readonly Prediction[],
): number {
  const areApart = (some: readonly InjectedFault[]): boolean =>
    expecting(some).some(
      ({ capability, expected }) => capability === 'vip-unique' && expected !== 'must-not-fail',
    );
  const healedMs = inForce.map(({ healed }) => healed?.atMs ?? Infinity);
  const needed = healedMs.filter((_, index) => !areApart(inForce.filter((_one, other) => other !== index)));
  return needed.length > 0 ? Math.min(...needed) : Math.max(...healedMs);
}

function effectsOf(faults: readonly InjectedFault[]): FaultEffect[] {
  return faults.flatMap(({ effect }) => effect ?? []);
}

/** The fault is healed, but the cluster has not been seen steady since. */
function isRecovering(record: ScenarioRecord, course: InjectedFault, atMs: number): boolean {
  const { healed } = course;
  if (!healed || healedFromMs(course) > atMs) return false;
  return !eventsOfType(record.events, 'steady').some(
    (steady) => steady.ok && steady.when !== 'before' && steady.atMs >= healed.atMs && steady.atMs <= atMs,
  );
}

/** What holds in any state that recovering from an earlier fault may have left. */
function whileRecovering(
  without: readonly Prediction[],
  ...others: readonly (readonly Prediction[])[]
): readonly Prediction[] {
  return without.map((one) => {
    const all = [one, ...others.flat().filter(({ capability }) => capability === one.capability)];
    const transitionMs = Math.max(...all.map((each) => each.transitionMs));
    const isSettled = all.every(({ settled }) => settled === one.settled);
    const isSure = isSettled && (one.settled === false || transitionMs === 0);
    if (isSure) return { ...one, transitionMs };
    const because = `an earlier fault may still have an effect; ${one.because}`;
    return { capability: one.capability, expected: 'may-fail', because, settled: undefined, transitionMs };
  });
}

function withoutFault(record: ScenarioRecord): readonly FaultSpan[] | { readonly unknown: string } {
  const instances = vrrpInstancesAt(record, recordEndMs(record));
  if (!instances) return { unknown: 'The keepalived configuration was not read' };
  const fromMs = beginningMs(record) ?? record.started.atMs;
  const stopped = eventsOfType(record.events, 'probes.stopped').map(({ atMs }) => atMs);
  return [
    {
      fromMs,
      toMs: fromMs,
      untilMs: Math.min(recordEndMs(record), ...stopped),
      nextFaultMs: Infinity,
      effects: [],
      predictions: expectedIn(record, instances, []),
      apartUntilMs: fromMs,
      starved: starvedTimes(record),
    },
  ];
}

/** The worst expected outcome for each capability over the whole scenario; undefined without expectations. */
export function expectationsFor(record: ScenarioRecord): readonly Expectation[] | undefined {
  const spans = faultSpans(record);
  if ('unknown' in spans) return undefined;
  const predictions = spans.flatMap((span) => span.predictions);
  const worst = new Map<string, Prediction>();
  for (const one of predictions) {
    const before = worst.get(one.capability);
    if (!before || costOf(one) > costOf(before)) worst.set(one.capability, one);
  }
  return [...worst.values()].map(asExpectation);
}

/** For sorting: the longest expected failure in ms. */
function costOf({ expected, settled, transitionMs }: Prediction): number {
  if (expected === 'must-not-fail') return 0;
  if (expected === 'must-fail') return Infinity;
  return settled === true ? transitionMs : Number.MAX_VALUE;
}

/** The earliest time at which the fault may have lost its effect. */
function healedFromMs({ healed, healingMs = Infinity, injected, evidence }: InjectedFault): number {
  if (!healed || healed.fromMs !== undefined) return healingMs;
  const earliestMs = evidence.length > 0 ? injected.toMs : 0;
  return Math.max(earliestMs, healed.atMs - HEALING_TAKES_MS);
}
