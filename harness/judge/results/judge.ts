// Computes every number and verdict of result.json from the record alone, so a run can be judged again at any time.
import type { RunFrame, RunRecord, ScenarioRecord } from '../../record/events.ts';
import { asError } from '../../util/errors.ts';
import { sumsOf } from '../../util/grouped.ts';
import { applicationsOf } from '../bystanders/applications.ts';
import { bystandersOf, workloadLossesOf } from '../bystanders/bystanders.ts';
import { explained, explainedFailures } from '../causes/index.ts';
import { enoughSamples } from '../checks/enough-samples.ts';
import { expectationsFor } from '../expectations/fault-spans.ts';
import { recordedCluster } from '../expectations/recorded-cluster.ts';
import { decompositionOf } from '../failover/decomposition.ts';
import { failoverPremise } from '../failover/premise.ts';
import { writesOf } from '../ledger.ts';
import { mispredictions, promiseResults } from '../promises/judged.ts';
import { notJudgedIn } from '../promises/not-judged.ts';
import {
  type CheckResult,
  counts,
  type FaultResult,
  RESULT_SCHEMA_VERSION,
  type RunResultFile,
  type ScenarioResult,
} from '../result.ts';
import { runTimers } from '../run-timers.ts';
import { eventsOfType, faultCourses, latestInstances } from '../scenario-view.ts';
import { worstCleanliness, worstVerdict } from '../verdict.ts';
import { withAcceptance } from '../violations/acceptance.ts';
import { betterOrders } from './better-order.ts';
import { judgeCheck, judgeChecks, type JudgedChecks } from './check-results.ts';
import { compareFingerprints } from './cleanliness.ts';
import { changesOf } from './cluster-changes.ts';
import { conditionsOf } from './conditions.ts';
import { designChangeResult } from './design-change.ts';
import { designResult } from '../../model/single-losses.ts';
import { findingsOf } from './findings.ts';
import { loadResult } from './load.ts';
import { disruptionResults, outageResults, stretchResults } from './outage-results.ts';
import { probeResults } from './probe-results.ts';
import { overheadMsOf, summarizeNoise, summarizeProvision } from './run-summary.ts';
import { vipResult } from './vip-results.ts';

export function scenarioResult(record: ScenarioRecord): ScenarioResult {
  const judged = judgeChecks(record);
  const result = judgedScenario(record, judged);
  try {
    return withAcceptance(explained(record, result), record.run.accept ?? [], judged.doubts);
  } catch (thrown) {
    const error = `The causes could not be computed: ${asError(thrown).message}`;
    return { ...result, findings: [...result.findings, error] };
  }
}

function judgedScenario(
  record: ScenarioRecord,
  { checks, skipped, violations, undecided }: JudgedChecks,
): ScenarioResult {
  const { started, finished, run } = record;
  const { differences, ...restored } = compareFingerprints(record);
  const failover = failoverPremise(record);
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
  const decomposition = derive('The failover breakdown', () => decompositionOf(record));
  const expectations = derive('The expectations', () => expectationsFor(record));
  const verdict = worstVerdict(checks.map((check) => check.verdict));
  const promised = derive('The promises', () => promisedIn(record, checks, verdict));
  const betterOrder = derive('The better order', () => betterOrders(record)) ?? [];
  const writes = derive('The summary of writes', () => writesOf(record));
  const findings = derive('The design findings', () => findingsOf(record)) ?? [];

  return {
    name: started.scenario,
    iteration: started.iteration,
    attempt: started.attempt,
    unavailable: finished?.unavailable,
    watched: started.changedByOthers,
    command: commandOf(record),
    changes: started.changedByOthers && changesOf(record),
    hypothesis: started.hypothesis,
    limits: started.limits?.length ? started.limits : undefined,
    verdict,
    ...restored,
    startedAt: timestamp(run, started.atMs),
    finishedAt: finished && timestamp(run, finished.atMs),
    startedAtMs: started.atMs,
    finishedAtMs: finished?.atMs,
    recoveredAtMs: eventsOfType(record.events, 'steady').findLast(({ when, ok }) => ok && when !== 'before')
      ?.atMs,
    recoveryWaitsMs: recoveryWaitsOf(record),
    faults: faultResults(record),
    checks,
    load: loadResult(record),
    probes: probeResults(record),
    ...outagesIn(record),
    vip: vipResult(record),
    budget: 'missing' in failover ? undefined : failover.budget,
    decomposition,
    expectations,
    ...promised,
    ...(betterOrder.length > 0 && { betterOrder }),
    writes,
    ...(violations.length > 0 && { violations }),
    ...(undecided.length > 0 && { undecided }),
    ...derive('The bystanders', () => workloadsIn(record)),
    findings: [...differences, ...findings, ...doubtsAbout(record), ...skipped, ...errors],
  };
}

function outagesIn(
  record: ScenarioRecord,
): Pick<ScenarioResult, 'outages' | 'disruptions' | 'stretches' | 'conditions'> {
  const [stretches, conditions] = [stretchResults(record), conditionsOf(record)];
  return {
    outages: outageResults(record),
    disruptions: disruptionResults(record),
    ...(stretches.length > 0 && { stretches }),
    ...(conditions.length > 0 && { conditions }),
  };
}

