// What a scenario on a healthy cluster must show. Safety is never excused; an inconclusive verdict is, if the machine was busy.
import { starvedTimes } from '../../harness/judge/measurement/machine.ts';
import { noiseDoubts, troubledControls } from '../../harness/judge/measurement/noise-doubts.ts';
import { type Sampler, samplersOf } from '../../harness/judge/measurement/samplers.ts';
import type { ScenarioResult } from '../../harness/judge/result.ts';
import { scenarioResult } from '../../harness/judge/results/judge.ts';
import { recordEndMs } from '../../harness/judge/scenario-view.ts';
import { overlap } from '../../harness/judge/timelines/span.ts';
import type { ScenarioRecord } from '../../harness/record/events.ts';
import { readRun } from '../../harness/record/journal.ts';

export type MayFail = (scenario: string, cause: string) => boolean;

/** For clusters whose weaknesses show only in some runs. */
export const WITH_ANY_CAUSE: MayFail = () => true;

export interface Examined {
  readonly result: ScenarioResult;
  /** Empty if the scenario is as it should be. */
  readonly problems: readonly string[];
}

/** @param mayFail whether a cause is a known weakness of this cluster; default: none is */
export function examine(record: ScenarioRecord, mayFail: MayFail = () => false): Examined {
  const result = scenarioResult(record);
  if (result.unavailable !== undefined) return { result, problems: [] };
  const isKnown = result.causes?.some(({ name }) => mayFail(result.name, name)) === true;
  const problems = [
    ...result.faults.flatMap(({ kind, evidence }) =>
      evidence.length > 0 && evidence.every(({ holds }) => holds) ? [] : `no evidence of ${kind}`,
    ),
    ...(result.cleanliness === 'clean' ? [] : [`the cluster is ${result.cleanliness}`]),
    ...result.checks.flatMap((check) => {
      const { name, verdict, explanation } = check;
      const isExcused = verdict === 'fail' ? isKnown : verdict === 'inconclusive' && wasBusy(record, check);
      return verdict === 'pass' || isExcused ? [] : `${name} is ${verdict}: ${explanation}`;
    }),
  ];
  return { result, problems: problems.map((problem) => `${result.name}: ${problem}`) };
}

/** Whether other work took the cores, or holdfast's own programs had to wait for one, at the time that the check is about. */
function wasBusy(record: ScenarioRecord, { name, moment }: ScenarioResult['checks'][number]): boolean {
  const samplers = samplersOf(record);
  const wasLate = (one: Sampler): boolean => one.noise.length > 0 && noiseDoubts(record, one).length > 0;
  if (name === 'enough-samples' && samplers.some(wasLate)) return true;
  const late = samplers
    .flatMap(({ from }) => troubledControls(record, from))
    .map(({ atMs, durationMs }) => ({ fromMs: atMs, toMs: atMs + durationMs }));
  const time = { fromMs: moment?.fromMs ?? record.started.atMs, toMs: moment?.toMs ?? recordEndMs(record) };
  return [...starvedTimes(record), ...late].some((busy) => overlap(busy, time));
}

/**
 * @param scenarios that must have run, in this order; undefined: any
 * @returns each problem, with the path of the journal
 */
export function problemsIn(
  journal: string,
  scenarios: readonly string[] | undefined,
  mayFail?: MayFail,
): readonly string[] {
  const examined = readRun(journal).scenarios.map((record) => examine(record, mayFail));
  const ran = examined.flatMap(({ result }) => (result.unavailable === undefined ? result.name : []));
  const isComplete = scenarios ? ran.join() === scenarios.join() : ran.length > 0;
  return [
    ...(isComplete
      ? []
      : [`expected ${scenarios?.join(', ') ?? 'a scenario'}, found ${ran.join(', ') || 'none'}`]),
    ...examined.flatMap(({ problems }) => problems),
  ].map((problem) => `${problem} (${journal})`);
}
