// The fields of a scenario in result.json that come from keepalived's and HAProxy's own health checks.
import { z } from 'zod';
import { HEALTH_CHECK_STATES } from '../../record/health-checks.ts';
import { runTimestampSchema } from '../../util/schema.ts';
import { refutationSchema } from './user-files.ts';

const changeSchema = z
  .object({
    atMs: runTimestampSchema,
    state: z
      .enum(HEALTH_CHECK_STATES)
      .describe('failing: the script has returned an error, but not yet `fall` times in a row'),
    text: z.string().optional().describe("the program's log line"),
  })
  .readonly();

const historySchema = z
  .object({
    host: z.string().describe('where the program runs'),
    program: z.enum(['keepalived', 'haproxy']),
    name: z.string().describe("name of the vrrp_script, or HAProxy's backend/server"),
    server: z.string().optional().describe('the host that a server of HAProxy leads to'),
    changes: z.array(changeSchema).readonly().describe('the state at the start, followed by its changes'),
  })
  .readonly();

export const healthCheckResultFields = {
  healthChecks: z
    .array(historySchema)
    .readonly()
    .optional()
    .describe("what keepalived's scripts returned and which servers HAProxy used, according to their logs"),
  refutations: z
    .array(refutationSchema)
    .readonly()
    .optional()
    .describe(
      'on a lab with your files: the rules of lint whose findings these health checks would contradict',
    ),
};
