// Determines which of the defects that were found before the run a scenario has triggered.
import { PROCESSES } from '../domain/description.ts';
import type { Defect, Trigger } from '../domain/finding.ts';
import type { FaultEffect, ScenarioRecord } from '../record/events.ts';
import { damageBy } from '../model/damage.ts';
import { isElected } from '../model/redundancy.ts';
import { eventsOfType, type InjectedFault, injectedFaults, recordEndMs } from './scenario-view.ts';
import { holdersAt, vipTimelineOf } from './timelines/vip-view.ts';

export interface TriggeredDefect {
  readonly defect: Defect;
  readonly fault: InjectedFault;
  /** What triggered the defect, such as "cp-b took over". */
  readonly how: string;
  /** When the fault ended. */
  readonly untilMs: number;
}

const HOW = { takeover: 'took over', loss: 'was lost', boot: 'had to start again' };

export function triggeredDefects(record: ScenarioRecord): readonly TriggeredDefect[] {
  const { defects = [] } = record.run.topology.cluster;
  return defects.flatMap((defect) => {
    const { shows } = defect;
    if (!shows) return [];
    const all = injectedFaults(record).flatMap((fault) => {
      const untilMs = fault.healingMs ?? recordEndMs(record);
      const host = shows.hosts.find((one) =>
        shows.when === 'takeover'
          ? takersOf(record, fault, shows, untilMs).includes(one)
          : shows.when === 'loss'
            ? isLost(record, fault, one, shows)
            : restarts(fault.effect ?? {}, one, shows),
      );
      return host === undefined ? [] : { defect, fault, untilMs, how: `${host} ${HOW[shows.when]}` };
    });
    return all.slice(0, 1);
  });
}

/** Whether a fault makes the host reboot, or makes the trigger's program restart. */
export function restarts(
  { hostsDown = [], processesDown = [] }: FaultEffect,
  host: string,
  { program }: Trigger,
): boolean {
  return (
    hostsDown.includes(host) ||
    processesDown.some((one) => one.host === host && one.process === program && one.how !== 'paused')
  );
}

function isLost(
  { run }: ScenarioRecord,
  fault: InjectedFault,
  host: string,
  { program }: Pick<Trigger, 'program'>,
): boolean {
  const damage = damageBy(fault);
  const process = PROCESSES.find((one) => one === program);
  const isCutOff = run.topology.hosts.every(({ name }) => name === host || !damage.linked(host, name));
  return isCutOff || !(process ? damage.runsProcess(host, process) : damage.runs(host));
}

function takersOf(
  record: ScenarioRecord,
  fault: InjectedFault,
  { program }: Trigger,
  untilMs: number,
): readonly string[] {
  const { beganMs } = fault;
  const isDuring = (atMs: number): boolean => beganMs <= atMs && atMs <= untilMs;
  if (isElected(program)) {
    const seen = eventsOfType(record.events, 'lease').filter(({ lease }) => lease === program);
    const before = seen.findLast(({ atMs }) => atMs < beganMs)?.holder;
    return seen
      .filter(({ atMs, holder }) => isDuring(atMs) && holder !== before)
      .flatMap(({ holder }) => holder ?? []);
  }
  const asked = eventsOfType(record.events, 'survivor.asked').filter(
    ({ fromMs }) => program === 'kube-apiserver' && isDuring(fromMs),
  );
  const holders = vipTimelineOf(record).stretches.flatMap((one) => (isDuring(one.fromMs) ? one.holders : []));
  return [
    ...asked.flatMap(({ hosts }) => hosts),
    ...holders.filter((host) => !holdersAt(record, beganMs).includes(host)),
  ];
}
