// Outages and bad stretches in result.json.
import { z } from 'zod';

const atMs = z.number().describe('milliseconds since the start of the run');
const durationMs = z.number().nonnegative().describe('milliseconds');

export const outageResultSchema = z
  .object({
    probe: z.string(),
    startMs: atMs.describe('start of the first failed sample'),
    endMs: atMs.optional().describe('first good sample afterwards; absent when it did not recover'),
    lowerMs: durationMs.describe(
      'from the first failed sample to the last, without the time of single lucky answers',
    ),
    upperMs: durationMs
      .optional()
      .describe('from the last good sample to the next; absent when either is missing'),
    failures: z.int().positive(),
    cause: z.string().optional().describe('kinds of failure with their counts'),
    reason: z.string().optional().describe('the most frequent failure in words, with its status and message'),
  })
  .readonly();

export const stretchSchema = z
  .object({
    probe: z.string(),
    startMs: atMs.describe('start of the first failed sample'),
    endMs: atMs.optional().describe('first good sample afterwards; absent when it did not recover'),
    lengthMs: durationMs.describe('from the first failed sample to the last'),
    samples: z.int().nonnegative().describe('in that time'),
    failures: z.int().nonnegative(),
  })
  .readonly();

export const conditionSchema = z
  .object({
    kind: z.enum(['draining', 'not-ready', 'throttled', 'slow']),
    startMs: atMs,
    lengthMs: durationMs.describe('from the first such sample to the last'),
    hosts: z.array(z.string()).readonly().describe('of the apiservers, if they are known'),
    requests: z.int().positive(),
    reason: z.string().describe('status and failed check, or the longest duration'),
  })
  .readonly();

export type Condition = z.infer<typeof conditionSchema>;

export const paceSchema = z
  .object({
    intervalMs: durationMs.describe('between two samples of the main series'),
    timeoutMs: durationMs,
    roundTripMs: durationMs.describe('of a request on an open connection, before anything happened'),
    slowness: z.number().optional().describe('of emulated machines: the factor of the timers of the cluster'),
    usualMs: durationMs.describe('the same with a new connection'),
  })
  .readonly();
