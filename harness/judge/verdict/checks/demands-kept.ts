// Checks that the cluster reached, in time, every state that the scenario demanded.
import { pluralize, joinAsSentences, formatVerdictTime } from '../../../util/text.ts';
import { type RequirementVerdict, type Check, invalid, pass, withDetails } from '../check.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';
import { worstVerdict } from '../../result/verdict.ts';
import { SLOW_ANSWERS_REMARK, wasApiSlowThroughout } from '../../timeline/measurement/slow-answers.ts';

export const demandsKept = {
  name: 'demands-kept',
  question: 'Was every demand that the scenario makes met in time?',
  limit: 'every demand met within its timeout',
  judge(record) {
    const demands = eventsOfType(record.events, 'demand');
    if (demands.length === 0) return invalid('The scenario made no demands, or ended before the first.');
    const broken = demands.filter(({ kept }) => !kept);
    const measured = {
      value: demands.length - broken.length,
      unit: `of ${pluralize(demands.length, 'demand')}`,
    };
    const [first] = broken;
    if (first) {
      const breaches = broken.map(({ what, found, fromMs, atMs: toMs, limitMs }): RequirementVerdict => ({
        verdict:
          limitMs !== undefined && wasApiSlowThroughout(record, { fromMs, toMs }) ? 'inconclusive' : 'fail',
        subject: 'demand',
        explanation: joinAsSentences([
          `${what}: not met${limitMs === undefined ? '' : ` within ${formatVerdictTime(limitMs)}`}, ${found}`,
        ]),
        moment: { fromMs, toMs },
      }));
      const [main = '', ...others] = breaches.map(({ explanation }) => explanation);
      const moment = { fromMs: first.fromMs, toMs: first.atMs };
      const worst = worstVerdict(breaches.map(({ verdict }) => verdict));
      return {
        verdict: worst,
        breaches,
        measured,
        ...withDetails(main, ...others, worst === 'fail' ? '' : SLOW_ANSWERS_REMARK),
        moment,
      };
    }
    const kept = demands.map(({ what, atMs, fromMs, limitMs }) =>
      limitMs === undefined ? what : `${what} after ${formatVerdictTime(atMs - fromMs)}`,
    );
    return pass(`${kept.join('; ')}.`, measured);
  },
} as const satisfies Check;
