// Judges whether the user's application in a lab becomes ready again. If the cluster does not recover either, the cluster is to blame.
import { formatVerdictTime } from '../../../util/text.ts';
import {
  applicationUnreadyBefore,
  describeUnreadyBefore,
  nameUnreadyParts,
} from '../../timeline/application.ts';
import { type Check, fail, invalid, pass, withDetails } from '../check.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';

export const applicationRecovered = {
  name: 'application-recovered',
  question: 'Is your application in the lab ready again after the fault is healed?',
  limit: 'all pods of the application ready',
  subject: 'application',
  judge(record) {
    if (!record.run.topology.application) return undefined;
    const before = applicationUnreadyBefore(record);
    if (before)
      return { ...invalid(describeUnreadyBefore(before)), ...(!before.since && { output: before.output }) };
    const afterwards = eventsOfType(record.events, 'steady').filter(({ when }) => when !== 'before');
    const { application, atMs = 0 } = afterwards.findLast((one) => one.application) ?? {};
    if (!application)
      return afterwards.at(-1)?.ok ? pass('All pods of the application were ready again.') : undefined;
    const healed = eventsOfType(record.events, 'fault.healed').findLast((one) => one.atMs <= atMs);
    const fromMs = (healed ?? record.started).atMs;
    const [first = '', ...others] = application.parts.map(
      ({ name, reason }) =>
        `${name} was not ready ${formatVerdictTime(atMs - fromMs)} after the healing: ${reason}.`,
    );
    return {
      ...fail(withDetails(first, ...others)),
      summary: `${nameUnreadyParts(application)} did not become ready again`,
      moment: { fromMs },
      output: application.output,
    };
  },
} as const satisfies Check;
