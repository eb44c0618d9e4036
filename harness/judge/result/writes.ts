// The part of a scenario's result that compares the outcomes of writes with the stored records.
import { z } from 'zod';

const countSchema = z.int().nonnegative();
const recordListSchema = z.array(z.string()).readonly();

export const writesSchema = z
  .object({
    acknowledged: countSchema,
    refused: countSchema,
    indeterminate: countSchema,
    indeterminateKept: countSchema.describe('indeterminate writes that were found afterwards'),
    lost: recordListSchema.describe('acknowledged writes that were missing when they were read back'),
    duplicated: recordListSchema.describe('stored more than once'),
    reordered: recordListSchema.describe(
      'stored before an earlier acknowledged record, or at another revision than acknowledged',
    ),
  })
  .readonly();
