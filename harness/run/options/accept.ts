// The schema of the key `accept` in holdfast.yaml, which lists accepted findings and violations.
import { z } from 'zod';
import type { AcceptedFinding } from '../../domain/finding.ts';
import type { AcceptedWeakness } from '../../domain/weakness.ts';
import { CAUSE_NAMES } from '../../judge/verdict/causes/index.ts';
import { DATA_CHECK_NAMES } from '../../judge/verdict/checks/index.ts';
import { LINT_RULES } from '../../lint/index.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { nearestName } from '../../util/suggest.ts';

const nonEmptyText = z.string({ error: 'a text' }).trim().min(1, { error: 'a text' });
const DURATION_ERROR = { error: 'a duration, such as 15s or 2m, or the word repair' };

const upToSchema = z
  .string(DURATION_ERROR)
  .refine((value) => value === 'repair' || (parseDurationMs(value) ?? 0) > 0, DURATION_ERROR);
const overLimitsSchema = z.boolean({ error: 'true or false' }).exactOptional();

const entrySchema = z
  .strictObject({
    id: nonEmptyText.describe(
      'the rule of a finding (holdfast list rules), or the cause of a violation (holdfast list causes)',
    ),
    where: nonEmptyText.describe(
      'the place of a finding, which lint prints in brackets after the id, or the scenario of a violation; * stands for any text',
    ),
    upTo: upToSchema
      .exactOptional()
      .describe(
        'required for a violation: the accepted length, such as 15s, or repair for an outage that only the repair ends',
      ),
    overLimits: overLimitsSchema.describe(
      'for a violation: whether it may also break your limits; default: false',
    ),
    reason: nonEmptyText.describe('why this is acceptable; lint and the reports print it'),
  })
  .superRefine(({ id, upTo, overLimits }, context) => {
    if (upTo !== undefined && !isCause(id))
      context.addIssue({ code: 'custom', path: ['id'], message: unknownCauseMessage(id) });
    if (upTo === undefined && (overLimits !== undefined || (isCause(id) && !LINT_RULES.has(id))))
      context.addIssue({ code: 'custom', path: ['upTo'], message: DURATION_ERROR.error });
  });

const formerEntrySchema = z
  .strictObject({
    scenario: nonEmptyText,
    cause: nonEmptyText.refine(isCause, { error: ({ input }) => unknownCauseMessage(String(input)) }),
    upTo: upToSchema,
    overLimits: overLimitsSchema,
    reason: nonEmptyText,
  })
  .meta({ deprecated: true, description: 'the former form; write id for cause, and where for scenario' });

/** Rule ids are valid causes too, because a hidden defect is reported under the id of the rule that found it. */
function isCause(id: string): boolean {
  return CAUSE_NAMES.includes(id) || LINT_RULES.has(id);
}

function unknownCauseMessage(given: string): string {
  if (DATA_CHECK_NAMES.includes(given)) return 'the id of a cause; lost or wrong data cannot be accepted';
  const meant = nearestName(given, CAUSE_NAMES);
  return `the id of a cause${meant ? `; did you mean ${meant}?` : ', from holdfast list causes'}`;
}

export const acceptSchema = z.array(
  z.union([entrySchema, formerEntrySchema], {
    error: 'a mapping with id, where and reason, and for a violation upTo',
  }),
  { error: 'a list' },
);

export type AcceptEntries = Readonly<z.infer<typeof acceptSchema>>;

export function acceptedFindingsIn(entries: AcceptEntries): readonly AcceptedFinding[] {
  return entries.filter((entry) => 'id' in entry).filter(({ upTo }) => upTo === undefined);
}

export function acceptedWeaknessesIn(entries: AcceptEntries): readonly AcceptedWeakness[] {
  return entries.flatMap((entry) => {
    const { upTo, overLimits, reason } = entry;
    if (upTo === undefined) return [];
    return {
      scenario: 'id' in entry ? entry.where : entry.scenario,
      cause: 'id' in entry ? entry.id : entry.cause,
      ...(overLimits !== undefined && { overLimits }),
      reason,
      upToMs: parseDurationMs(upTo) ?? 0,
      ...(upTo === 'repair' && { untilRepair: true }),
    };
  });
}
