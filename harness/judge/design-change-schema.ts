// What a change of the design gained, in result.json.
import { z } from 'zod';

const range = z
  .object({
    lowerMs: z.number().nonnegative(),
    upperMs: z.number().nonnegative().optional().describe('absent when one of them did not end'),
  })
  .readonly();

const outage = z
  .object({
    scenario: z.string(),
    capability: z.enum(['api', 'api-read', 'api-write', 'vip']).describe('vip: no host held it'),
    before: range.optional().describe('without the change; absent when it was not measured'),
    after: range.optional().describe('with the change; absent when it was not measured'),
    predicted: z
      .object({ before: z.string(), after: z.string() })
      .readonly()
      .optional()
      .describe('the longest outages that the design allows, as holdfast predict prints them'),
  })
  .readonly();

export const designChangeResult = z
  .object({
    settings: z.array(z.string()).readonly().describe('such as keepalived.advertInterval=500ms'),
    before: z.string().describe('ID of the run without the change'),
    outages: z
      .array(outage)
      .readonly()
      .describe('of each scenario: the range of the longest outage in each repetition, in milliseconds'),
  })
  .readonly()
  .optional()
  .describe('what a change of the design gained; absent unless the run tried one');

export type DesignChangeResult = NonNullable<z.infer<typeof designChangeResult>>;
export type ChangedOutage = DesignChangeResult['outages'][number];
