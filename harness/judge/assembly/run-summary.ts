// Summarizes a whole run: provisioning times, the overhead of scenarios, and measurement noise.
import type { JournalEvent, ProberNoise, StepEvent } from '../../record/events.ts';
import type { NoiseSummary, RunResultFile, ScenarioResult } from '../result/result.ts';
import { eventsOfType } from '../timeline/scenario-view.ts';
import { coresUsedByOtherWork } from '../timeline/measurement/machine.ts';

/** Lists the steps before the first scenario. The total is the elapsed time and not a sum, because steps overlap. */
export function summarizeProvision(events: readonly JournalEvent[]): RunResultFile['provision'] {
  const firstScenario = events.findIndex(({ type }) => type === 'scenario.started');
  const before = events
    .slice(0, firstScenario === -1 ? events.length : firstScenario)
    .flatMap((event) => (isStepEvent(event) && event.phase !== 'teardown' ? [event] : []));
  const times = before.map(({ atMs }) => atMs);
  return {
    totalMs: times.length === 0 ? 0 : Math.max(...times) - Math.min(...times),
    steps: before.flatMap(({ type, phase, step, durationMs }) =>
      type !== 'step.started' && durationMs !== undefined
        ? [{ name: `${phase}: ${step}`, ms: durationMs }]
        : [],
    ),
  };
}

function isStepEvent(event: JournalEvent): event is StepEvent {
  return event.type === 'step.started' || event.type === 'step.finished' || event.type === 'step.failed';
}

/** Returns the median time that a scenario took apart from its fault and recovery, including the time since the previous scenario. */
export function medianScenarioOverheadMs(
  events: readonly JournalEvent[],
  scenarios: readonly ScenarioResult[],
): number | undefined {
  let previousMs = eventsOfType(events, 'lab.ready').at(-1)?.atMs;
  const overheads = scenarios.flatMap(({ startedAtMs, finishedAtMs, faults, recoveredAtMs }) => {
    const beganMs = previousMs ?? startedAtMs;
    previousMs = finishedAtMs;
    const injectedMs = Math.min(...faults.map(({ injectedAtMs }) => injectedAtMs ?? Infinity));
    if (finishedAtMs === undefined || recoveredAtMs === undefined || recoveredAtMs < injectedMs) return [];
    return [finishedAtMs - beganMs - (recoveredAtMs - injectedMs)];
  });
  return overheads.toSorted((one, other) => one - other)[Math.floor(overheads.length / 2)];
}

export function summarizeNoise(events: readonly JournalEvent[]): NoiseSummary {
  const windows = eventsOfType(events, 'noise');
  const worst = (of: (window: ProberNoise) => number): number | undefined =>
    windows.length === 0 ? undefined : Math.max(...windows.map(of));
  const sum = (of: (window: ProberNoise) => number): number =>
    windows.reduce((total, window) => total + of(window), 0);
  const loads = eventsOfType(events, 'machine');
  const probedMs = sum(({ windowMs }) => windowMs);
  return {
    latenessMsP99: worst(({ latenessMsP99 }) => latenessMsP99),
    latenessMsMax: worst(({ latenessMsMax }) => latenessMsMax),
    eventLoopStallMsMax: worst(({ eventLoopStallMsMax }) => eventLoopStallMsMax),
    lostSamples: sum(({ lost }) => lost),
    stealShareMax: worst(({ stealShare }) => stealShare),
    cpuShares: {
      ...(probedMs > 0 && {
        prober: sum(({ proberCpuShare, windowMs }) => proberCpuShare * windowMs) / probedMs,
      }),
      ...meanCpuShares(eventsOfType(events, 'cpu').map(({ shares }) => shares)),
    },
    ...(loads.length > 0 && { otherWorkCoresMax: Math.max(...loads.map(coresUsedByOtherWork)) }),
  };
}

/** Returns the mean CPU share of each process, over the scenarios in which that process was measured. */
function meanCpuShares(measured: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  const processes = [...new Set(measured.flatMap((shares) => Object.keys(shares)))];
  return Object.fromEntries(
    processes.map((process) => {
      const shares = measured.flatMap((one) => one[process] ?? []);
      return [process, shares.reduce((total, share) => total + share, 0) / shares.length];
    }),
  );
}
