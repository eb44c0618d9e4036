// Computes every number and verdict of result.json from the record alone, so a run can be judged again at any time.
import { awaitsProvision } from '../../domain/topology/provision.ts';
import { predictSingleLosses } from '../../model/single-losses.ts';
import type { RunLevelRecord, RunRecord, ScenarioRecord } from '../../record/events.ts';
import { asError } from '../../util/errors.ts';
import { sumByKey } from '../../util/grouped.ts';
import { withProvenCauses, groupFailuresByCause } from '../verdict/causes/index.ts';
import { enoughSamples } from '../verdict/checks/enough-samples.ts';
import { drillResultOf } from '../verdict/drill/drill.ts';
import { expectationsFor } from '../promise/expectations/predictions.ts';
import { recordedCluster } from '../promise/expectations/recorded-cluster.ts';
import { decomposeFailover } from '../promise/failover/decomposition.ts';
import { expectedFailoverAfter } from '../promise/failover/premise.ts';
import { accountOfImpact } from '../account/account.ts';
import { summarizeWrites } from '../timeline/ledger.ts';
import { limitFieldsOf } from '../promise/limits-in-force.ts';
import {
  countsTowardsVerdict,
  type FaultResult,
  RESULT_SCHEMA_VERSION,
  RULES_VERSION,
  type RunResultFile,
  type ScenarioResult,
} from '../result/result.ts';
import { listClusterTimers } from '../result/run-timers.ts';
import { eventsOfType, faultLifecycles, latestVrrpInstances } from '../timeline/scenario-view.ts';
import { judgeUserFiles, verdictOfUserFiles } from '../verdict/user-files/user-files.ts';
import { worstCleanliness, worstVerdict } from '../result/verdict.ts';
import { applyAcceptedWeaknesses } from '../verdict/violations/acceptance.ts';
import { applicationFieldsOf } from './application-results.ts';
import { adviseMaintenanceOrder } from './better-order.ts';
import { judgeCheck, judgeChecks, type JudgedChecks } from './check-results.ts';
import { compareFingerprints } from './cleanliness.ts';
import { datedClusterChanges } from './cluster-changes.ts';
import { compareDesignChange } from './design-change.ts';
import { describeConfirmedLosses, describeDesignWeaknesses } from './findings.ts';
import { healthCheckResults } from './health-check-results.ts';
import { summarizeBackgroundLoad } from './load.ts';
import { probeResults } from './probe-results.ts';
import { outageFieldsOf, promiseFieldsOf, workloadFieldsOf } from './result-fields.ts';
import { medianScenarioOverheadMs, summarizeNoise, summarizeProvision } from './run-summary.ts';
import { vipResult } from '../verdict/vip-results.ts';

export function judgeScenario(record: ScenarioRecord): ScenarioResult {
  const result = { ...scenarioResultWithCauses(record), ...applicationFieldsOf(record) };
  const accounted = { ...result, impact: accountOfImpact(record, result) };
  const findings = [...describeConfirmedLosses(accounted), ...result.findings];
  return { ...accounted, findings };
}

function scenarioResultWithCauses(record: ScenarioRecord): ScenarioResult {
  const judged = judgeChecks(record);
  const result = scenarioResultWithoutCauses(record, judged);
  try {
    return applyAcceptedWeaknesses(withProvenCauses(record, result), record.run.accept ?? [], judged.doubts);
  } catch (thrown) {
    const error = `The causes could not be computed: ${asError(thrown).message}`;
    return { ...result, findings: [...result.findings, error] };
  }
}

