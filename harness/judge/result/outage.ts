// The schemas of result.json for outages, and for what else was wrong with the API.
import { z } from 'zod';
import type { FailureKind } from '../../record/events.ts';
import { runTimestampSchema, durationMsSchema } from '../../util/schema.ts';

const failureKind: z.ZodType<FailureKind> = z.enum([
  'refused',
  'timeout',
  'reset',
  'unreachable',
  'tls',
  'status',
  'slow',
  'other',
]);

export const outageResultSchema = z
  .object({
    probe: z.string().describe('name of the probe'),
    startMs: runTimestampSchema.describe('start of the first failed sample'),
    endMs: runTimestampSchema
      .optional()
      .describe('first good sample afterwards; absent when it did not recover'),
    lowerMs: durationMsSchema.describe('lower bound of the outage: from the first failed sample to the last'),
    upperMs: durationMsSchema
      .optional()
      .describe(
        'upper bound of the outage: from the last good sample before it to the first after it; absent if either is missing',
      ),
    failures: z.int().positive().describe('number of failed samples'),
    samples: z.int().positive().describe('number of samples from the first failed one to the last'),
    cause: z.string().optional().describe('kinds of failure with their counts'),
    reason: z.string().optional().describe('the most frequent failure in words, with its status and message'),
    failureKind: failureKind.optional().describe('the kind of the most frequent failure'),
    status: z
      .int()
      .optional()
      .describe('HTTP status of the most frequent failure; absent without a response'),
    failureKinds: z.array(failureKind).readonly().optional().describe('all kinds of failure that occurred'),
  })
  .readonly();

const apiDegradationSchema = z
  .object({
    kind: z.enum(['draining', 'not-ready', 'throttled', 'slow']),
    startMs: runTimestampSchema,
    lengthMs: durationMsSchema.describe('time from the first sample with this condition to the last'),
    hosts: z.array(z.string()).readonly().describe('hosts of the affected apiservers, if known'),
    requests: z.int().positive().describe('number of affected requests'),
    reason: z
      .string()
      .describe('HTTP status and failed health check; for slow requests, the longest duration'),
  })
  .readonly();

export const outageResultFields = {
  outages: z
    .array(outageResultSchema)
    .readonly()
    .describe('times in which all requests of a probe failed, or a share of them; limits judge these'),
  conditions: z
    .array(apiDegradationSchema)
    .readonly()
    .optional()
    .describe('what was wrong with the API without being an outage'),
};

export type ApiDegradation = z.infer<typeof apiDegradationSchema>;

export const samplingPaceSchema = z
  .object({
    intervalMs: durationMsSchema.describe(
      'time between two samples of the main probes; other probes use a multiple of it',
    ),
    timeoutMs: durationMsSchema.describe('time after which a request counts as failed'),
    roundTripMs: durationMsSchema.describe(
      'duration of a request on an open connection, measured before the first scenario',
    ),
    slowness: z
      .number()
      .optional()
      .describe('factor by which the timers of the cluster were lengthened; only for emulated machines'),
    usualMs: durationMsSchema.describe(
      'duration of a request on a new connection, measured before the first scenario',
    ),
  })
  .readonly();
