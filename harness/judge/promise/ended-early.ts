// Finds faults that ended before they were healed. The cluster's later behaviour proves nothing about such faults.
import type { ProcessName } from '../../domain/description.ts';
import type { ProbedCapability, ScenarioRecord } from '../../record/events.ts';
import { formatVerdictTime } from '../../util/text.ts';
import { damageFromFaults } from '../../model/damage.ts';
import { judgedPromises } from './judged.ts';
import { type InjectedFault, injectedFaults } from '../timeline/scenario-view.ts';

/** The program that answers each kind of single-host probe. */
const PROGRAM_BY_CAPABILITY: Readonly<Partial<Record<ProbedCapability, ProcessName>>> = {
  apiserver: 'kube-apiserver',
  etcd: 'etcd',
};

/** Returns one sentence, without a full stop, for each piece of evidence that a fault ended before it was healed. */
export function describeFaultsEndedEarly(record: ScenarioRecord): readonly string[] {
  return injectedFaults(record).flatMap((fault) => {
    const { prepared, remained } = fault;
    const damage = damageFromFaults(fault);
    // Older journals have no evidence from the end of a fault. For these, an answer from the program that the fault should keep down shows
    // that the fault had ended.
    const denials = remained
      ? remained.evidence.flatMap(({ witness, holds, detail }) => (holds ? [] : `${witness}: ${detail}`))
      : answersFromLostPrograms(
          record,
          fault,
          (host, program) => damage.lostProcess(host, program) !== undefined,
        );
    return denials.map(
      (why) => `${prepared.kind} on ${prepared.target} ended before it was healed, according to ${why}`,
    );
  });
}

/**
 * Describes answers from hosts that a fault had switched off or cut off. Such an answer means that the probe or the fault does not work as
 * declared.
 */
export function describeImpossibleAnswers(record: ScenarioRecord): readonly string[] {
  return injectedFaults(record).flatMap((fault) => {
    const damage = damageFromFaults(fault);
    const isGone = (host: string): boolean =>
      !damage.runs(host) || !damage.linked(record.run.topology.observer.name, host);
    return answersFromLostPrograms(record, fault, isGone).map(
      (why) => `${fault.prepared.kind} on ${fault.prepared.target} was not in force, according to ${why}`,
    );
  });
}

function answersFromLostPrograms(
  record: ScenarioRecord,
  fault: InjectedFault,
  isGone: (host: string, program: ProcessName) => boolean,
): readonly string[] {
  if (fault.prepared.changes) return [];
  return judgedPromises(record).flatMap(({ part: { definition, phase }, promised, verdict, moment }) => {
    const { name, host = '', capability } = definition;
    const program = PROGRAM_BY_CAPABILITY[capability];
    const hasAnswered = phase.fault === fault && promised.kind === 'loss' && verdict === 'fail';
    return hasAnswered && moment && program && isGone(host, program)
      ? `the probe ${name}: it was answered ${formatVerdictTime(moment.fromMs - phase.since.toMs)} after the fault`
      : [];
  });
}
