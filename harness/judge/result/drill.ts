// The schema of a drill's answer in result.json.
import { z } from 'zod';
import { DRILL_STAGES } from '../../record/drill-events.ts';
import { durationMsSchema, readonlyArray, readonlyObject, runTimestampSchema } from '../../util/schema.ts';

const recoverySchema = readonlyObject({
  lowerMs: durationMsSchema.describe('0 if clients were served throughout'),
  upperMs: durationMsSchema.optional().describe('absent if clients were not served again'),
  limitMs: durationMsSchema.optional().describe('the limit "recovery"; absent without one'),
});

const dataLossSchema = readonlyObject({
  writes: z.int().nonnegative().describe('acknowledged writes that are gone'),
  acknowledged: z.int().nonnegative(),
  backMs: durationMsSchema.describe(
    'from the oldest lost write to the fault, or to the newest if that is later',
  ),
  isOpenEnded: z.literal(true).optional().describe('set if the loss reaches back before the first write'),
  limitMs: durationMsSchema.optional().describe('the limit "data loss"; without it, no write may be lost'),
});

const wholePartSchema = readonlyObject({
  part: z.enum(['one cluster', 'secret', 'watches', 'pods', 'nodes', 'workloads', 'redundancy', 'clients']),
  holds: z.boolean().optional().describe('absent if it could not be checked'),
  text: z.string(),
});

const commandSchema = readonlyObject({
  stage: z.enum(DRILL_STAGES),
  name: z.string(),
  host: z.string().optional().describe('absent for the control machine'),
  fromMs: runTimestampSchema,
  toMs: runTimestampSchema.optional(),
  end: z
    .enum(['succeeded', 'failed', 'timed out', 'host lost'])
    .optional()
    .describe('absent if it was interrupted'),
  exitCode: z.int().optional(),
  output: readonlyArray(z.string()).describe('its last lines, or those about its failure'),
});

const hostChangeSchema = readonlyObject({ host: z.string(), name: z.string(), atMs: runTimestampSchema });

const appliedSchema = readonlyObject({
  what: z.enum(['commands', 'commit']),
  steps: readonlyArray(
    readonlyObject({ name: z.string(), fromMs: runTimestampSchema, toMs: runTimestampSchema }),
  ).describe('the tasks of Ansible, and the commands that have none'),
  stepBeforeOutage: z
    .string()
    .optional()
    .describe('the step that changed a host last before the longest outage of the API'),
  files: readonlyArray(hostChangeSchema).describe(
    'changed files in /etc, /usr and /opt, at most 30 for each host',
  ),
  restarts: readonlyArray(hostChangeSchema).describe('the last start of each program that was restarted'),
  isUnchanged: z
    .boolean()
    .optional()
    .describe('whether all hosts are as before; absent if that could not be checked'),
});

export const drillSchema = readonlyObject({
  applied: appliedSchema.optional().describe('what apply or --base did; absent for a repair'),
  recovery: recoverySchema
    .optional()
    .describe('from the fault until clients could connect, read and write again; absent without a repair'),
  loss: dataLossSchema.optional().describe('absent if the writes could not be read back'),
  isWhole: z.boolean().optional().describe('absent if that could not be checked'),
  whole: readonlyArray(wholePartSchema),
  without: readonlyArray(z.string()).describe('the hosts that the cluster may lack afterwards'),
  commands: readonlyArray(commandSchema),
});

export type DrillResult = z.infer<typeof drillSchema>;
export type Applied = z.infer<typeof appliedSchema>;
export type DataLoss = z.infer<typeof dataLossSchema>;
export type WholePart = z.infer<typeof wholePartSchema>;
export type DrillCommand = z.infer<typeof commandSchema>;
