// The schema of the promises in result.json.
import { z } from 'zod';
import { termSettingSchema } from '../../model/schema.ts';
import { CAPABILITIES } from '../../record/capabilities.ts';
import { runTimestampSchema, durationMsSchema } from '../../util/schema.ts';
import { VERDICTS } from './verdict.ts';

export const limitTermsSchema = z
  .array(
    z
      .object({
        name: z.string().describe('what takes this time'),
        ms: durationMsSchema,
        setting: termSettingSchema,
      })
      .readonly(),
  )
  .readonly();

const judgedOutageSchema = z
  .object({
    lowerMs: durationMsSchema.describe('lower bound of the outage'),
    upperMs: durationMsSchema
      .optional()
      .describe('upper bound of the outage; absent if it lasted beyond the phase'),
    limitMs: durationMsSchema.optional().describe('the promise that the outage was compared with'),
    isSum: z.literal(true).optional().describe('set for the sum of several outages'),
  })
  .readonly();

const promiseResultSchema = z
  .object({
    probe: z.string().describe('name of the probe'),
    phase: z
      .enum(['baseline', 'fault', 'return'])
      .describe(
        'baseline: before the first fault; fault: from an injection; return: from the start of a healing',
      ),
    fault: z.int().nonnegative().optional().describe('index of the fault that was injected or healed'),
    fromMs: runTimestampSchema,
    untilMs: runTimestampSchema,
    kind: z
      .enum(['limits', 'loss', 'not judged'])
      .describe(
        'limits: outages must stay within the promised times; loss: no request can succeed; not judged: no promise applies',
      ),
    withinMs: durationMsSchema.optional().describe('time allowed to recover after the fault or its healing'),
    longestMs: durationMsSchema.optional().describe('promise for each outage after the recovery'),
    totalMs: durationMsSchema
      .optional()
      .describe(
        'promise for the sum of the outages after the recovery; within a window, only failed requests count',
      ),
    terms: z
      .object({
        withinMs: limitTermsSchema.optional().describe('the parts of withinMs'),
        longestMs: limitTermsSchema.describe('the parts of longestMs'),
        totalMs: limitTermsSchema.describe('the parts of totalMs'),
      })
      .readonly()
      .optional()
      .describe(
        'the named parts of each promise, which add up to it; absent if clients lost nothing and needed no time to recover',
      ),
    mayBeLost: z
      .literal(true)
      .optional()
      .describe(
        'set if the design may not survive these faults, so that an outage can last until the healing',
      ),
    reason: z.string().describe('why the design makes this promise'),
    verdict: z
      .enum(VERDICTS)
      .optional()
      .describe('whether the promise was kept; absent if it was not tested'),
    outage: judgedOutageSchema
      .optional()
      .describe('the outage that decided the verdict, or else the longest outage; absent if there was none'),
  })
  .readonly();

const unjudgedSubjectSchema = z
  .object({
    what: z.string().describe('what was not judged'),
    capability: z
      .enum(CAPABILITIES)
      .optional()
      .describe('the capability that was not judged; absent for your own probes and for other subjects'),
    check: z.string().optional().describe('the check that would have judged it'),
    why: z.string().describe('why it was not judged'),
    limit: z.string().optional().describe('example of a value of --limit that would judge it'),
  })
  .readonly();

export const promiseResultFields = {
  promises: z
    .array(promiseResultSchema)
    .readonly()
    .optional()
    .describe(
      'what the design promises for each client probe in each phase of the scenario, and whether it was kept',
    ),
  notJudged: z
    .array(unjudgedSubjectSchema)
    .readonly()
    .optional()
    .describe('what the verdict does not cover; absent if nothing'),
  mispredicted: z
    .array(z.string())
    .readonly()
    .optional()
    .describe(
      'in a scenario that passed: single apiservers and etcd members that did not behave as predicted',
    ),
};

export type JudgedOutage = z.infer<typeof judgedOutageSchema>;
export type PromiseResult = z.infer<typeof promiseResultSchema>;
export type UnjudgedSubject = z.infer<typeof unjudgedSubjectSchema>;
