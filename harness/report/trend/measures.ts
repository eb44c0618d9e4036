// Extracts the measures by which runs are compared. Each measure is a time in milliseconds for one scenario, and smaller is better.
import { resolveFormerName } from '../../domain/former-names.ts';
import { failuresOf } from '../../judge/account/failures.ts';
import type { FailureResult } from '../../judge/result/impact.ts';
import {
  countsTowardsVerdict,
  type ProbeResult,
  type RunResultFile,
  type ScenarioResult,
} from '../../judge/result/result.ts';
import { outagesSinceFault } from '../../judge/assembly/outage-results.ts';
import { openFindingsOf } from '../../judge/verdict/user-files/user-files.ts';
import { HARM_BY_SUBJECT } from '../../judge/result/violations.ts';
import { isAccepted } from '../../judge/verdict/violations/violations.ts';
import { isApiClientSeries } from '../../record/live-state.ts';
import { formatNameList } from '../../util/text.ts';
import { measureVipTakeover } from '../reporters/digest.ts';

/** This scenario picks different faults in every run, so its times and the subjects of its outages cannot be compared. */
export const RANDOM_FAULTS_SCENARIO = 'soak';

/** New pods and DNS have no measure, because their outages depend on which hosts happen to run the leaders and the DNS pods. */
export const TREND_MEASURES = [
  'takeover',
  'API outage',
  'API write outage',
  'API read outage',
  'service outage',
  'own probe outage',
  'time down',
  'time to recover',
  'data loss',
] as const;
export type TrendMeasure = (typeof TREND_MEASURES)[number];

export const TREND_MEASURE_DESCRIPTIONS: Readonly<Record<TrendMeasure, string>> = {
  takeover: 'time from the fault until another host held the VIP',
  'API outage': 'longest outage of new connections through the VIP after the fault (lower bound)',
  'API write outage': 'longest outage of writes through the VIP after the fault (lower bound)',
  'API read outage': 'longest outage of reads through the VIP after the fault (lower bound)',
  'own probe outage': 'longest outage of any of your own probes after the fault (lower bound)',
  'service outage': 'longest outage of the service on any single node after the fault (lower bound)',
  'time down':
    'sum of all outages of new connections through the VIP after the fault, each times the share of requests that failed',
  'time to recover': 'in a drill: time from the fault until clients were served again',
  'data loss': 'in a drill: how far back acknowledged writes were lost',
};

/** The probes whose outages each measure counts. */
const PROBE_FILTER_BY_MEASURE: Readonly<Partial<Record<TrendMeasure, (probe: ProbeResult) => boolean>>> = {
  'API outage': isApiClientSeries,
  'API write outage': ({ capability }) => capability === 'api-write',
  'API read outage': ({ capability }) => capability === 'api-read',
  'own probe outage': ({ capability }) => capability === 'own',
  'service outage': ({ capability }) => capability === 'service',
  'time down': isApiClientSeries,
};

/** The measures of one scenario, in milliseconds. A measure is absent if it was not measured. */
export type ScenarioMeasures = Readonly<Partial<Record<TrendMeasure, number>>>;

/**
 * What the design can predict for the API in a scenario. The prediction can differ between runs: with a random target, or after a leader
 * has moved, the same scenario may cause a failover in one run and no outage in the next.
 */
export const API_PREDICTION_KINDS = ['no outage', 'outage', 'failover'] as const;
type ApiPredictionKind = (typeof API_PREDICTION_KINDS)[number];

export interface TrendRun {
  readonly id: string;
  readonly startedAt: string;
  readonly topology: string;
  readonly profile: string;
  readonly provider: string;
  readonly commit?: string | undefined;
  /** The version of the rules that judged the run. Older results have none. */
  readonly rules?: number | undefined;
  readonly verdict: RunResultFile['verdict'];
  readonly cleanliness: RunResultFile['cleanliness'];
  /**
   * The longest outage that the design allows for each kind of loss. Older results have this value only for the failovers that they tested.
   */
  readonly promisesMs: Readonly<Record<string, number | 'never'>>;
  readonly timers?: RunResultFile['timers'];
  /** The digest of each of the user's files, if the lab was built from them. */
  readonly files?: Readonly<Record<string, string>> | undefined;
  /** One sentence for each finding that failed the run. */
  readonly findings?: readonly string[] | undefined;
  /** All scenarios of the run, without attempts that were retried. */
  readonly scenarios: readonly {
    readonly name: string;
    readonly verdict: ScenarioResult['verdict'];
    /** Whether this result comes from a retry. */
    readonly retried: boolean;
    readonly measures: ScenarioMeasures;
    readonly failures?: readonly FailureResult[] | undefined;
    readonly failedChecks?: readonly string[];
    /** The kinds of violations that are not accepted, such as "dns" or "no recovery of api". Absent if the result lists no violations. */
    readonly violations?: readonly string[] | undefined;
    /** What the design predicted for the API. Times are compared only between runs with the same prediction. */
    readonly predicted?: ApiPredictionKind;
  }[];
}

/** Returns the key that groups comparable runs: their topology, Kubernetes release and provider. */
export function comparableRunKey(run: Pick<TrendRun, 'topology' | 'profile' | 'provider'>): string {
  return `${resolveFormerName(run.topology)}, Kubernetes ${run.profile}, ${run.provider}`;
}

