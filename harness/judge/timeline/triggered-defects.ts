// Determines which of the defects that were found before the run a scenario has triggered.
import { CLUSTER_PROCESS_NAMES } from '../../domain/description.ts';
import type { Defect, DefectTrigger } from '../../domain/finding.ts';
import type { FaultEffect, ScenarioRecord } from '../../record/events.ts';
import { damageFromFaults } from '../../model/damage.ts';
import { isLeaderElectedProgram } from '../../model/redundancy.ts';
import { eventsOfType, type InjectedFault, injectedFaults, recordEndMs } from './scenario-view.ts';
import { vipHoldersAt, vipTimelineOf } from './vip-view.ts';

export interface TriggeredDefect {
  readonly defect: Defect;
  readonly fault: InjectedFault;
  /** What triggered the defect, such as "cp-b took over". */
  readonly how: string;
  /** When the fault ended. */
  readonly untilMs: number;
}

const TRIGGER_TEXTS = { takeover: 'took over', loss: 'was lost', boot: 'had to start again' };

export function triggeredDefects(record: ScenarioRecord): readonly TriggeredDefect[] {
  const { defects = [] } = record.run.topology.cluster;
  return defects.flatMap((defect) => {
    const { shows } = defect;
    if (!shows) return [];
    const all = injectedFaults(record).flatMap((fault) => {
      const untilMs = fault.healingMs ?? recordEndMs(record);
      const host = shows.hosts.find((one) =>
        shows.when === 'takeover'
          ? hostsThatTookOver(record, fault, shows, untilMs).includes(one)
          : shows.when === 'loss'
            ? isHostOrProgramLost(record, fault, one, shows)
            : faultCausesRestart(fault.effect ?? {}, one, shows),
      );
      return host === undefined
        ? []
        : { defect, fault, untilMs, how: `${host} ${TRIGGER_TEXTS[shows.when]}` };
    });
    return all.slice(0, 1);
  });
}

/** Whether a fault makes the host reboot, or makes the trigger's program restart. */
export function faultCausesRestart(
  { hostsDown = [], processesDown = [] }: FaultEffect,
  host: string,
  { program }: DefectTrigger,
): boolean {
  return (
    hostsDown.includes(host) ||
    processesDown.some((one) => one.host === host && one.process === program && one.how !== 'paused')
  );
}

function isHostOrProgramLost(
  { run }: ScenarioRecord,
  fault: InjectedFault,
  host: string,
  { program }: Pick<DefectTrigger, 'program'>,
): boolean {
  const damage = damageFromFaults(fault);
  const process = CLUSTER_PROCESS_NAMES.find((one) => one === program);
  const isCutOff = run.topology.hosts.every(({ name }) => name === host || !damage.linked(host, name));
  return isCutOff || !(process ? damage.runsProcess(host, process) : damage.runs(host));
}

function hostsThatTookOver(
  record: ScenarioRecord,
  fault: InjectedFault,
  { program }: DefectTrigger,
  untilMs: number,
): readonly string[] {
  const { beganMs } = fault;
  const isDuring = (atMs: number): boolean => beganMs <= atMs && atMs <= untilMs;
  if (isLeaderElectedProgram(program)) {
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
    ...holders.filter((host) => !vipHoldersAt(record, beganMs).includes(host)),
  ];
}
