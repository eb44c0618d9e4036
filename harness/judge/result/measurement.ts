// The part of result.json about the quality of the measurement.
import { z } from 'zod';
import { durationMsSchema } from '../../util/schema.ts';

export const noiseSummarySchema = z
  .object({
    latenessMsP99: durationMsSchema
      .optional()
      .describe('99th percentile of how late samples were sent, in the worst time window'),
    latenessMsMax: durationMsSchema.optional().describe('longest delay with which a sample was sent'),
    eventLoopStallMsMax: durationMsSchema
      .optional()
      .describe('longest stall of the event loop of a measuring process'),
    lostSamples: z.int().nonnegative(),
    stealShareMax: z
      .number()
      .nonnegative()
      .optional()
      .describe('highest share of all CPU time that the hypervisor took away (steal time)'),
    cpuShares: z
      .record(z.string(), z.number().nonnegative())
      .readonly()
      .describe('CPU use of each process, as a share of one core'),
    otherWorkCoresMax: z
      .number()
      .nonnegative()
      .optional()
      .describe('CPU cores used by neither the lab nor holdfast, in the worst window'),
  })
  .readonly();
