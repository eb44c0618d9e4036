// The schema of the violations in result.json. A violation is one failed check or broken limit.
import { z } from 'zod';
import { atMs, durationMs } from '../../util/schema.ts';
import { termsSchema } from '../promises/schema.ts';

/** The kinds of harm that a violation can do, the most severe first. */
export const HARMS = ['data', 'recovery', 'outage', 'other'] as const;

/** Maps each subject that a violation can have to its kind of harm. */
export const SUBJECTS = {
  data: 'data',
  'steady state': 'recovery',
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
} as const satisfies Record<string, (typeof HARMS)[number]>;

export type ViolationSubject = keyof typeof SUBJECTS;

export const readingSchema = z
  .object({
    of: z
      .enum(['length', 'sum', 'fault', 'healing'])
      .describe(
        'length: how long it lasted; sum: failed requests × probe interval; fault, healing: the time from then until it ended',
      ),
    lowerMs: durationMs.describe('lower bound, in milliseconds'),
    upperMs: durationMs.optional().describe('upper bound; absent if the end is unknown'),
    limitMs: durationMs.describe('the limit that it was compared with'),
    terms: termsSchema.optional().describe('the parts of that limit; absent if it has only one'),
  })
  .readonly();

export const reasonSchema = z
  .string()
  .optional()
  .describe(
    'the main sentence of the explanation, for tables and notifications; absent: the whole explanation',
  );

const violation = z
  .object({
    check: z.string().describe('name of the check that found it'),
    harm: z
      .enum(HARMS)
      .describe(
        'data: lost or wrong data; recovery: something did not recover by itself; outage: clients waited too long',
      ),
    subject: z.enum(Object.keys(SUBJECTS) as ViolationSubject[]).describe('what it is about'),
    probe: z.string().optional().describe('the probe that measured it'),
    summary: z
      .string()
      .optional()
      .describe('a few words for a headline; set if data was harmed, or something did not recover'),
    explanation: z.string().describe('what happened, and what was required'),
    reason: reasonSchema,
    moment: z
      .object({ fromMs: atMs, toMs: atMs.optional() })
      .readonly()
      .optional()
      .describe('when it happened; absent if that is unknown'),
    measured: readingSchema.optional().describe('the time that was judged, with its limit'),
    disruption: z
      .object({
        startMs: atMs,
        lowerMs: durationMs.describe('lower bound of its length'),
        upperMs: durationMs.optional().describe('upper bound of its length; absent if it did not end'),
        failedShare: z
          .number()
          .optional()
          .describe('the share of requests that failed; absent if nearly all did'),
      })
      .readonly()
      .optional()
      .describe('what the clients of that probe lost'),
    causes: z
      .array(z.string())
      .readonly()
      .optional()
      .describe('ids of the causes that explain it; absent if it is unexplained'),
    acceptance: z
      .object({
        isAccepted: z.boolean().describe('false if it lasted longer than upToMs'),
        lengthMs: durationMs.describe('how long it lasted at most'),
        upToMs: durationMs.describe('the length that holdfast.yaml accepts'),
        reason: z.string().describe('the reason that holdfast.yaml gives'),
      })
      .readonly()
      .optional()
      .describe('set if holdfast.yaml accepts its causes in this scenario'),
  })
  .readonly();

export const violationKeys = {
  violations: z
    .array(violation)
    .readonly()
    .optional()
    .describe('each failed check and broken limit, the gravest first; absent without any'),
  undecided: z
    .array(violation)
    .readonly()
    .optional()
    .describe('limits that may have been broken, but the measurement cannot tell; absent without any'),
};

export type Violation = z.infer<typeof violation>;
export type Reading = z.infer<typeof readingSchema>;
