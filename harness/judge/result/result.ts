// The schema of result.json, version 2 (docs/result.md). Scripts rely on it, so only compatible extensions are allowed.
// docs/result.schema.json is generated from this file.
import { z } from 'zod';
import {
  timeLimitSchema,
  singleLossPromiseSchema,
  expectationSchema,
  namedDurationSchema,
} from '../../model/schema.ts';
import type { Evidence } from '../../record/events.ts';
import { EXIT_CODES, type ExitCode } from '../../util/errors.ts';
import { runTimestampSchema, durationMsSchema, readonlyArray, readonlyObject } from '../../util/schema.ts';
import { workloadResultFields, checkOutputSchema } from './bystanders.ts';
import { runCauseFields, scenarioCauseFields } from './causes.ts';
import { watchResultFields } from './cluster-changes.ts';
import { designChangeResultSchema } from './design-change.ts';
import { drillSchema } from './drill.ts';
import { healthCheckResultFields } from './health-check.ts';
import { heartbeatsSchema } from './heartbeats.ts';
import { impactSchema } from './impact.ts';
import { loadResultSchema } from './load.ts';
import { noiseSummarySchema } from './measurement.ts';
import { maintenanceAdviceListSchema } from './order.ts';
import { outageResultFields, type outageResultSchema, samplingPaceSchema } from './outage.ts';
import { probeResultSchema, type probeWindowSchema } from './probe.ts';
import { promiseResultFields } from './promises.ts';
import { timerResultSchema } from './run-timers.ts';
import { userFilesResultSchema } from './user-files.ts';
import { VERDICTS } from './verdict.ts';
import { reasonSchema, violationResultFields } from './violations.ts';
import { type vipMoveSchema, vipResultSchema } from './vip.ts';
import { writesSchema } from './writes.ts';

export const RESULT_SCHEMA_VERSION = 2;
/** Raise this when the same journal gets another verdict or other figures, so that the gate does not take that for a regression. */
export const RULES_VERSION = 4;

const timestampSchema = z.iso.datetime().describe('UTC');
const verdictSchema = z.enum(VERDICTS);
export const cleanlinessSchema = z.enum(['clean', 'dirty', 'unknown']);

const evidenceSchema: z.ZodType<Evidence> = readonlyObject({
  witness: z.string(),
  holds: z.boolean(),
  detail: z.string(),
});

const measuredValueSchema = readonlyObject({
  lowerMs: durationMsSchema.optional(),
  upperMs: durationMsSchema.optional().describe('absent when there is no upper bound'),
  value: z.number().optional(),
  unit: z.string(),
});

const momentSchema = readonlyObject({
  fromMs: runTimestampSchema,
  toMs: runTimestampSchema.optional().describe('absent when there is no upper bound'),
});

const checkResultSchema = readonlyObject({
  name: z.string(),
  verdict: verdictSchema,
  measured: measuredValueSchema.optional(),
  limit: z.string().describe('what the check required, with its unit'),
  explanation: z.string().describe('one or two sentences that explain the verdict'),
  reason: reasonSchema,
  moment: momentSchema
    .optional()
    .describe('when it was not met; absent when it passed or is not about a certain time'),
  accepted: z.literal(true).optional().describe('set if holdfast.yaml accepts each of its violations'),
  output: checkOutputSchema,
});

const faultResultSchema = readonlyObject({
  kind: z.string(),
  target: z.string(),
  injectedAtMs: runTimestampSchema
    .optional()
    .describe('earliest time at which the fault may have taken effect'),
  healedAtMs: runTimestampSchema.optional(),
  injectionMs: durationMsSchema.optional().describe('how long the injection took, such as a clean shutdown'),
  evidence: readonlyArray(evidenceSchema),
  evidenceAtEnd: readonlyArray(evidenceSchema)
    .optional()
    .describe('whether it was still in force just before its healing'),
});

const boundsSchema = readonlyObject({ lowerMs: durationMsSchema, upperMs: durationMsSchema.optional() });

