// Detects clock jumps. Hosts timestamp address, wire and ARP events by their wall clock, so a jump misplaces these events
// relative to samples and faults, which use monotonic clocks. On hosts with clocks of their own, repeated offset measurements
// must agree within normal drift.
import { offsetContradictionMs } from '../../../record/clock-offset.ts';
import type { ClockMeasured, ProberNoise, ScenarioRecord } from '../../../record/events.ts';
import { formatVerdictTime } from '../../../util/text.ts';
import { type Check, inconclusive, pass } from '../check.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';
import type { Span } from '../../timeline/span.ts';

/**
 * The largest clock jump that is tolerated. It is half the interval between two samples, too little to affect other checks. Virtual
 * machines were seen to correct their clock by 26 ms in 5 s.
 */
const MAX_CLOCK_JUMP_MS = 50;

export const clockSteady = {
  name: 'clock-steady',
  question: 'Did all clocks run steadily during the scenario?',
  limit: `clock jumps ≤ ${MAX_CLOCK_JUMP_MS} ms`,
  judge(record) {
    const windows = eventsOfType(record.events, 'noise');
    const worst = windows.toSorted((one, other) => wallClockJumpMs(other) - wallClockJumpMs(one))[0];
    const jump = [
      ...(worst ? [wallClockJumpIn(worst)] : []),
      ...hostClockJumps(record).toSorted((one, other) => other.byMs - one.byMs),
    ].find(({ byMs }) => Math.abs(byMs) > MAX_CLOCK_JUMP_MS);
    if (jump) {
      const { clock, byMs, fromMs, toMs } = jump;
      return inconclusive(
        `The ${clock} jumped by ${formatVerdictTime(byMs)} between ${formatVerdictTime(fromMs)} and ${formatVerdictTime(toMs)} into the run, so events timestamped by it are misplaced.`,
        { value: Math.abs(byMs), unit: 'ms' },
      );
    }
    const missing = whyDriftWasNotMeasured(
      record,
      windows.filter(({ from }) => from === undefined),
    );
    if (missing !== undefined) return inconclusive(missing);
    return pass(
      `The wall clock moved by at most ${formatVerdictTime(wallClockJumpMs(worst))} against the monotonic clock in any of ${windows.length} windows.`,
      worst && { value: wallClockJumpMs(worst), unit: 'ms' },
    );
  },
} as const satisfies Check;

interface ClockJump extends Span {
  readonly clock: string;
  readonly byMs: number;
}

function wallClockJumpIn({ wallClockStepMs = 0, atMs, windowMs }: ProberNoise): ClockJump {
  return { clock: 'wall clock', byMs: wallClockStepMs, fromMs: atMs - windowMs, toMs: atMs };
}

/** Returns how far each host's clocks jumped between two offset measurements of the same boot, beyond what normal drift explains. */
function hostClockJumps({ events }: ScenarioRecord): ClockJump[] {
  const boots = Map.groupBy(eventsOfType(events, 'clock.measured'), ({ host, boot }) => `${host} ${boot}`);
  return [...boots.values()].flatMap((measures) =>
    measures.slice(1).flatMap((next, index) => {
      const last = measures[index] ?? next;
      const between = { fromMs: last.atMs, toMs: next.atMs };
      const monotonicMs = offsetContradictionMs(toClockOffset(last), toClockOffset(next));
      return [
        { ...between, clock: `monotonic clock of ${next.host}`, byMs: monotonicMs },
        { ...between, clock: `wall clock of ${next.host}`, byMs: wallClockShiftMs(last, next) },
      ];
    }),
  );
}

function toClockOffset({
  atMs,
  offsetNs,
  uncertaintyMs,
}: ClockMeasured): Parameters<typeof offsetContradictionMs>[0] {
  return { atMs, offsetMs: Number(offsetNs) / 1e6, uncertaintyMs };
}

function wallClockShiftMs(one: ClockMeasured, other: ClockMeasured): number {
  if (one.wallAheadNs === undefined || other.wallAheadNs === undefined) return 0;
  const movedMs = Math.abs(Number(BigInt(other.wallAheadNs) - BigInt(one.wallAheadNs)) / 1e6);
  return Math.max(0, movedMs - (one.wallUncertaintyMs ?? 0) - (other.wallUncertaintyMs ?? 0));
}

function wallClockJumpMs(window: ProberNoise | undefined): number {
  return Math.abs(window?.wallClockStepMs ?? 0);
}

/**
 * Explains why a clock jump may have been missed, or returns undefined if the whole scenario was covered.
 * @param windows the noise reports of the observer's sampler, which runs during the whole scenario
 */
function whyDriftWasNotMeasured(
  { events }: ScenarioRecord,
  windows: readonly ProberNoise[],
): string | undefined {
  const startedMs = eventsOfType(events, 'probes.started')[0]?.atMs;
  const stoppedMs = eventsOfType(events, 'probes.stopped').at(-1)?.atMs;
  const compared = windows.filter(({ wallClockStepMs }) => wallClockStepMs !== undefined);
  if (compared.length === 0) return 'Clock drift was not measured.';
  if (startedMs === undefined || stoppedMs === undefined) {
    return 'The record does not show when the sampler started and stopped, so a clock jump may have been missed.';
  }
  // One missing window is tolerated: the last window may be incomplete, and a prober that dies does not report its current window.
  const unwatchedMs = stoppedMs - startedMs - compared.reduce((sum, { windowMs }) => sum + windowMs, 0);
  const windowMs = Math.max(...compared.map((window) => window.windowMs));
  return unwatchedMs > windowMs
    ? `Clock drift was not measured for ${formatVerdictTime(unwatchedMs)} of the scenario.`
    : undefined;
}
