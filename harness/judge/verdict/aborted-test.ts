// A test that was aborted has not finished its experiment, so it proves no failure.
import type { ScenarioRecord } from '../../record/events.ts';
import type { CheckJudgement } from './check.ts';
import { DATA_CHECK_NAMES } from './checks/index.ts';
import { scenarioCompleted } from './checks/scenario-completed.ts';
import { eventsOfType } from '../timeline/scenario-view.ts';
import { withoutFullStop } from '../../util/text.ts';

export function abortReasonOf({ events }: ScenarioRecord): string | undefined {
  return eventsOfType(events, 'test.aborted')[0]?.reason;
}

/** Makes the failures of an aborted test invalid. Lost or wrong data still fails, because no abort explains that. */
export function unlessTestAborted(
  record: ScenarioRecord,
  check: string,
  judgement: CheckJudgement | undefined,
): CheckJudgement | undefined {
  const reason = abortReasonOf(record);
  if (reason === undefined || DATA_CHECK_NAMES.includes(check)) return judgement;
  const explanation = `The test was aborted: ${withoutFullStop(reason)}.`;
  return check === scenarioCompleted.name || judgement?.verdict === 'fail'
    ? { verdict: 'invalid', explanation }
    : judgement;
}