function promisedIn(
  record: ScenarioRecord,
  checks: readonly CheckResult[],
  verdict: ScenarioResult['verdict'],
): Pick<ScenarioResult, 'promises' | 'notJudged' | 'mispredicted'> {
  const [promises, notJudged] = [promiseResults(record), notJudgedIn(record, checks)];
  // The predictions do not apply after a failure, or after a fault that did not work as declared.
  const mispredicted = verdict === 'pass' ? mispredictions(record) : [];
  return {
    ...(promises.length > 0 && { promises }),
    ...(notJudged.length > 0 && { notJudged }),
    ...(mispredicted.length > 0 && { mispredicted }),
  };
}

function workloadsIn(
  record: ScenarioRecord,
): Pick<ScenarioResult, 'bystanders' | 'applications' | 'workloads'> {
  const [bystanders, applications] = [bystandersOf(record), applicationsOf(record)];
  const workloads = workloadLossesOf(record);
  return {
    ...(bystanders && { bystanders }),
    ...(workloads.length > 0 && { workloads }),
    ...(applications.length > 0 && { applications }),
  };
}

function timestamp(run: ScenarioRecord['run'], atMs: number): string {
  return new Date(Date.parse(run.startedAt) + atMs - run.atMs).toISOString();
}

function recoveryWaitsOf({ events }: ScenarioRecord): ScenarioResult['recoveryWaitsMs'] {
  const afterwards = eventsOfType(events, 'steady').filter(({ when }) => when !== 'before');
  return sumsOf(afterwards.map(({ waitedMs = {} }) => waitedMs));
}

function commandOf({ events }: ScenarioRecord): ScenarioResult['command'] {
  const last = eventsOfType(events, 'command').at(-1);
  return last && { line: last.line, exitCode: last.exitCode };
}

/** In a watch without limits, an unreliable measurement changes no verdict, so it is reported as a warning. */
function doubtsAbout(record: ScenarioRecord): string[] {
  const { changedByOthers, checks } = record.started;
  if (!changedByOthers || checks.includes(enoughSamples.name)) return [];
  return judgeCheck(enoughSamples.name, record)
    .flatMap(({ breaches }) => breaches)
    .map(({ explanation }) => `Doubtful: ${explanation}`);
}

export function judgeRun(record: RunRecord): RunResultFile {
  return runResult(record, record.scenarios.map(scenarioResult));
}

/** @param judged the results of all scenarios that were started, in journal order */
export function runResult(frame: RunFrame, judged: readonly ScenarioResult[]): RunResultFile {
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
      topology: run.topology.name,
      profile: run.profile,
      profileReason: run.profileReason,
      provider: run.provider,
      command: run.command,
      interrupted,
      shard: run.shard && { current: run.shard.current, total: run.shard.total },
    },
    ...outcomeOf(scenarios, interrupted, cleanupFailures),
    provision: summarizeProvision(events),
    pace: eventsOfType(events, 'baseline').at(-1)?.pace,
    overheadMs: overheadMsOf(events, scenarios),
    ...(!run.topology.cluster.isPlanned && {
      timers: runTimers(run.topology, latestInstances(events)),
      unknown: run.topology.cluster.unknown,
    }),
    design: eventsOfType(events, 'scenario.started').some(({ changedByOthers }) => changedByOthers)
      ? undefined
      : designResult(recordedCluster(frame), latestInstances(events)),
    ...(run.change && { change: designChangeResult(run.change, scenarios) }),
    scenarios,
    noise: summarizeNoise(events),
  };
}

/** Computes the verdict, cleanliness and causes of a run from its scenarios and from how it ended. */
export function outcomeOf(
  scenarios: readonly ScenarioResult[],
  interrupted: string | undefined,
  cleanupFailures: NonNullable<RunResultFile['cleanupFailures']>,
): Pick<RunResultFile, 'verdict' | 'cleanliness' | 'cleanupFailures' | 'causes' | 'unexplained'> {
  const verdicts = scenarios.filter(counts).map(({ verdict }) => verdict);
  return {
    // A run that skipped planned scenarios cannot pass.
    verdict: worstVerdict(
      interrupted === undefined || verdicts.length === 0 ? verdicts : [...verdicts, 'inconclusive'],
    ),
    cleanliness: worstCleanliness([
      // An unavailable scenario takes no fingerprint, so its unknown cleanliness means nothing.
      ...scenarios
        .filter(({ unavailable, cleanliness }) => unavailable === undefined || cleanliness !== 'unknown')
        .map(({ cleanliness }) => cleanliness),
      ...cleanupFailures.map(() => 'dirty' as const),
    ]),
    cleanupFailures: cleanupFailures.length === 0 ? undefined : cleanupFailures,
    ...explainedFailures(scenarios),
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
  return faultCourses(record).map(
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
function whyEndedEarly({ run, events }: RunFrame, scenarios: readonly ScenarioResult[]): string | undefined {
  const interrupted = eventsOfType(events, 'run.interrupted').at(-1);
  if (interrupted) return interrupted.reason;
  if (!events.some(({ type }) => type === 'run.finished')) {
    const last = events.at(-1) ?? run;
    const seconds = ((last.atMs - run.atMs) / 1000).toFixed(1);
    return `the record ends ${seconds} s into the run, after ${last.type}: the run was killed or is still running`;
  }
  const begun = scenarios.filter(({ attempt = 1 }) => attempt === 1);
  const missing = run.plan.length - begun.length;
  return missing > 0 ? `${missing} of ${run.plan.length} scenarios were not started` : undefined;
}
