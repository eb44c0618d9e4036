// The schema of the violations in result.json. A violation is one failed check or broken limit.
import { z } from 'zod';
import { runTimestampSchema, durationMsSchema } from '../../util/schema.ts';
import { limitTermsSchema } from './promises.ts';

/** The kinds of harm that a violation can do, the most severe first. */
export const HARMS_BY_SEVERITY = ['data', 'recovery', 'outage', 'other'] as const;

/** Maps each subject that a violation can have to its kind of harm. */
export const HARM_BY_SUBJECT = {
  data: 'data',
  'steady state': 'recovery',
  /** The user's application in a lab. */
  application: 'recovery',
  /** One of the user's own commands. */
  'own check': 'recovery',
  /** holdfast had to repair the cluster. */
  repair: 'recovery',
  api: 'outage',
  /** The API as kubelets and pods reach it. */
  'node-api': 'outage',
  scheduling: 'outage',
  service: 'outage',
  dns: 'outage',
  /** One of the user's own probes. */
  own: 'outage',
  bystanders: 'outage',
  nodes: 'outage',
  /** No host held the VIP, or the right host took it too late. */
  takeover: 'other',
  'two holders': 'other',
  survivor: 'other',
  demand: 'other',
  /** Something worked although the design rules that out. */
  'unexpected success': 'other',
  other: 'other',
} as const satisfies Record<string, (typeof HARMS_BY_SEVERITY)[number]>;

export type ViolationSubject = keyof typeof HARM_BY_SUBJECT;

export const judgedDurationSchema = z
  .object({
    of: z
      .enum(['length', 'sum', 'fault', 'healing'])
      .describe(
        'length: how long it lasted; sum: several outages together, of which only the failed requests count within a window; fault, healing: the time from then until it ended',
      ),
    lowerMs: durationMsSchema.describe('lower bound, in milliseconds'),
    upperMs: durationMsSchema.optional().describe('upper bound; absent if the end is unknown'),
    limitMs: durationMsSchema.describe('the promise or limit that it was compared with'),
    terms: limitTermsSchema.optional().describe('the parts of that promise; absent if it has only one'),
  })
  .readonly();

export const reasonSchema = z
  .string()
  .optional()
  .describe(
    'the main sentence of the explanation, for tables and notifications; absent: the whole explanation',
  );

export const clientOutageSchema = z
  .object({
    startMs: runTimestampSchema,
    lowerMs: durationMsSchema.describe('lower bound of its length'),
    upperMs: durationMsSchema.optional().describe('upper bound of its length; absent if it did not end'),
    failedShare: z
      .number()
      .optional()
      .describe('the share of requests that failed; absent if nearly all did'),
    end: z
      .enum(['by itself', 'with the repair', 'with the boot', 'not ended'])
      .optional()
      .describe(
        'unless it ended by itself, its length only says how long holdfast waited, or how quickly the host of a lab boots; absent in older results',
      ),
    repairMs: runTimestampSchema.optional().describe('when the repair that ended it began'),
    isCutOff: z.literal(true).optional().describe('set if the scenario was interrupted during it'),
  })
  .readonly();

const violationSchema = z
  .object({
    check: z.string().describe('name of the check that found it'),
    harm: z
      .enum(HARMS_BY_SEVERITY)
      .describe(
        'data: lost or wrong data; recovery: something did not recover by itself; outage: clients waited too long',
      ),
    subject: z.enum(Object.keys(HARM_BY_SUBJECT) as ViolationSubject[]).describe('what it is about'),
    probe: z.string().optional().describe('the probe that measured it'),
    summary: z
      .string()
      .optional()
      .describe(
        'a few words for a headline; set if data was harmed, something did not recover, or a requirement that is not a time was broken',
      ),
    explanation: z.string().describe('what happened, and what was required'),
    reason: reasonSchema,
    moment: z
      .object({ fromMs: runTimestampSchema, toMs: runTimestampSchema.optional() })
      .readonly()
      .optional()
      .describe('when it happened; absent if that is unknown'),
    measured: judgedDurationSchema.optional().describe('the time that was judged, with its promise or limit'),
    disruption: clientOutageSchema.optional().describe('what the clients of that probe lost'),
    causes: z
      .array(z.string())
      .readonly()
      .optional()
      .describe('ids of the causes that explain it; absent if it is unexplained'),
    acceptance: z
      .object({
        isAccepted: z
          .boolean()
          .describe('false if it lasted longer than upToMs, or until the repair without untilRepair'),
        lengthMs: durationMsSchema.describe('how long it lasted at most'),
        upToMs: durationMsSchema.describe('the length that holdfast.yaml accepts'),
        untilRepair: z
          .boolean()
          .optional()
          .describe('set if holdfast.yaml accepts it until the repair; upToMs is then 0'),
        reason: z.string().describe('the reason that holdfast.yaml gives'),
      })
      .readonly()
      .optional()
      .describe('set if holdfast.yaml accepts its causes in this scenario'),
  })
  .readonly();

export const violationResultFields = {
  violations: z
    .array(violationSchema)
    .readonly()
    .optional()
    .describe('each failed check and broken promise or limit, the gravest first; absent without any'),
  undecided: z
    .array(violationSchema)
    .readonly()
    .optional()
    .describe(
      'promises and limits that may have been broken, but the measurement cannot tell; absent without any',
    ),
};

export type Violation = z.infer<typeof violationSchema>;
export type JudgedDuration = z.infer<typeof judgedDurationSchema>;
export type ClientOutage = z.infer<typeof clientOutageSchema>;