function scenarioResultWithoutCauses(
  record: ScenarioRecord,
  { checks, skipped, violations, undecided }: JudgedChecks,
): ScenarioResult {
  const { started, finished, run } = record;
  const { differences, ...restored } = compareFingerprints(record);
  const failover = expectedFailoverAfter(record);
  // Optional parts of the result must not prevent a verdict, so their errors are listed in `findings`.
  const errors: string[] = [];
  const derive = <T>(what: string, compute: () => T): T | undefined => {
    try {
      return compute();
    } catch (thrown) {
      errors.push(`${what} could not be computed: ${asError(thrown).message}`);
      return undefined;
    }
  };
  const drill = derive('The answer of the drill', () => drillResultOf(record));
  const expectations = derive('The expectations', () => expectationsFor(record));
  const verdict = worstVerdict(checks.map((check) => check.verdict));
  const promised = derive('The promises', () => promiseFieldsOf(record, checks, verdict));
  const betterOrder = derive('The better order', () => adviseMaintenanceOrder(record)) ?? [];
  const findings = derive('The observations about the design', () => describeDesignWeaknesses(record)) ?? [];
  return {
    name: started.scenario,
    iteration: started.iteration,
    attempt: started.attempt,
    unavailable: finished?.unavailable,
    watched: started.changedByOthers,
    command: watchedCommandOf(record),
    changes: started.changedByOthers && datedClusterChanges(record),
    hypothesis: started.hypothesis,
    ...limitFieldsOf(record),
    verdict,
    ...restored,
    startedAt: toIsoTimestamp(run, started.atMs),
    finishedAt: finished && toIsoTimestamp(run, finished.atMs),
    startedAtMs: started.atMs,
    finishedAtMs: finished?.atMs,
    recoveredAtMs: recoveredAtMsOf(record),
    recoveryWaitsMs: recoveryWaitsOf(record),
    ...faultFieldsOf(record),
    checks,
    load: summarizeBackgroundLoad(record),
    probes: probeResults(record),
    ...outageFieldsOf(record),
    vip: vipResult(record),
    ...derive('The health checks', () => healthCheckResults(record)),
    budget: 'missing' in failover ? undefined : failover.budget,
    decomposition: drill ? undefined : derive('The failover breakdown', () => decomposeFailover(record)),
    expectations,
    ...promised,
    ...(betterOrder.length > 0 && { betterOrder }),
    writes: derive('The summary of writes', () => summarizeWrites(record)),
    drill,
    ...(violations.length > 0 && { violations }),
    ...(undecided.length > 0 && { undecided }),
    ...derive('The bystanders', () => workloadFieldsOf(record)),
    findings: [...differences, ...findings, ...watchMeasurementWarnings(record), ...skipped, ...errors],
  };
}

function faultFieldsOf(record: ScenarioRecord): Pick<ScenarioResult, 'faults' | 'caveats'> {
  const caveats = eventsOfType(record.events, 'note').flatMap(({ isCaveat, text }) => (isCaveat ? text : []));
  return { faults: faultResults(record), ...(caveats.length > 0 && { caveats }) };
}

function toIsoTimestamp(run: ScenarioRecord['run'], atMs: number): string {
  return new Date(Date.parse(run.startedAt) + atMs - run.atMs).toISOString();
}

function recoveredAtMsOf({ events }: ScenarioRecord): number | undefined {
  return eventsOfType(events, 'steady').findLast(({ when, ok }) => ok && when !== 'before')?.atMs;
}

function recoveryWaitsOf({ events }: ScenarioRecord): ScenarioResult['recoveryWaitsMs'] {
  const afterwards = eventsOfType(events, 'steady').filter(({ when }) => when !== 'before');
  return sumByKey(afterwards.map(({ waitedMs = {} }) => waitedMs));
}

function watchedCommandOf({ events }: ScenarioRecord): ScenarioResult['command'] {
  const last = eventsOfType(events, 'command').at(-1);
  return last && { line: last.line, exitCode: last.exitCode };
}

/** In a watch without limits, an unreliable measurement changes no verdict, so it is reported as a warning. */
function watchMeasurementWarnings(record: ScenarioRecord): string[] {
  const { changedByOthers, checks } = record.started;
  if (!changedByOthers || checks.includes(enoughSamples.name)) return [];
  return judgeCheck(enoughSamples.name, record)
    .flatMap(({ breaches }) => breaches)
    .map(({ explanation }) => `Doubtful: ${explanation}`);
}

export function judgeRun(record: RunRecord): RunResultFile {
  return buildRunResult(record, record.scenarios.map(judgeScenario));
}

/** @param judged the results of all scenarios that were started, in journal order */
export function buildRunResult(frame: RunLevelRecord, judged: readonly ScenarioResult[]): RunResultFile {
  const { run, events } = frame;
  const scenarios = markSuperseded(judged);
  const interrupted = whyEndedEarly(frame, judged);
  const cleanupFailures = eventsOfType(events, 'cleanup.failed').map(({ what, namespace, reason }) => {
    return { what, namespace, reason };
  });
  return {
    schemaVersion: RESULT_SCHEMA_VERSION,
    run: {
      id: run.id,
      startedAt: run.startedAt,
      finishedAt: eventsOfType(events, 'run.finished').at(-1)?.finishedAt,
      seed: run.seed,
      holdfast: run.holdfast,
      rules: RULES_VERSION,
      topology: run.topology.name,
      topologyFile: run.topologyFile,
      settings: run.settings?.file,
      profile: run.profile,
      profileReason: run.profileReason,
      versions: run.topology.cluster.versions,
      provider: run.provider,
      command: run.command,
      commit: run.commit,
      interrupted,
      shard: run.shard && { current: run.shard.current, total: run.shard.total },
    },
    ...summarizeRunOutcome(scenarios, interrupted, cleanupFailures, judgeUserFiles(frame, scenarios)),
    provision: summarizeProvision(events),
    pace: eventsOfType(events, 'baseline')
      .map(({ pace }) => pace)
      .toSorted((one, other) => other.intervalMs - one.intervalMs)[0],
    overheadMs: medianScenarioOverheadMs(events, scenarios),
    ...(!run.topology.cluster.isPlanned && {
      timers: listClusterTimers(run.topology, latestVrrpInstances(events)),
      unknown: run.topology.cluster.unknown,
    }),
    design:
      awaitsProvision(run.topology) ||
      eventsOfType(events, 'scenario.started').some(({ changedByOthers }) => changedByOthers)
        ? undefined
        : predictSingleLosses(recordedCluster(frame), latestVrrpInstances(events)),
    ...(run.change && { change: compareDesignChange(run.change, scenarios) }),
    scenarios,
    noise: summarizeNoise(events),
  };
}

