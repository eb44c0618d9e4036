// Finds faults that ended before they were healed. What the cluster did afterwards says nothing about these faults.
import type { ProcessName } from '../domain/description.ts';
import type { Capability, ScenarioRecord } from '../record/events.ts';
import { timeText } from '../util/text.ts';
import { damageBy } from '../model/damage.ts';
import { judgedPromises } from './promises/judged.ts';
import { type InjectedFault, injectedFaults } from './scenario-view.ts';

/** The program that answers each probe of a single host. */
const PROGRAMS: Readonly<Partial<Record<Capability, ProcessName>>> = {
  apiserver: 'kube-apiserver',
  etcd: 'etcd',
};

/** One sentence for each witness, without its full stop. */
export function endedEarly(record: ScenarioRecord): readonly string[] {
  return injectedFaults(record).flatMap((fault) => {
    const { prepared, remained } = fault;
    const damage = damageBy(fault);
    // Older journals have no second check. There, the probe of the very program that the fault keeps down is the witness.
    const denials = remained
      ? remained.evidence.flatMap(({ witness, holds, detail }) => (holds ? [] : `${witness}: ${detail}`))
      : answersDuring(record, fault, (host, program) => damage.lostProcess(host, program) !== undefined);
    return denials.map(
      (why) => `${prepared.kind} on ${prepared.target} ended before it was healed, according to ${why}`,
    );
  });
}

/** Answers of hosts that a fault has switched off or cut off. Either the probe or the fault is not what it claims. */
export function impossibleAnswers(record: ScenarioRecord): readonly string[] {
  return injectedFaults(record).flatMap((fault) => {
    const damage = damageBy(fault);
    const isGone = (host: string): boolean =>
      !damage.runs(host) || !damage.linked(record.run.topology.observer.name, host);
    return answersDuring(record, fault, isGone).map(
      (why) => `${fault.prepared.kind} on ${fault.prepared.target} was not in force, according to ${why}`,
    );
  });
}

function answersDuring(
  record: ScenarioRecord,
  fault: InjectedFault,
  isGone: (host: string, program: ProcessName) => boolean,
): readonly string[] {
  if (fault.prepared.changes) return [];
  return judgedPromises(record).flatMap(({ part: { definition, phase }, promised, verdict, moment }) => {
    const { name, host = '', capability } = definition;
    const program = PROGRAMS[capability];
    const hasAnswered = phase.fault === fault && promised.kind === 'loss' && verdict === 'fail';
    return hasAnswered && moment && program && isGone(host, program)
      ? `the probe ${name}: it was answered ${timeText(moment.fromMs - phase.since.toMs)} after the fault`
      : [];
  });
}
