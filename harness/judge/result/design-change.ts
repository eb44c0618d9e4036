// The part of result.json that compares the outages before and after a design change (--change).
import { z } from 'zod';

const outageRangeSchema = z
  .object({
    lowerMs: z.number().nonnegative().describe('lower end of the range over all repetitions'),
    upperMs: z
      .number()
      .nonnegative()
      .optional()
      .describe('upper end of the range over all repetitions; absent if an outage did not end'),
  })
  .readonly();

const outageComparisonSchema = z
  .object({
    scenario: z.string().describe('name of the scenario'),
    capability: z
      .enum(['api', 'api-read', 'api-write', 'vip'])
      .describe('what was unavailable; vip means that no host held the VIP'),
    before: outageRangeSchema
      .optional()
      .describe('the outage without the change; absent if it was not measured'),
    after: outageRangeSchema.optional().describe('the outage with the change; absent if it was not measured'),
    predicted: z
      .object({ before: z.string(), after: z.string() })
      .readonly()
      .optional()
      .describe('the longest outages that the design allows, as holdfast predict prints them'),
  })
  .readonly();

export const designChangeResultSchema = z
  .object({
    settings: z
      .array(z.string())
      .readonly()
      .describe('the changed settings, such as keepalived.advertInterval=500ms'),
    before: z.string().describe('ID of the run without the change'),
    outages: z
      .array(outageComparisonSchema)
      .readonly()
      .describe(
        'the longest outage of each scenario before and after the change, as a range over the repetitions',
      ),
  })
  .readonly()
  .optional()
  .describe('comparison of the outages with and without --change; absent without that flag');

export type DesignChangeResult = NonNullable<z.infer<typeof designChangeResultSchema>>;
export type OutageBeforeAndAfter = DesignChangeResult['outages'][number];
