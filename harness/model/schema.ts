// The model's predictions, in the form in which result.json stores them.
import { z } from 'zod';
import { durationMs } from '../util/schema.ts';

export const stepTimeSchema = z.object({ name: z.string(), ms: durationMs }).readonly();

export const budgetSchema = z
  .object({ terms: z.array(stepTimeSchema).readonly(), totalMs: durationMs })
  .readonly()
  .describe('time limit for the failover, term by term');

export const expectationSchema = z
  .object({
    capability: z.string(),
    expected: z.enum(['must-fail', 'may-fail', 'must-not-fail']),
    withinMs: durationMs.optional().describe('how long the capability may fail; it must work after that'),
    reason: z.string(),
  })
  .readonly();

export const designedSchema = z
  .object({
    lost: z.enum(['host', 'apiserver']),
    host: z.string(),
    withinMs: durationMs
      .optional()
      .describe('milliseconds until writes succeed again; absent when they do not'),
    reason: z.string(),
    mainReason: z
      .string()
      .optional()
      .describe('the main clause of the reason for a loss; absent: the whole reason'),
  })
  .readonly();

export type Budget = z.infer<typeof budgetSchema>;
export type Expectation = z.infer<typeof expectationSchema>;
export type Designed = z.infer<typeof designedSchema>;