const failoverStepSchema = readonlyObject({
  name: z.string(),
  client: z.literal(true).optional().describe('set for steps that clients notice'),
  moment: momentSchema.optional().describe('when it happened; absent when it was not observed'),
  sincePrevious: boundsSchema.optional(),
  sinceFault: boundsSchema.optional(),
  detail: z.string(),
});

const decompositionSchema = readonlyObject({
  terms: readonlyArray(failoverStepSchema),
}).describe('one failover step by step, from the fault to the last rescheduled pod');

const scenarioResultSchema = readonlyObject({
  name: z.string(),
  iteration: z.int().positive(),
  attempt: z.int().min(2).optional().describe('number of the attempt, for a retry; absent: 1'),
  superseded: z
    .literal(true)
    .optional()
    .describe('retried: a later attempt counts towards the verdict of the run, this one does not'),
  unavailable: z.string().optional().describe('why the scenario is not available on this cluster'),
  ...watchResultFields,
  ...workloadResultFields,
  hypothesis: z.string(),
  limits: readonlyArray(z.string())
    .optional()
    .describe('your limits that apply to this scenario, as given; absent without any'),
  hasDefaultLimit: z.literal(true).optional().describe('set if the limit on api-access is the default'),
  heartbeats: heartbeatsSchema,
  leftOutOfLimits: readonlyArray(z.string())
    .optional()
    .describe('set if a limit is on api, and none on these subjects: api-read, api-write'),
  verdict: verdictSchema,
  cleanliness: cleanlinessSchema,
  dirtyReason: z
    .string()
    .optional()
    .describe('the most important thing that was not restored; set if the cluster is dirty'),
  startedAt: timestampSchema,
  finishedAt: timestampSchema.optional().describe('absent when the record ends during the scenario'),
  startedAtMs: runTimestampSchema,
  finishedAtMs: runTimestampSchema.optional(),
  recoveredAtMs: runTimestampSchema
    .optional()
    .describe('when the cluster was steady again after the last fault'),
  recoveryWaitsMs: z
    .record(z.string(), durationMsSchema)
    .optional()
    .describe('how long the recovery waited for each condition of the steady state'),
  faults: readonlyArray(faultResultSchema),
  checks: readonlyArray(checkResultSchema),
  load: loadResultSchema,
  probes: readonlyArray(probeResultSchema),
  ...outageResultFields,
  vip: vipResultSchema,
  ...healthCheckResultFields,
  budget: timeLimitSchema.optional(),
  decomposition: decompositionSchema.optional(),
  expectations: readonlyArray(expectationSchema).optional().describe('what the design predicts'),
  ...promiseResultFields,
  betterOrder: maintenanceAdviceListSchema,
  writes: writesSchema.optional().describe('write outcomes, compared with the stored records'),
  drill: drillSchema.optional().describe('the answer of a drill'),
  ...violationResultFields,
  ...scenarioCauseFields,
  caveats: readonlyArray(z.string())
    .optional()
    .describe('how faults differed from the scenario: they began late, or were gentler than real ones'),
  impact: impactSchema,
  findings: readonlyArray(z.string()),
});

const shardSchema = readonlyObject({
  shard: z.int().positive(),
  run: z.string().optional().describe('ID of its run; absent when the shard is missing'),
});

const cleanupFailureSchema = readonlyObject({
  what: z
    .enum(['faults', 'namespace', 'lab'])
    .describe("faults: healing faults; namespace: removing one of holdfast's; lab: removing the lab"),
  namespace: z.string().optional().describe('the namespace that is left; absent if its name is holdfast'),
  reason: z.string(),
  run: z.string().optional().describe('in a merged result: ID of the run of the shard'),
});

