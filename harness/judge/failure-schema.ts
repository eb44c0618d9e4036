// The schema of the failures in result.json: their outages, which the next run compares with, and what the design predicts.
import { z } from 'zod';
import { durationMsSchema } from '../util/schema.ts';
import { judgedDurationSchema } from './violations/schema.ts';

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
    limitMs: durationMsSchema
      .optional()
      .describe('what the design or --limit allows; absent without a limit'),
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
      .describe('the time that was compared with the limit, if that is not the length of the outage'),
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
    violations: z
      .array(z.int().nonnegative())
      .readonly()
      .optional()
      .describe(
        'indexes of the violations of the scenario that happened under these faults; absent without any',
      ),
  })
  .readonly();

export const failureResultsSchema = z
  .array(failureResultSchema)
  .readonly()
  .optional()
  .describe('one for each set of faults that were active together, in order of time');

export type FailureCost = z.infer<typeof failureCostSchema>;
export type FailureResult = z.infer<typeof failureResultSchema>;
