// Every command of a drill must succeed.
import { pluralize } from '../../../util/text.ts';
import { type Check, fail, inconclusive, pass } from '../check.ts';
import { describeCommandEnd, drillCommandsOf, failedCommandOf } from '../../timeline/drill-view.ts';

export const runbookCompleted = {
  name: 'runbook-completed',
  question: 'In a drill, did each of your commands succeed within its timeout?',
  limit: 'exit code 0 from every command',
  subject: 'own check',
  judge(record) {
    const [commands, failed] = [drillCommandsOf(record), failedCommandOf(record)];
    const last = commands.at(-1);
    if (!last) return undefined;
    if (!failed)
      return last.end
        ? pass(`${pluralize(commands.length, 'command')} succeeded.`)
        : inconclusive(`${describeCommandEnd(last)}.`);
    const summary = describeCommandEnd(failed);
    return {
      ...fail(`${summary}.`),
      summary,
      output: [{ title: failed.name, text: failed.output.join('\n') }],
      moment: { fromMs: failed.fromMs, toMs: failed.toMs },
    };
  },
} as const satisfies Check;