/** Sorts runs by their start time, oldest first. */
export function sortRunsByStartTime(runs: readonly TrendRun[]): TrendRun[] {
  return runs.toSorted(
    (one, other) => one.startedAt.localeCompare(other.startedAt) || one.id.localeCompare(other.id),
  );
}

/** Returns the key of a scenario's takeover in `promisesMs`. Do not change it, because baseline files contain these keys. */
export function takeoverPromiseKey(scenario: string): string {
  return `the takeover in ${scenario}`;
}

function apiPredictionKindOf({ budget, expectations = [] }: ScenarioResult): ApiPredictionKind {
  const writes = expectations.find(({ capability }) => capability === 'api-write');
  if (writes?.expected === 'must-not-fail') return 'no outage';
  return budget ? 'failover' : 'outage';
}

/** Names the subject of each violation, and each failure to recover. Do not change these names, because baseline files contain them. */
function violationKindsOf({ name, violations }: ScenarioResult): string[] | undefined {
  const kinds = violations?.flatMap((violation) => {
    const { harm, subject } = violation;
    // Lost data is compared by the name of its check, which no baseline can accept.
    if (harm === 'data' || isAccepted(violation)) return [];
    return [
      ...(harm === 'recovery' ? [`no recovery of ${subject}`] : []),
      // A failure to recover also counts as an outage, so that a later outage that ends is not new.
      ...(HARM_BY_SUBJECT[subject] === 'recovery' || name === RANDOM_FAULTS_SCENARIO ? [] : [subject]),
    ];
  });
  return kinds && [...new Set(kinds)];
}

export function toTrendRun({
  run,
  verdict,
  cleanliness,
  scenarios,
  design = [],
  timers,
  userFiles,
}: RunResultFile): TrendRun {
  const promises = [
    ...design.map(({ lost, host, withinMs }) => {
      return [`the loss of ${lost === 'host' ? host : 'an apiserver'}`, withinMs ?? 'never'] as const;
    }),
    ...scenarios.flatMap(({ name, budget }) =>
      budget ? [[takeoverPromiseKey(name), budget.totalMs] as const] : [],
    ),
  ];
  return {
    id: run.id,
    startedAt: run.startedAt,
    topology: run.topology,
    profile: run.profile,
    provider: run.provider,
    commit: run.commit,
    rules: run.rules,
    verdict,
    cleanliness,
    promisesMs: Object.fromEntries(promises),
    timers,
    ...(userFiles && {
      files: userFiles.digests,
      // A build that failed has checked nothing.
      ...((userFiles.findings.length > 0 || scenarios.length > 0) && {
        findings: openFindingsOf(userFiles).map(
          ({ id, files, where, what }) => `${files ? formatNameList(files) : where}: ${what} (${id}).`,
        ),
      }),
    }),
    scenarios: scenarios.filter(countsTowardsVerdict).map((scenario) => ({
      name: scenario.name,
      verdict: scenario.verdict,
      retried: (scenario.attempt ?? 1) > 1,
      measures: extractScenarioMeasures(scenario),
      failures: failuresOf(scenario),
      failedChecks: scenario.checks
        .filter((check) => check.verdict === 'fail' && !check.accepted)
        .map(({ name }) => name),
      violations: violationKindsOf(scenario),
      predicted: apiPredictionKindOf(scenario),
    })),
  };
}

/**
 * Whether the probe's requests fail at random, as with two VIP holders or an impaired host. Chance then decides which failures form one
 * outage, so only their sum can be compared.
 */
function failsIntermittently(
  { promises = [], expectations = [], probes }: ScenarioResult,
  name: string,
): boolean {
  const { capability } = probes.find((probe) => probe.name === name) ?? {};
  const during = promises.filter(({ probe, phase }) => probe === name && phase === 'fault');
  return (
    expectations.some((one) => one.capability === capability && one.expected === 'may-fail') &&
    during.some(({ kind, withinMs }) => kind === 'limits' && withinMs === undefined)
  );
}

function extractScenarioMeasures(scenario: ScenarioResult): ScenarioMeasures {
  if (scenario.drill && !scenario.drill.applied) {
    const { recovery, loss } = scenario.drill;
    return {
      ...(recovery?.upperMs !== undefined && { 'time to recover': recovery.upperMs }),
      ...(loss && !loss.isOpenEnded && { 'data loss': loss.backMs }),
    };
  }
  const takeover = measureVipTakeover(scenario);
  const sinceFault = outagesSinceFault(scenario);
  // As for limits, an own probe that runs on a fault's target does not show whether the application works.
  const targets = scenario.faults.flatMap(({ target }) => target.split(','));
  const probes = scenario.probes.filter(
    ({ samples, capability, from = '' }) => samples > 0 && !(capability === 'own' && targets.includes(from)),
  );
  const outages = Object.entries(PROBE_FILTER_BY_MEASURE).flatMap(([measure, isCounted]) => {
    const names = probes.filter(isCounted).map(({ name }) => name);
    if (names.length === 0) return [];
    const ofProbes = names.map((name) => {
      const own = sinceFault.filter(({ probe }) => probe === name);
      return measure === 'time down' || failsIntermittently(scenario, name)
        ? own.reduce((sum, { lowerMs, failures, samples }) => sum + (lowerMs * failures) / samples, 0)
        : Math.max(0, ...own.map(({ lowerMs }) => lowerMs));
    });
    return [[measure, Math.max(...ofProbes)] as const];
  });
  return {
    ...(takeover && { takeover: takeover.ms }),
    ...Object.fromEntries(outages),
  };
}
