// The fields of a scenario's result that are about the user's test and application.
import type { ScenarioRecord } from '../../record/events.ts';
import { abortReasonOf } from '../verdict/aborted-test.ts';
import { isApplicationOnOwnDesign } from '../timeline/application.ts';
import type { ScenarioResult } from '../result/result.ts';
import { eventsOfType } from '../timeline/scenario-view.ts';

export function applicationFieldsOf(
  record: ScenarioRecord,
): Pick<ScenarioResult, 'title' | 'aborted' | 'about' | 'applicationLogs'> {
  const [title, aborted] = [eventsOfType(record.events, 'test.named')[0]?.title, abortReasonOf(record)];
  const applicationLogs = record.logs?.application ?? [];
  return {
    ...(title !== undefined && { title }),
    ...(aborted !== undefined && { aborted }),
    ...(isApplicationOnOwnDesign(record) && { about: 'application' }),
    ...(applicationLogs.length > 0 && { applicationLogs }),
  };
}
