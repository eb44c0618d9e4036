// The schema of the causes in result.json.
import { z } from 'zod';

const proofStepSchema = z
  .object({
    atMs: z.number().describe('milliseconds since the start of the run'),
    text: z.string().describe('the event or log line'),
    log: z
      .object({ host: z.string(), program: z.string() })
      .readonly()
      .optional()
      .describe('the program that logged the text; absent if the text is not a log line'),
  })
  .readonly();

const causeFields = {
  name: z.string().describe('id of the cause; stable across versions'),
  title: z.string().describe('the cause in one line'),
  explanation: z.string().describe('how this cause leads to a failure'),
  steps: z
    .array(proofStepSchema)
    .readonly()
    .describe('what happened, from events and log lines in the journal'),
  remedy: z.string().describe('what to change, and what that improves'),
  effectMs: z.number().nonnegative().describe('how long this cause disturbed the cluster, in milliseconds'),
};

const scenarioCauseSchema = z.object(causeFields).readonly();

const runCauseSchema = z
  .object({
    ...causeFields,
    effectMs: causeFields.effectMs.describe(
      'how long this cause disturbed the cluster, summed over all scenarios that it explains',
    ),
    scenarios: z
      .array(z.string())
      .readonly()
      .describe(
        'names of the scenarios that this cause explains; steps and remedy come from the first, where its effect was largest',
      ),
  })
  .readonly();

const scenarioCausesSchema = z
  .array(scenarioCauseSchema)
  .readonly()
  .describe('causes that the journal proves, each for at least one violation; absent without any');

export const scenarioCauseFields = {
  causes: scenarioCausesSchema.optional(),
  causesWithinLimits: scenarioCausesSchema
    .optional()
    .describe('in a scenario that passed, the causes of failed requests that a setting would avoid'),
};

export const runCauseFields = {
  causes: z
    .array(runCauseSchema)
    .readonly()
    .optional()
    .describe('why scenarios failed, the cause with the largest effect first'),
  unexplained: z
    .array(z.string())
    .readonly()
    .optional()
    .describe('names of scenarios with a violation that no known cause explains'),
};

export type ScenarioCause = z.infer<typeof scenarioCauseSchema>;
export type RunCause = z.infer<typeof runCauseSchema>;
