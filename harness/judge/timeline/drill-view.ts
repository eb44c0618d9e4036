// Accessors for the record of a drill.
import type { ClusterExamined, DrillPlanned, ProbeDefinition, ScenarioRecord } from '../../record/events.ts';
import { formatRoundedTime } from '../../util/text.ts';
import { eventsOfType } from './scenario-view.ts';
import type { DrillCommand } from '../result/drill.ts';

/** Returns undefined if the scenario is no drill. */
export function drillPlanOf({ events }: ScenarioRecord): DrillPlanned | undefined {
  return eventsOfType(events, 'drill.planned')[0];
}

/** Whether a series runs on a host that the cluster may lack after the drill, or measures such a host. */
export function isOnLeftOutHost({ host, from }: ProbeDefinition, record: ScenarioRecord): boolean {
  return drillPlanOf(record)?.without.some((name) => name === host || name === from) ?? false;
}

export function examinationOf(
  { events }: ScenarioRecord,
  when: ClusterExamined['when'],
): ClusterExamined | undefined {
  return eventsOfType(events, 'drill.examined').findLast((one) => one.when === when);
}

export function drillCommandsOf({ events }: ScenarioRecord): readonly DrillCommand[] {
  const endings = eventsOfType(events, 'drill.command.ended');
  return eventsOfType(events, 'drill.command').map(({ stage, name, host, atMs: fromMs }, index) => {
    const { atMs: toMs, end, exitCode, output = [] } = endings[index] ?? {};
    return { stage, name, host, fromMs, toMs, end, exitCode, output };
  });
}

export function failedCommandOf(record: ScenarioRecord): DrillCommand | undefined {
  return drillCommandsOf(record).find(({ end = 'succeeded' }) => end !== 'succeeded');
}

/** Returns undefined if no command has failed. */
export function describeFailedCommand(record: ScenarioRecord): string | undefined {
  const failed = failedCommandOf(record);
  return failed && describeCommandEnd(failed);
}

/** Returns a text such as "repair[0] (restore.sh) on cp-1 failed with exit code 1". */
export function describeCommandEnd({
  name,
  host,
  fromMs,
  toMs = fromMs,
  end,
  exitCode,
}: DrillCommand): string {
  const step = host === undefined ? name : `${name} on ${host}`;
  switch (end) {
    case 'succeeded':
      return `${step} succeeded after ${formatRoundedTime(toMs - fromMs)}`;
    case 'failed':
      return `${step} failed with exit code ${exitCode ?? 'unknown'}`;
    case 'timed out':
      return `${step} was ended by its timeout, after ${formatRoundedTime(toMs - fromMs)}`;
    case 'host lost':
      return `${step} could not reach its host`;
    case undefined:
      return `${step} was interrupted`;
  }
}
