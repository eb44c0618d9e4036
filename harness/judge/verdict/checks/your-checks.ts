// Judges the commands that a scenario names as checks. Each must pass before the fault, and decides after the recovery.
import type { CommandChecked } from '../../../record/application.ts';
import { capitalize } from '../../../util/text.ts';
import { type Check, judgementOfWorst, type RequirementVerdict } from '../check.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';

const TIMES = { before: 'before the fault', after: 'after the recovery' };

export const yourChecks = {
  name: 'your-checks',
  question: "Do the commands among the scenario's checks still pass after the recovery?",
  limit: 'exit code 0 before the fault and after the recovery',
  judge({ started, events }) {
    const runs = eventsOfType(events, 'command.checked');
    const judgement = judgementOfWorst(
      (started.commandChecks ?? []).map((name) =>
        judgeCommand(
          name,
          runs.filter((one) => one.name === name),
        ),
      ),
    );
    const output = runs.map(({ name, when, failure, text }) => ({
      title: `Output of your check "${name}" ${TIMES[when]}`,
      text: text || '(none)',
      ...(failure === undefined && { passed: true as const }),
    }));
    return judgement && { ...judgement, output };
  },
} as const satisfies Check;

function judgeCommand(name: string, runs: readonly CommandChecked[]): RequirementVerdict {
  const run = runs.find(({ failure }) => failure !== undefined) ?? runs.at(-1);
  const subject = 'own check';
  if (run?.failure !== undefined) {
    const summary = `your check "${name}" failed`;
    const explanation = `${capitalize(summary)} ${TIMES[run.when]}: ${run.failure}.`;
    return { verdict: run.when === 'before' ? 'invalid' : 'fail', subject, summary, explanation };
  }
  return run?.when === 'after'
    ? { verdict: 'pass', subject, explanation: `Your checks passed ${TIMES.before} and ${TIMES.after}.` }
    : { verdict: 'inconclusive', subject, explanation: `Your check "${name}" did not run ${TIMES.after}.` };
}
