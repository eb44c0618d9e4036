// Promises in result.json.
import { z } from 'zod';
import { VERDICTS } from '../verdict.ts';

const durationMs = z.number().nonnegative().describe('milliseconds');
const atMs = z.number().describe('milliseconds since the start of the run');

const figure = z
  .object({
    lowerMs: durationMs,
    upperMs: durationMs.optional().describe('absent when it lasted beyond the phase'),
    limitMs: durationMs.optional().describe('the limit that judged it'),
    isSum: z.literal(true).optional().describe('set for the sum of several outages'),
  })
  .readonly();

const promise = z
  .object({
    probe: z.string(),
    phase: z.enum(['baseline', 'fault', 'return']).describe('return: from the start of a healing'),
    fault: z.int().nonnegative().optional().describe('index of the fault that was injected or healed'),
    fromMs: atMs,
    untilMs: atMs,
    kind: z.enum(['limits', 'loss', 'not judged']).describe('loss: no request can succeed'),
    withinMs: durationMs.optional().describe('time to recover after the fault or its healing'),
    longestMs: durationMs.optional().describe('limit for any later outage'),
    totalMs: durationMs.optional().describe('limit for their sum: failed requests × their interval'),
    reason: z.string(),
    verdict: z.enum(VERDICTS).optional().describe('absent when it was not tested'),
    outage: figure.optional().describe('that decided the verdict, or else the longest; absent without any'),
  })
  .readonly();

const notJudged = z
  .object({
    what: z.string(),
    why: z.string(),
    limit: z.string().optional().describe('example of a value of --limit that would judge it'),
  })
  .readonly();

export const promiseKeys = {
  promises: z
    .array(promise)
    .readonly()
    .optional()
    .describe('for each probe of clients, from its first sample to the end'),
  notJudged: z
    .array(notJudged)
    .readonly()
    .optional()
    .describe('what the verdict does not cover; absent if nothing'),
  mispredicted: z
    .array(z.string())
    .readonly()
    .optional()
    .describe(
      'in a scenario that passed: single apiservers and etcd members that behaved otherwise than predicted',
    ),
};

export type Figure = z.infer<typeof figure>;
export type PromiseResult = z.infer<typeof promise>;
export type NotJudged = z.infer<typeof notJudged>;
