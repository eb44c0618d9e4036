// The part of result.json about workloads and applications.
import { z } from 'zod';

export const HARMS = ['restarted', 'replaced', 'lost its lease', 'left its Service'] as const;

const bystander = z
  .object({
    workload: z.string().describe('such as "Deployment shop/checkout"'),
    harms: z.array(z.enum(HARMS)).readonly(),
    pods: z.int().nonnegative().describe('how many of its pods'),
    reasons: z.array(z.string()).readonly().describe('as far as the API shows them'),
    seenAtMs: z.number().describe('when the API showed the worst harm'),
    outageMs: z.number().nonnegative().describe('until it was back, or the record ends'),
    isAfterApi: z
      .boolean()
      .describe('outageMs counts from the end of an outage of the API, else from seenAtMs'),
    isBack: z.boolean(),
  })
  .readonly();

const application = z
  .object({
    probe: z.string(),
    apiOutageMs: z.number().describe('the longest one'),
    lastedMs: z.number().optional().describe('from its start until the probe failed; absent when it did not'),
    backAfterMs: z
      .number()
      .optional()
      .describe('from its end until the probe worked for good, negative if earlier; absent when it did not'),
  })
  .readonly();

const measuredLoss = z
  .object({
    workload: z.string().describe('such as "StatefulSet shop/db"'),
    startedAtMs: z.number(),
    wanted: z.int().describe('its ready pods before, or fewer if it wanted fewer'),
    fewestReady: z.int(),
    downMs: z.number().nonnegative().describe('without a ready pod'),
    belowMs: z.number().nonnegative().describe('with fewer ready pods than wanted'),
    isBack: z.boolean().describe('false if the record ends before'),
    predicted: z
      .object({
        text: z.string(),
        withinMs: z
          .number()
          .optional()
          .describe('the limit for downMs, or for belowMs if a pod was to be left; absent without one'),
      })
      .readonly()
      .optional()
      .describe(
        'for a node that stays away; absent if no node was lost or drained, or the pods were not read',
      ),
  })
  .readonly();

export const workloadResults = {
  workloads: z
    .array(measuredLoss)
    .readonly()
    .optional()
    .describe(
      'the worst shortage of pods of each workload, also on broken hosts, worst first; absent without any',
    ),
  bystanders: z
    .array(bystander)
    .readonly()
    .optional()
    .describe('workloads that got hurt, worst first; absent when none was watched'),
  applications: z
    .array(application)
    .readonly()
    .optional()
    .describe('how long the probes of the user worked without the API'),
};

export type Bystander = z.infer<typeof bystander>;
export type Application = z.infer<typeof application>;
export type MeasuredLoss = z.infer<typeof measuredLoss>;
