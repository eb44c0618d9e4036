// Checks that the host that takes over in a failover can do everything that the lost host did.
import { damageFromFaults } from '../../../model/damage.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { pluralize, formatNameList, joinAsSentences } from '../../../util/text.ts';
import { type Check, pass } from '../check.ts';
import { FAILED_TEST_TEXTS } from '../../../lint/defects/failed-test-texts.ts';
import { isKubeletStarting } from '../../timeline/heartbeats.ts';
import { triggeredDefects } from '../../timeline/triggered-defects.ts';
import { wasApiSlowThroughout } from '../../timeline/measurement/slow-answers.ts';
import { eventsOfType, injectedFaults } from '../../timeline/scenario-view.ts';
import { worstVerdict } from '../../result/verdict.ts';

export const survivorDidItsJob = {
  name: 'survivor-did-its-job',
  question:
    'After a failover, did tokens, Secrets, kubelets, aggregated APIs and webhooks work through the host that took over, and did the faults trigger none of the defects found before the run?',
  limit: 'every question answered, and no hidden defect brought out',
  judge(record) {
    const asked = eventsOfType(record.events, 'survivor.asked').map((one) => ({
      ...one,
      answers: one.answers.filter(
        ({ kind, about, outcome }) =>
          outcome === 'ok' ||
          kind !== 'kubelet' ||
          !(isKubeletStarting(record, about, one.fromMs) || isStoppedDuring(record, about, one)),
      ),
    }));
    const failures = [
      ...asked.flatMap(({ hosts, answers, fromMs, atMs }) => {
        const moment = { fromMs, toMs: atMs };
        const failed = Map.groupBy(
          answers.filter(({ outcome }) => outcome !== 'ok'),
          ({ kind }) => kind,
        );
        return [...failed].map(([kind, same]) => ({
          moment,
          verdict:
            same.every(({ outcome }) => outcome === 'silent') && wasApiSlowThroughout(record, moment)
              ? ('inconclusive' as const)
              : ('fail' as const),
          what: `${hosts.join(' or ')} took over, and ${FAILED_TEST_TEXTS[kind].what(formatNameList(same.map(({ about }) => about)))}`,
          detail: same[0]?.detail ?? '',
        }));
      }),
      // Defects are dated to the end of the fault, so that a measured failure is reported as the first thing that went wrong.
      ...triggeredDefects(record).map(({ defect, how, untilMs }) => ({
        moment: { fromMs: untilMs - 1, toMs: untilMs },
        verdict: 'fail' as const,
        what: `${how}, so ${defect.consequence}`,
        detail: `Found beforehand: ${defect.what}`,
      })),
    ].map(({ what, detail, ...one }) => ({ ...one, text: `${what}. ${detail}`, reason: `${what}.` }));
    const [first] = failures;
    if (first) {
      const explanation = joinAsSentences([...new Set(failures.map(({ text }) => text))]);
      return {
        verdict: worstVerdict(failures.map(({ verdict }) => verdict)),
        explanation,
        reason: first.reason,
        moment: first.moment,
        breaches: failures.map(({ verdict, moment, text, reason }) => ({
          verdict,
          subject: 'survivor',
          explanation: joinAsSentences([text]),
          reason,
          moment,
        })),
      };
    }
    const answers = asked.flatMap((one) => one.answers);
    if (answers.length === 0) return undefined;
    const subjects = [...new Set(answers.map(({ kind }) => FAILED_TEST_TEXTS[kind].subject))].join(', ');
    return pass(
      `${formatNameList(asked.flatMap(({ hosts }) => hosts))} answered ${pluralize(answers.length, 'question')}: ${subjects}.`,
    );
  },
} as const satisfies Check;

/**
 * The questions leave out the kubelets that active faults have stopped, but a further fault can begin while they are asked
 * (test/fixtures/runs/cases/fault-during-the-questions.jsonl.gz).
 */
function isStoppedDuring(
  record: ScenarioRecord,
  node: string,
  round: { fromMs: number; atMs: number },
): boolean {
  return injectedFaults(record).some(
    ({ prepared, injected }) =>
      injected.toMs > round.fromMs &&
      injected.fromMs < round.atMs &&
      !damageFromFaults(prepared).runsProcess(node, 'kubelet'),
  );
}
