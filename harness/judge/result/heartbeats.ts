// The schema of the nodes' heartbeats in result.json.
import { z } from 'zod';
import { durationMsSchema, readonlyArray, readonlyObject, runTimestampSchema } from '../../util/schema.ts';

const heartbeatGapSchema = readonlyObject({
  node: z.string(),
  fromMs: runTimestampSchema.describe('the last heartbeat before the gap'),
  lowerMs: durationMsSchema.describe("its length, without the time in which holdfast's watch was closed"),
  upperMs: durationMsSchema.optional().describe('absent if no heartbeat followed'),
  isOwn: z
    .boolean()
    .describe('false if a fault or a drain hit the node, or if an outage of the API explains the gap'),
});

export const heartbeatsSchema = readonlyObject({
  graceMs: durationMsSchema.describe('the gap after which Kubernetes marks a node as not Ready'),
  gaps: readonlyArray(heartbeatGapSchema).describe("each gap that was longer than kubelet's interval"),
})
  .optional()
  .describe('absent if the Leases of nodes were not watched');

export type HeartbeatGap = z.infer<typeof heartbeatGapSchema>;
export type HeartbeatResult = NonNullable<z.infer<typeof heartbeatsSchema>>;
