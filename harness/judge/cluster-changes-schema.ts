// What the result of a scenario has in addition if others changed the cluster while holdfast measured it (holdfast watch).
import { z } from 'zod';
import { CLUSTER_CHANGES } from '../record/cluster-changes.ts';

const atMs = z.number();

const clusterChange = z
  .object({
    fromMs: atMs.describe('earliest time at which it may have happened'),
    atMs: atMs.describe('when holdfast saw it'),
    what: z.enum(CLUSTER_CHANGES),
    host: z.string().optional().describe('the node'),
    program: z.string().optional().describe('absent for the node itself'),
    was: z.string().optional().describe('former version or leader'),
    is: z.string().optional().describe('new version or leader, or the text of a note'),
  })
  .readonly();

export const clusterChangesResult = {
  watched: z.literal(true).optional().describe('holdfast only measured while others changed the cluster'),
  command: z
    .object({
      line: z.string(),
      exitCode: z.int().optional().describe('after a signal: 128 + its number; absent when it did not end'),
    })
    .readonly()
    .optional()
    .describe('the command that ran meanwhile'),
  changes: z.array(clusterChange).readonly().optional().describe('what happened on the cluster meanwhile'),
};
