// The schema of `userFiles` in result.json: what a run on a lab with the user's files has found out about these files.
import { z } from 'zod';
import { durationMsSchema } from '../../util/schema.ts';

const textsSchema = z.array(z.string()).readonly();
const placesSchema = textsSchema.describe('your files, each as path or path:line, relative to the topology');

const findingSchema = z
  .object({
    id: z.string().describe('id of the rule'),
    severity: z.enum(['mistake', 'weakness', 'note']).describe('a note does not fail the run'),
    where: z.string().describe('the affected place in the cluster'),
    files: placesSchema.optional(),
    what: z.string().describe('what was found'),
    consequence: z.string().describe('what it leads to'),
    remedy: z.string().describe('what to change'),
    outageMs: durationMsSchema.optional().describe('how long a single failure can take the API away'),
    proof: z.string().optional().describe('what holdfast read or requested to confirm it'),
    refuted: z
      .string()
      .optional()
      .describe('the measurement that contradicts the finding, which is then only a note'),
    accepted: z
      .string()
      .optional()
      .describe('the reason that holdfast.yaml gives; absent if it is not accepted'),
  })
  .readonly();

export const refutationSchema = z
  .object({
    id: z.string().describe('id of the rule'),
    hosts: textsSchema.describe('the hosts that have the measured script'),
    script: z.string().describe('name of the vrrp_script'),
    proof: z.string().describe('what keepalived has logged'),
  })
  .readonly();

const slowSettingSchema = z
  .object({
    setting: z.string().describe('name of the setting'),
    values: textsSchema.describe('the setting as your files have it; empty if they leave it at its default'),
    files: placesSchema,
    scenario: z.string().describe('the failed scenario in which the setting accounts for the longest time'),
    ms: durationMsSchema.describe('the part of the promised time that depends on the setting'),
    promisedMs: durationMsSchema.describe('the outage that the design allows in that scenario'),
  })
  .readonly();

export const fileDigestsSchema = z.record(z.string(), z.string()).readonly();

export const userFilesResultSchema = z
  .object({
    digests: fileDigestsSchema.describe('a hash of each of your files, by its path'),
    findings: z
      .array(findingSchema)
      .readonly()
      .describe('what the rules of lint found in the lab, the most severe first'),
    notChecked: textsSchema.describe('what could not be read; any entry prevents a pass'),
    slowSettings: z
      .array(slowSettingSchema)
      .readonly()
      .describe('settings that make up most of a promised time that was too long'),
    causes: z
      .record(z.string(), placesSchema)
      .readonly()
      .describe('the files to change for each cause, by its id'),
    lines: z
      .record(z.string(), z.string())
      .readonly()
      .optional()
      .describe(
        'the text of lines that findings and settings name, by path:line; lines that may hold a secret are left out',
      ),
  })
  .readonly();

export type UserFilesResult = z.infer<typeof userFilesResultSchema>;
export type UserFinding = z.infer<typeof findingSchema>;
export type Refutation = z.infer<typeof refutationSchema>;
export type SlowSetting = z.infer<typeof slowSettingSchema>;
