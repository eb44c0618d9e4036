// The part of a scenario's result that suggests moving the VIP off a host before its maintenance.
import { z } from 'zod';
import { durationMsSchema } from '../../util/schema.ts';

const maintenanceAdviceSchema = z
  .object({
    host: z.string().describe('name of the host'),
    failovers: z.int().positive().describe('number of maintenance steps on this host that moved the VIP'),
    nowMs: durationMsSchema.describe(
      'predicted total API outage of the maintenance steps that moved the VIP',
    ),
    movedMs: durationMsSchema.describe(
      'predicted total API outage if the VIP is moved off the host before its maintenance',
    ),
  })
  .readonly();

export const maintenanceAdviceListSchema = z
  .array(maintenanceAdviceSchema)
  .readonly()
  .optional()
  .describe('hosts that should not hold the VIP during their maintenance, with the predicted gain');

export type MaintenanceOrderAdvice = z.infer<typeof maintenanceAdviceSchema>;
