// The states of keepalived's and HAProxy's health checks over time.
import { lostBalancerOn } from '../../model/control-plane.ts';
import { damageFromFaults } from '../../model/damage.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import type { HealthCheckChange, HealthCheckHistory } from '../../record/health-checks.ts';
import { eventsOfType, injectedFaults } from './scenario-view.ts';
import type { Span } from './span.ts';

/** Returns the recorded histories. A program that was killed or paused logs nothing, so its checks are unknown from that fault on. */
export function healthCheckHistories(record: ScenarioRecord): readonly HealthCheckHistory[] {
  const { histories = [] } = eventsOfType(record.events, 'health-checks.read').at(-1) ?? {};
  return histories.map((history) => {
    const { host, program, changes } = history;
    const gaps = injectedFaults(record).flatMap((fault): HealthCheckChange[] => {
      const damage = damageFromFaults(fault);
      const lost =
        program === 'haproxy'
          ? lostBalancerOn(record.run.topology, damage, host)
          : damage.lostProcess(host, program);
      if (!lost && damage.runs(host)) return [];
      const { injected, healingMs } = fault;
      const resumes = (lost?.how === 'paused' || damage.isFrozen(host)) && healingMs !== undefined;
      const resumed = resumes ? changes.findLast(({ atMs }) => atMs <= healingMs) : undefined;
      return [
        { atMs: injected.fromMs, state: 'unknown' },
        ...(resumed ? [{ ...resumed, atMs: healingMs ?? 0 }] : []),
      ];
    });
    const all = [...changes, ...gaps].toSorted((one, other) => one.atMs - other.atMs);
    return { ...history, changes: all.filter(({ state }, index) => state !== all[index - 1]?.state) };
  });
}

export function checkScriptHistoriesOn(record: ScenarioRecord, host: string): readonly HealthCheckHistory[] {
  return healthCheckHistories(record).filter((one) => one.host === host && one.program === 'keepalived');
}

/** Returns the state at the start of the span, and the changes within it. */
export function statesDuring({ changes }: HealthCheckHistory, { fromMs, toMs }: Span): HealthCheckChange[] {
  return [
    changes.findLast(({ atMs }) => atMs <= fromMs) ?? { atMs: fromMs, state: 'unknown' },
    ...changes.filter(({ atMs }) => atMs > fromMs && atMs <= toMs),
  ];
}
