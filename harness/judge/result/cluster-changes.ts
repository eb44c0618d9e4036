// The extra fields in the result of `holdfast watch`, during which someone other than holdfast changes the cluster.
import { z } from 'zod';
import { CLUSTER_CHANGE_KINDS } from '../../record/cluster-changes.ts';
import { runTimestampSchema } from '../../util/schema.ts';

const clusterChangeSchema = z
  .object({
    fromMs: runTimestampSchema.describe('earliest time at which the change may have happened'),
    atMs: runTimestampSchema.describe('when holdfast saw the change'),
    what: z.enum(CLUSTER_CHANGE_KINDS).describe('kind of change'),
    host: z.string().optional().describe('name of the node that changed'),
    program: z.string().optional().describe('the program that changed; absent if the node itself changed'),
    was: z.string().optional().describe('former version or leader'),
    is: z.string().optional().describe('new version or leader, or the text of a note'),
  })
  .readonly();

export const watchResultFields = {
  watched: z
    .literal(true)
    .optional()
    .describe('set by holdfast watch, which measures without injecting faults'),
  command: z
    .object({
      line: z.string().describe('the command line'),
      exitCode: z
        .int()
        .optional()
        .describe(
          'exit code of the command, or 128 + the number of the signal that ended it; absent if it did not end',
        ),
    })
    .readonly()
    .optional()
    .describe('the command that holdfast watch ran while it measured'),
  changes: z
    .array(clusterChangeSchema)
    .readonly()
    .optional()
    .describe('changes on the cluster that holdfast saw while it measured'),
};
