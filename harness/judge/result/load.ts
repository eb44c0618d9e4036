// The part of a scenario's result about the background load (holdfast run --load).
import { z } from 'zod';
import { durationMsSchema } from '../../util/schema.ts';

const countSchema = z.int().nonnegative();

export const latencySummarySchema = z
  .object({ p50: durationMsSchema, p95: durationMsSchema, p99: durationMsSchema, max: durationMsSchema })
  .readonly();

export const loadResultSchema = z
  .object({
    level: z.string().describe('light, busy, heavy, or a rate such as 200/s'),
    wantedPerS: z.number().describe('requests per second of this level'),
    perS: z.number().describe('requests per second that the clients sent'),
    objects: countSchema.optional().describe('number of objects that existed at the end'),
    requests: countSchema.describe('number of requests that the clients sent'),
    failures: countSchema.describe('number of failed requests'),
    longestOutageMs: durationMsSchema
      .optional()
      .describe('longest time in which requests failed and none succeeded, with a resolution of one second'),
    latencyMs: latencySummarySchema.optional().describe('latency of the successful requests'),
    cores: z.number().nonnegative().describe('CPU cores that the clients used'),
    heldBackToPerS: z
      .number()
      .optional()
      .describe('the lowest rate to which the load was throttled because the machine was busy'),
  })
  .readonly()
  .optional()
  .describe('what the clients of --load did during the scenario');

export type LatencySummary = z.infer<typeof latencySummarySchema>;
