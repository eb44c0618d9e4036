// Failures in result.json: what they cost, which the next run compares with, and what the design predicts.
import { z } from 'zod';

const durationMs = z.number().nonnegative();

const cost = z
  .object({
    kind: z
      .enum(['outage', 'after repair', 'partial', 'until repair', 'no recovery'])
      .describe(
        'after repair: the repair caused the longest outage; partial: only some requests failed; ' +
          'until repair: it lasted as long as the fault, and the times count from the start of the repair',
      ),
    lowerMs: durationMs.describe('milliseconds; 0 without an outage'),
    upperMs: durationMs.optional().describe('absent if the end is unknown'),
    limitMs: durationMs.optional().describe('what the design or --limit allows; absent without a limit'),
    failedShare: z.number().optional().describe('of a partial outage: the share of requests that failed'),
    of: z
      .string()
      .optional()
      .describe('what was lost, if not everything: reads, writes, new pods, or a probe'),
  })
  .readonly();

/** From worst to best. */
export const OUTCOMES = ['fails', 'unclear', 'weakness', 'impaired', 'survives', 'expected'] as const;

const failure = z
  .object({
    label: z.string().describe('the kind of failure, for readers'),
    outcome: z
      .enum(OUTCOMES)
      .describe(
        'weakness: one failure takes the API away, and the design promises no better; ' +
          'expected: the same after the loss of several hosts',
      ),
    because: z.string().optional(),
    api: cost.optional().describe('the longest outage of API clients; absent if not measured'),
    application: cost.optional().describe('the longest outage of the application; absent if not measured'),
  })
  .readonly();

export const failures = z
  .array(failure)
  .readonly()
  .optional()
  .describe('one for each set of faults that were active together, in order of time');

export const designedSchema = z
  .object({
    lost: z.enum(['host', 'apiserver']),
    host: z.string(),
    withinMs: durationMs
      .optional()
      .describe('milliseconds until writes succeed again; absent when they do not'),
    reason: z.string(),
  })
  .readonly();

export type Cost = z.infer<typeof cost>;
export type Failure = z.infer<typeof failure>;
