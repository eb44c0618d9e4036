import { applicationUnreadyBefore, describeUnreadyBefore } from '../../timeline/application.ts';
import { type Check, inconclusive, invalid, pass } from '../check.ts';

export const scenarioCompleted = {
  name: 'scenario-completed',
  question: 'Did the scenario run to completion?',
  limit: 'all steps completed',
  judge(record) {
    const { finished, events, started } = record;
    if (!finished) {
      const last = events.at(-1) ?? started;
      return inconclusive(`The record ends during the scenario, after ${last.type}.`);
    }
    const { unavailable, error } = finished;
    if (unavailable !== undefined) return invalid(`Not available on this cluster: ${unavailable}`);
    const application = applicationUnreadyBefore(record);
    if (application) return invalid(describeUnreadyBefore(application));
    const isRefused = events.some(({ type }) => type === 'fault.refused');
    if (error !== undefined && isRefused) return invalid(error);
    if (error !== undefined) return invalid(`The scenario stopped with an error: ${error}`);
    return pass('All steps of the scenario completed.');
  },
} as const satisfies Check;
