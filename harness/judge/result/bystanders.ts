// The part of result.json about workloads and applications.
import { z } from 'zod';

export const WORKLOAD_HARM_KINDS = ['restarted', 'replaced', 'lost its lease', 'left its Service'] as const;

const bystanderSchema = z
  .object({
    workload: z.string().describe('kind, namespace and name, such as "Deployment shop/checkout"'),
    harms: z
      .array(z.enum(WORKLOAD_HARM_KINDS))
      .readonly()
      .describe('what happened to the pods of the workload'),
    pods: z.int().nonnegative().describe('number of affected pods'),
    reasons: z
      .array(z.string())
      .readonly()
      .describe('reasons that the Kubernetes API reports for the harm, if any'),
    seenAtMs: z.number().describe('when the API showed the worst harm'),
    outageMs: z
      .number()
      .nonnegative()
      .describe('time until the workload recovered, or until the recording ended'),
    isAfterApi: z
      .boolean()
      .describe('true if outageMs counts from the end of an API outage, false if it counts from seenAtMs'),
    isBack: z.boolean().describe('whether the workload recovered before the recording ended'),
  })
  .readonly();

const applicationResultSchema = z
  .object({
    probe: z.string().describe('name of your probe'),
    apiOutageMs: z.number().describe('duration of the longest API outage'),
    lastedMs: z
      .number()
      .optional()
      .describe(
        'time from the start of the API outage until the probe failed; absent if the probe did not fail',
      ),
    backAfterMs: z
      .number()
      .optional()
      .describe(
        'time from the end of the API outage until the probe recovered, negative if the probe recovered first; absent if it did not fail or did not recover',
      ),
  })
  .readonly();

const measuredLossSchema = z
  .object({
    workload: z.string().describe('kind, namespace and name, such as "StatefulSet shop/db"'),
    startedAtMs: z.number().describe('when the shortage of pods began'),
    wanted: z
      .int()
      .describe('number of ready pods before the shortage, or the desired number if that is lower'),
    fewestReady: z.int().describe('lowest number of ready pods during the shortage'),
    downMs: z.number().nonnegative().describe('time without any ready pod'),
    belowMs: z.number().nonnegative().describe('time with fewer ready pods than wanted'),
    isBack: z.boolean().describe('whether the workload recovered before the recording ended'),
    predicted: z
      .object({
        text: z.string().describe('the prediction in words'),
        withinMs: z
          .number()
          .optional()
          .describe(
            'what the design allows for downMs, or for belowMs if a pod was expected to stay ready; absent without a promise',
          ),
      })
      .readonly()
      .optional()
      .describe(
        'the predicted shortage if the node does not return; absent if no node was lost or drained, or the pods were not read',
      ),
  })
  .readonly();

export const checkOutputSchema = z
  .array(
    z
      .object({
        title: z.string().describe('what the text is, such as "Events of shop/db-0"'),
        text: z.string().describe('the last lines, with secrets masked'),
        passed: z.literal(true).optional().describe('set for the output of a command that succeeded'),
      })
      .readonly(),
  )
  .readonly()
  .optional()
  .describe('the output of your own checks, or the events and logs of pods that were not ready');

const applicationLogLineSchema = z
  .object({
    atMs: z.number().describe('when the line was logged'),
    host: z.string().describe('the node of the pod'),
    pod: z.string().describe('namespace and name, such as "shop/db-0"'),
    container: z.string().describe('name of the container'),
    text: z.string().describe('the line, with secrets masked'),
    times: z.int().optional().describe('how often the line was logged within 10 s; absent: once'),
  })
  .readonly();

export const workloadResultFields = {
  title: z.string().optional().describe('the title of the test that performed the scenario with startLab()'),
  aborted: z.string().optional().describe('why that test was aborted; absent if it was not'),
  about: z
    .literal('application')
    .optional()
    .describe("set if the scenario tests your application on a lab with holdfast's own design"),
  applicationLogs: z
    .array(applicationLogLineSchema)
    .readonly()
    .optional()
    .describe(
      'what the pods of your application logged around the fault and the outages; absent if nothing went wrong',
    ),
  applicationWorkloads: z
    .array(z.string())
    .readonly()
    .optional()
    .describe(
      'the workloads of your application in a lab, such as "StatefulSet shop/db"; absent without any',
    ),
  workloads: z
    .array(measuredLossSchema)
    .readonly()
    .optional()
    .describe(
      'the worst shortage of ready pods of each workload, including pods on hosts with a fault, worst first; absent if there was none',
    ),
  bystanders: z
    .array(bystanderSchema)
    .readonly()
    .optional()
    .describe(
      'workloads that were harmed as a side effect, worst first; absent if no workloads were monitored',
    ),
  applications: z
    .array(applicationResultSchema)
    .readonly()
    .optional()
    .describe('how long each of your own probes kept working during an API outage'),
};

export type Bystander = z.infer<typeof bystanderSchema>;
export type ApplicationResult = z.infer<typeof applicationResultSchema>;
export type MeasuredWorkloadLoss = z.infer<typeof measuredLossSchema>;
