// The schema of a scenario's `vip` in result.json.
import { z } from 'zod';
import { durationMsSchema, runTimestampSchema } from '../../util/schema.ts';

export const vipMoveSchema = z
  .object({
    from: z.string().optional().describe('absent when no host held it before'),
    to: z.string().optional().describe('absent when no host took over'),
    atMs: runTimestampSchema,
  })
  .readonly();

export const vipResultSchema = z
  .object({
    moves: z.array(vipMoveSchema).readonly(),
    noHolderMs: durationMsSchema,
    dualHolderMs: durationMsSchema,
    staleArpMs: durationMsSchema
      .optional()
      .describe("time in which the observer's ARP entry pointed to a host that did not hold the VIP"),
    adverts: z
      .record(z.string(), z.int().positive())
      .readonly()
      .optional()
      .describe('number of VRRP adverts from each host'),
  })
  .readonly();