/** Computes the verdict, cleanliness and causes of a run from its scenarios, from how it ended, and from the user's files. */
export function summarizeRunOutcome(
  scenarios: readonly ScenarioResult[],
  interrupted: string | undefined,
  cleanupFailures: NonNullable<RunResultFile['cleanupFailures']>,
  userFiles?: RunResultFile['userFiles'],
): Pick<
  RunResultFile,
  'verdict' | 'cleanliness' | 'cleanupFailures' | 'causes' | 'unexplained' | 'userFiles'
> {
  const verdicts = scenarios.filter(countsTowardsVerdict).map(({ verdict }) => verdict);
  return {
    // A run that skipped planned scenarios cannot pass.
    verdict: worstVerdict([
      worstVerdict(verdicts),
      interrupted === undefined ? 'pass' : 'inconclusive',
      verdictOfUserFiles(userFiles),
    ]),
    cleanliness: worstCleanliness([
      // An unavailable scenario takes no fingerprint, so its unknown cleanliness means nothing.
      ...scenarios
        .filter(({ unavailable, cleanliness }) => unavailable === undefined || cleanliness !== 'unknown')
        .map(({ cleanliness }) => cleanliness),
      ...cleanupFailures.map(() => 'dirty' as const),
    ]),
    cleanupFailures: cleanupFailures.length === 0 ? undefined : cleanupFailures,
    ...groupFailuresByCause(scenarios),
    ...(userFiles && { userFiles }),
  };
}

/**
 * Marks the attempts that a retry replaces in the run's verdict. A run retries only inconclusive or invalid attempts, and they stay
 * superseded even if a later version of the checks judges them differently. Cleanliness counts for every attempt.
 */
function markSuperseded(scenarios: readonly ScenarioResult[]): ScenarioResult[] {
  return scenarios.map((one, index) => {
    const isRetried = scenarios.slice(index + 1).some(({ name, iteration, attempt = 1 }) => {
      return name === one.name && iteration === one.iteration && attempt > (one.attempt ?? 1);
    });
    return isRetried ? { ...one, superseded: true } : one;
  });
}

function faultResults(record: ScenarioRecord): FaultResult[] {
  return faultLifecycles(record).map(
    ({ prepared, injected, injectionMs, evidence, remained, healed, healedAfterwards }) => ({
      kind: prepared.kind,
      target: prepared.target,
      injectedAtMs: injected?.fromMs,
      healedAtMs: (healed ?? healedAfterwards)?.atMs,
      injectionMs,
      evidence,
      ...(remained && { evidenceAtEnd: remained.evidence }),
    }),
  );
}

/** Explains why planned scenarios are missing, or returns undefined if the run is complete. */
function whyEndedEarly(
  { run, events }: RunLevelRecord,
  scenarios: readonly ScenarioResult[],
): string | undefined {
  const interrupted = eventsOfType(events, 'run.interrupted').at(-1);
  if (interrupted) return interrupted.reason;
  if (!events.some(({ type }) => type === 'run.finished')) {
    const last = events.at(-1) ?? run;
    const seconds = ((last.atMs - run.atMs) / 1000).toFixed(1);
    return `the record ends ${seconds} s into the run, after ${last.type}: the run was killed or is still running`;
  }
  const lacking = scenarios.find(
    ({ name, unavailable }) =>
      unavailable !== undefined && run.plan.includes(name) && run.optional?.includes(name) === false,
  );
  if (lacking) return `${lacking.name} could not run: ${lacking.unavailable}`;
  const begun = scenarios.filter(({ attempt = 1 }) => attempt === 1);
  const missing = run.plan.length - begun.length;
  return missing > 0 ? `${missing} of ${run.plan.length} scenarios were not started` : undefined;
}
