// The part of result.json about the quality of the measurement.
import { z } from 'zod';

const durationMs = z.number().nonnegative().describe('milliseconds');

export const noiseSummarySchema = z
  .object({
    latenessMsP99: durationMs.optional().describe('in the worst window'),
    latenessMsMax: durationMs.optional(),
    eventLoopStallMsMax: durationMs.optional(),
    lostSamples: z.int().nonnegative(),
    stealShareMax: z.number().nonnegative().optional().describe('share of all CPU time'),
    cpuShares: z.record(z.string(), z.number().nonnegative()).readonly().describe('by process, of one core'),
    otherWorkCoresMax: z
      .number()
      .nonnegative()
      .optional()
      .describe('CPU cores used by neither the lab nor holdfast, in the worst window'),
  })
  .readonly();
