// Checks that consistent reads and watches agree with the acknowledged writes. The rules are in measure/prober/cluster/answer-rules.ts.
import { sumByKey } from '../../../util/grouped.ts';
import { pluralize } from '../../../util/text.ts';
import { type Check, fail, listing, pass } from '../check.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';

export const answersRight = {
  name: 'answers-right',
  question: 'Were consistent reads up to date, and did watches deliver each change once and in order?',
  limit: 'no stale read; no change missed, repeated or out of order',
  subject: 'data',
  judge({ events }) {
    const wrong = eventsOfType(events, 'answer.wrong');
    const measured = { value: wrong.length, unit: 'wrong answers' };
    const [first] = wrong;
    if (first) {
      const kinds = [...Map.groupBy(wrong, ({ rule }) => rule)].map(([rule, same]) => {
        const places = [...new Set(same.map(({ from }) => from))].join(', ');
        return `A ${rule} from ${places}${same.length > 1 ? ` (${same.length} times)` : ''}: ${same[0]?.detail ?? ''}`;
      });
      return {
        ...fail(listing(kinds), measured),
        summary: `${pluralize(wrong.length, 'wrong answer')} (${[...new Set(wrong.map(({ rule }) => rule))].join(', ')})`,
        moment: { fromMs: first.atMs, toMs: wrong.at(-1)?.atMs },
      };
    }
    const compared = eventsOfType(events, 'answers');
    const [reads = {}, changes = {}] = (['reads', 'changes'] as const).map((key) =>
      sumByKey(compared.map((one) => one[key])),
    );
    const total = (counts: typeof reads): number => Object.values(counts).reduce((sum, one) => sum + one, 0);
    const asked = Object.keys(reads).filter((place) => reads[place] && changes[place]);
    if (asked.length === 0) return undefined;
    const others = Object.keys(reads).filter((place) => !asked.includes(place));
    return pass(
      `${pluralize(total(reads), 'read')} and ${pluralize(total(changes), 'watched change')} from ${asked.join(', ')} were right.` +
        (others.length > 0 ? ` Too few answers from ${others.join(', ')}.` : ''),
      measured,
    );
  },
} as const satisfies Check;
