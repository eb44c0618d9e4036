// The schemas of the account of what clients lost (`impact` in result.json), and of the summary that the trend keeps.
import { z } from 'zod';
import { CAPABILITIES } from '../../record/capabilities.ts';
import { durationMsSchema, runTimestampSchema } from '../../util/schema.ts';
import { clientOutageSchema, judgedDurationSchema } from './violations.ts';

const failureCostSchema = z
  .object({
    kind: z
      .enum(['outage', 'after repair', 'partial', 'until repair', 'no recovery'])
      .describe(
        'after repair: the repair caused the longest outage; partial: only some requests failed; ' +
          'until repair: it lasted as long as the fault, and the times count from the start of the repair',
      ),
    lowerMs: durationMsSchema.describe('milliseconds; 0 without an outage'),
    upperMs: durationMsSchema.optional().describe('absent if the end is unknown'),
    limitMs: durationMsSchema.optional().describe('what the design or --limit allows; absent without either'),
    failedShare: z.number().optional().describe('of a partial outage: the share of requests that failed'),
    lastsUntilRepair: z
      .literal(true)
      .optional()
      .describe('set for a partial outage that only the repair ended'),
    judged: judgedDurationSchema
      .unwrap()
      .pick({ of: true, lowerMs: true })
      .readonly()
      .optional()
      .describe('the time that was compared with limitMs, if that is not the length of the outage'),
    of: z
      .string()
      .optional()
      .describe('what was lost, if not everything: reads, writes, new pods, or a probe'),
  })
  .readonly();

/** The possible outcomes of a failure, from worst to best. */
export const FAILURE_OUTCOMES = ['fails', 'unclear', 'weakness', 'impaired', 'survives', 'expected'] as const;

/** In the order in which a headline prefers them. */
export const FAILOVERS = ['power-off', 'isolation', 'apiserver-killed'] as const;

const failureResultSchema = z
  .object({
    label: z.string().describe('the kind of failure, for readers'),
    parts: z
      .array(z.string())
      .readonly()
      .optional()
      .describe('the label of each fault in a combination; absent for a single fault'),
    failover: z
      .enum(FAILOVERS)
      .optional()
      .describe(
        'set if the failure is one of these sudden losses of the control-plane node that may serve clients',
      ),
    outcome: z
      .enum(FAILURE_OUTCOMES)
      .describe(
        'weakness: one failure takes the API away, and the design promises no better, or holdfast.yaml accepts the failure; ' +
          'expected: the same after the loss of several hosts',
      ),
    because: z.string().optional(),
    api: failureCostSchema.optional().describe('the longest outage of API clients; absent if not measured'),
    application: failureCostSchema
      .optional()
      .describe('the longest outage of the application; absent if not measured'),
    others: z
      .array(failureCostSchema)
      .readonly()
      .optional()
      .describe(
        'long outages of anything else that clients use, such as DNS and new pods; absent without any',
      ),
    twoHoldersMs: durationMsSchema
      .optional()
      .describe('how long several hosts held the VIP; absent if never'),
    violations: z
      .array(z.int().nonnegative())
      .readonly()
      .optional()
      .describe(
        'indexes of the violations of the scenario that happened under these faults; absent without any',
      ),
  })
  .readonly();

export const failureResultsSchema = z.array(failureResultSchema).readonly().optional();

/** The possible outcomes for a client, from worst to best. */
export const CLIENT_OUTCOMES = [
  'fails',
  'accepted',
  'undecided',
  'lost',
  'impaired',
  'unclear',
  'survives',
] as const;

const clientImpactSchema = failureCostSchema
  .unwrap()
  .pick({ limitMs: true, judged: true })
  .extend({
    client: z.string().describe('the kind of client, for readers'),
    capability: z.enum(CAPABILITIES),
    probe: z
      .string()
      .optional()
      .describe("the probe that saw the worst; absent for an estimate from the cluster's state"),
    discarded: z
      .number()
      .optional()
      .describe(
        'calls of a function probe that failed while its process was blocked, so that an outage is unknown',
      ),
    userLimitMs: durationMsSchema
      .optional()
      .describe('your limit for an outage of this client; absent without one'),
    outage: clientOutageSchema.optional().describe('the worst outage; absent without any'),
    cost: failureCostSchema.optional().describe('that outage as reports word it'),
    outcome: z
      .enum(CLIENT_OUTCOMES)
      .describe(
        'fails, accepted: a promise or a limit was broken; undecided: it may have been; lost, impaired: all or some requests failed until the repair, ' +
          'as the design allows; unclear: repaired too early to tell, or neither applies',
      ),
    reason: z.string().optional(),
  })
  .readonly();

const faultSetImpactSchema = failureResultSchema
  .unwrap()
  .pick({ label: true, failover: true, outcome: true, because: true, twoHoldersMs: true })
  .extend({
    isBeyondHosts: z
      .literal(true)
      .optional()
      .describe('set if more requests to DNS or a Service failed than the lost pods explain'),
    faults: z
      .array(
        z.object({ label: z.string(), event: z.string(), hosts: z.array(z.string()).readonly() }).readonly(),
      )
      .readonly(),
    fromMs: runTimestampSchema,
    repairMs: runTimestampSchema
      .optional()
      .describe('when the first repair began; absent if none was needed'),
    clients: z.array(clientImpactSchema).readonly().describe('each kind of client that was measured'),
    violations: z.array(z.int().nonnegative()).readonly().describe("indexes of the scenario's violations"),
  })
  .readonly();

export const impactSchema = z
  .array(faultSetImpactSchema)
  .readonly()
  .optional()
  .describe('what clients lost under each set of faults that were active together, in order of time');

export type ClientImpact = z.infer<typeof clientImpactSchema>;
export type FaultSetImpact = z.infer<typeof faultSetImpactSchema>;
export type FailureCost = z.infer<typeof failureCostSchema>;
export type FailureResult = z.infer<typeof failureResultSchema>;