export const runResultSchema = readonlyObject({
  schemaVersion: z.literal(RESULT_SCHEMA_VERSION),
  run: readonlyObject({
    id: z.string(),
    startedAt: timestampSchema,
    finishedAt: timestampSchema.optional().describe('absent when the run was killed'),
    seed: z.number(),
    holdfast: z.string().describe('version'),
    rules: z
      .int()
      .optional()
      .describe('version of the rules by which the run was judged; absent in older results'),
    topology: z.string(),
    topologyFile: z.string().optional().describe('path of the topology; absent for a built-in one'),
    settings: z
      .string()
      .optional()
      .describe('path of the settings file that was applied; absent without one'),
    profile: z.string(),
    profileReason: z
      .string()
      .optional()
      .describe('why holdfast chose this Kubernetes release; absent when the user did'),
    versions: readonlyArray(z.string())
      .optional()
      .describe(
        'the container runtimes and versions of etcd that ran, such as "etcd 3.5.16"; absent when they were not read',
      ),
    provider: z.string(),
    command: z.string(),
    commit: z.string().optional().describe('the commit that the CI job tested; absent outside CI'),
    interrupted: z.string().optional().describe('why the run ended early; absent when it completed'),
    shard: readonlyObject({ current: z.int().positive(), total: z.int().positive() })
      .optional()
      .describe('set when this is only a part of a run'),
    shards: readonlyArray(shardSchema)
      .optional()
      .describe(
        'set when this result was merged from shards; times of a scenario then count from the start of its shard',
      ),
  }),
  verdict: verdictSchema,
  cleanliness: cleanlinessSchema,
  cleanupFailures: readonlyArray(cleanupFailureSchema)
    .optional()
    .describe('what could not be healed or removed at the end of the run; absent when the cleanup succeeded'),
  provision: readonlyObject({ totalMs: durationMsSchema, steps: readonlyArray(namedDurationSchema) }),
  pace: samplingPaceSchema.optional(),
  overheadMs: durationMsSchema
    .optional()
    .describe('median time that a scenario took beside its fault and the recovery of the cluster'),
  timers: readonlyArray(timerResultSchema)
    .optional()
    .describe('timers of the cluster that promises depend on'),
  design: readonlyArray(singleLossPromiseSchema)
    .optional()
    .describe('what the design promises for single losses, whether or not they were tried'),
  unknown: readonlyArray(z.string()).optional().describe('what holdfast could not read, and where it looked'),
  ...runCauseFields,
  userFiles: userFilesResultSchema
    .optional()
    .describe('set for a run on a lab that was built from your files'),
  change: designChangeResultSchema,
  scenarios: readonlyArray(scenarioResultSchema),
  noise: noiseSummarySchema,
});

export type RunResultFile = z.infer<typeof runResultSchema>;
export type ScenarioResult = z.infer<typeof scenarioResultSchema>;
export type CheckResult = z.infer<typeof checkResultSchema>;
export type TimeBounds = z.infer<typeof momentSchema>;
export type FaultResult = z.infer<typeof faultResultSchema>;
export type ProbeResult = z.infer<typeof probeResultSchema>;
export type OutageResult = z.infer<typeof outageResultSchema>;
export type ProbeWindow = z.infer<typeof probeWindowSchema>;
export type FailoverDecomposition = z.infer<typeof decompositionSchema>;
export type WritesResult = z.infer<typeof writesSchema>;
export type VipMove = z.infer<typeof vipMoveSchema>;
export type NoiseSummary = z.infer<typeof noiseSummarySchema>;

/** A failed cleanup prevents exit code 0, even if all scenarios passed. */
export function exitCodeOf({
  verdict,
  cleanupFailures,
}: Pick<RunResultFile, 'verdict' | 'cleanupFailures'>): ExitCode {
  if (verdict === 'fail') return EXIT_CODES.fail;
  return verdict === 'pass' && !cleanupFailures ? EXIT_CODES.pass : EXIT_CODES.inconclusive;
}

/** Whether a scenario counts towards the verdict of its run. */
export function countsTowardsVerdict(scenario: Pick<ScenarioResult, 'superseded' | 'unavailable'>): boolean {
  return scenario.superseded !== true && scenario.unavailable === undefined;
}

/** Returns a name that is unique within the run, such as "drop-vrrp-only (2), attempt 2". */
export function scenarioDisplayName(
  scenario: Pick<ScenarioResult, 'name' | 'iteration' | 'attempt'>,
): string {
  const { name, iteration, attempt = 1 } = scenario;
  return `${name}${iteration > 1 ? ` (${iteration})` : ''}${attempt > 1 ? `, attempt ${attempt}` : ''}`;
}
