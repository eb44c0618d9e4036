// What a scenario on a healthy cluster must show. Safety is never excused; an inconclusive verdict is, if the machine was busy.
import { type AcceptedWeakness, replaceUserWeaknesses } from '../../harness/domain/weakness.ts';
import { overloadPeriods } from '../../harness/judge/timeline/measurement/machine.ts';
import {
  samplerNoiseProblems,
  slowOrFailedControlSamples,
} from '../../harness/judge/timeline/measurement/noise-problems.ts';
import { type RecordedSampler, samplersOf } from '../../harness/judge/timeline/measurement/samplers.ts';
import type { ScenarioResult } from '../../harness/judge/result/result.ts';
import { judgeScenario } from '../../harness/judge/assembly/judge.ts';
import { wasApiSlowThroughout } from '../../harness/judge/timeline/measurement/slow-answers.ts';
import { recordEndMs } from '../../harness/judge/timeline/scenario-view.ts';
import { spansOverlap } from '../../harness/judge/timeline/span.ts';
import { isUndecided } from '../../harness/judge/result/verdict.ts';
import { isAccepted } from '../../harness/judge/verdict/violations/violations.ts';
import type { ScenarioRecord } from '../../harness/record/events.ts';
import { readRun } from '../../harness/record/journal.ts';

/** How a cluster is known to differ from one that passes every scenario. */
export interface Expected {
  /** As in holdfast.yaml. Most weaknesses depend on who leads, so these scenarios may also pass without them. */
  readonly accept?: readonly AcceptedWeakness[];
  /** Scenarios for which the cluster, or the machine, may lack something. */
  readonly unavailable?: readonly string[];
}

/** One entry for each scenario. */
export function weakness(
  cause: string,
  scenarios: readonly string[],
  upToS: number | 'repair',
  reason: string,
): readonly AcceptedWeakness[] {
  const length = upToS === 'repair' ? { upToMs: 0, untilRepair: true } : { upToMs: 1000 * upToS };
  return scenarios.map((scenario) => ({ scenario, cause, ...length, reason }));
}

/** Up to v1.32, the kubelet of a former holder keeps its connections from the VIP (docs/findings.md, "Nodes"). */
export const OLD_KUBELET = weakness(
  'connections-from-the-vip',
  ['kill-apiserver-on-vip-holder'],
  120,
  'kubelet uses the VIP.',
);

/** One sentence for each violation that is not accepted. */
export function unaccepted({ violations = [] }: ScenarioResult): readonly string[] {
  return violations
    .filter((one) => !isAccepted(one))
    .map(({ check, causes, acceptance, disruption, explanation }) => {
      const length =
        disruption?.end === 'with the repair' ? 'until the repair' : `over ${acceptance?.upToMs} ms`;
      const why = !causes
        ? 'unexplained'
        : `${causes.join(' and ')} ${acceptance ? `lasted ${length}` : 'not accepted'}`;
      return `${check} is fail: ${explanation} (${why})`;
    });
}

export interface Examined {
  readonly result: ScenarioResult;
  /** Empty if the scenario is as it should be. */
  readonly problems: readonly string[];
}

/** @param expected default: every scenario runs and passes */
export function examine(record: ScenarioRecord, expected: Expected = {}): Examined {
  const accept = replaceUserWeaknesses(record.run.accept, expected.accept ?? []);
  const result = judgeScenario({ ...record, run: { ...record.run, accept } });
  if (result.unavailable !== undefined) {
    const isListed = expected.unavailable?.includes(result.name) === true;
    return { result, problems: isListed ? [] : [`${result.name} is unavailable: ${result.unavailable}`] };
  }
  const problems = [
    ...unaccepted(result),
    ...result.faults.flatMap(({ kind, evidence }) =>
      evidence.length > 0 && evidence.every(({ holds }) => holds) ? [] : `no evidence of ${kind}`,
    ),
    ...(result.cleanliness === 'clean' ? [] : [`the cluster is ${result.cleanliness}`]),
    ...result.checks.flatMap((check) => {
      const { name, verdict, explanation } = check;
      const isExcused = verdict === 'inconclusive' && wasBusy(record, check);
      return !isUndecided(verdict) || isExcused ? [] : `${name} is ${verdict}: ${explanation}`;
    }),
  ];
  return { result, problems: problems.map((problem) => `${result.name}: ${problem}`) };
}

/** Whether other work took the cores, or the lab's or holdfast's own programs had to wait for one, at the time that the check is about. */
function wasBusy(
  record: ScenarioRecord,
  { name, moment, explanation }: ScenarioResult['checks'][number],
): boolean {
  if (explanation.includes('No core of the machine was free')) return true;
  const samplers = samplersOf(record);
  const wasLate = (one: RecordedSampler): boolean =>
    one.noise.length > 0 && samplerNoiseProblems(record, one).length > 0;
  if (name === 'enough-samples' && samplers.some(wasLate)) return true;
  const late = samplers
    .flatMap(({ from }) => slowOrFailedControlSamples(record, from))
    .map(({ atMs, durationMs }) => ({ fromMs: atMs, toMs: atMs + durationMs }));
  const time = { fromMs: moment?.fromMs ?? record.started.atMs, toMs: moment?.toMs ?? recordEndMs(record) };
  return (
    wasApiSlowThroughout(record, time) ||
    [...overloadPeriods(record), ...late].some((busy) => spansOverlap(busy, time))
  );
}

/**
 * @param scenarios that must have run, in this order; undefined: any
 * @returns each problem, with the path of the journal
 */
export function problemsIn(
  journal: string,
  scenarios: readonly string[] | undefined,
  expected?: Expected,
): readonly string[] {
  const examined = readRun(journal).scenarios.map((record) => examine(record, expected));
  const ran = examined.flatMap(({ result }) => (result.unavailable === undefined ? result.name : []));
  const isComplete = scenarios ? ran.join() === scenarios.join() : ran.length > 0;
  return [
    ...(isComplete
      ? []
      : [`expected ${scenarios?.join(', ') ?? 'a scenario'}, found ${ran.join(', ') || 'none'}`]),
    ...examined.flatMap(({ problems }) => problems),
  ].map((problem) => `${problem} (${journal})`);
}
