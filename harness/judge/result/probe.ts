// The schema of a probe's figures in result.json.
import { z } from 'zod';
import { CAPABILITIES } from '../../record/capabilities.ts';
import { durationMsSchema, readonlyArray, readonlyObject } from '../../util/schema.ts';
import { latencySummarySchema } from './load.ts';

const shareSchema = z.number().min(0).max(1);
const countSchema = z.int().nonnegative();

export const probeWindowSchema = readonlyObject({
  samples: countSchema,
  failures: countSchema,
  availability: shareSchema.optional(),
  latencyMs: latencySummarySchema.optional(),
});

/** Fields that are copied from the probe's definition. Older results lack them. */
const probeDefinitionFields = {
  capability: z.enum(CAPABILITIES).optional().describe('what the probe measures'),
  host: z
    .string()
    .optional()
    .describe('the host that the probe is about; absent when it is not a single one'),
  from: z
    .string()
    .optional()
    .describe('the node with the pod in which the probe ran; absent: on the observer'),
  connection: z
    .enum(['new', 'reused'])
    .optional()
    .describe('new: a connection for each request; reused: one connection for all'),
  httpVersion: z.literal('2').optional().describe('absent: HTTP/1.1'),
  authenticated: z.literal(true).optional().describe('set if requests carry credentials for the API'),
  partOf: z.string().optional().describe('your probe, if this is one of its series'),
  cached: z.literal(true).optional().describe("set for reads from the apiserver's cache"),
};

export const probeResultSchema = readonlyObject({
  name: z.string(),
  ...probeDefinitionFields,
  samples: countSchema,
  failures: countSchema,
  pendingMs: readonlyArray(durationMsSchema)
    .optional()
    .describe('age of each further sample that had no result when the scenario ended; absent without any'),
  availability: shareSchema.optional().describe('share of good samples; absent without samples'),
  latencyMs: latencySummarySchema.optional().describe('of good samples only'),
  available: readonlyObject({ lower: shareSchema, upper: shareSchema })
    .optional()
    .describe('share of the observed time in which the series was up, with the uncertainty of its outages'),
  windows: readonlyObject({
    before: probeWindowSchema.optional(),
    during: probeWindowSchema.optional(),
    after: probeWindowSchema.optional(),
  })
    .optional()
    .describe('before the first fault, during faults, and after the last one was healed'),
  answeredBy: z
    .record(z.string(), z.int().positive())
    .readonly()
    .optional()
    .describe('good samples per responding host'),
  perSecond: readonlyObject({ disruptions: countSchema, disruptedS: countSchema })
    .optional()
    .describe("as defined by OpenShift's disruption monitors: one sample per second, whole seconds"),
});
