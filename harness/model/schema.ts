// The model's predictions, in the form in which result.json stores them.
import { z } from 'zod';
import { durationMsSchema } from '../util/schema.ts';

export const namedDurationSchema = z.object({ name: z.string(), ms: durationMsSchema }).readonly();

export const termSettingSchema = z
  .string()
  .optional()
  .describe('the setting that determines this time; absent if there is none');

const limitTermSchema = z
  .object({ name: z.string(), ms: durationMsSchema, setting: termSettingSchema })
  .readonly();

export const timeLimitSchema = z
  .object({ terms: z.array(limitTermSchema).readonly(), totalMs: durationMsSchema })
  .readonly()
  .describe('promised time of the failover, term by term');

export const expectationSchema = z
  .object({
    capability: z.string(),
    expected: z.enum(['must-fail', 'may-fail', 'must-not-fail']),
    withinMs: durationMsSchema
      .optional()
      .describe('how long the capability may fail; it must work after that'),
    reason: z.string(),
  })
  .readonly();

export const singleLossPromiseSchema = z
  .object({
    lost: z.enum(['host', 'apiserver']),
    host: z.string(),
    withinMs: durationMsSchema
      .optional()
      .describe('milliseconds until writes succeed again; absent when they do not'),
    reason: z.string(),
    mainReason: z
      .string()
      .optional()
      .describe('the main clause of the reason for a loss; absent: the whole reason'),
  })
  .readonly();

export type TimeLimit = z.infer<typeof timeLimitSchema>;
export type Expectation = z.infer<typeof expectationSchema>;
export type SingleLossPromise = z.infer<typeof singleLossPromiseSchema>;
