// The schema of the key `accept` in holdfast.yaml, which lists accepted findings of lint and known weaknesses of scenarios.
import { z } from 'zod';
import type { AcceptedWeakness } from '../../domain/weakness.ts';
import { CAUSE_NAMES } from '../../judge/causes/index.ts';
import { DATA_CHECK_NAMES } from '../../judge/checks/index.ts';
import { LINT_RULES } from '../../lint/index.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { nearestName } from '../../util/suggest.ts';

const nonEmptyText = z.string({ error: 'a text' }).trim().min(1, { error: 'a text' });
const DURATION_ERROR = { error: 'a duration, such as 15s or 2m, or the word repair' };

const acceptedFindingSchema = z.strictObject({
  id: nonEmptyText.describe('for a finding: the id of a rule, from holdfast list rules'),
  where: nonEmptyText.describe(
    'for a finding: the affected place, which lint prints in brackets after the id; * stands for any text',
  ),
  reason: nonEmptyText.describe('why this is acceptable; lint and the reports print it'),
});

const acceptedWeaknessSchema = z.strictObject({
  scenario: nonEmptyText.describe('for a weakness: the name of a scenario; * stands for any text'),
  // Rule ids are valid causes too, because a hidden defect is reported under the id of the rule that found it.
  cause: nonEmptyText
    .refine((name) => CAUSE_NAMES.includes(name) || LINT_RULES.has(name), {
      error: ({ input }) => unknownCauseMessage(String(input)),
    })
    .describe('for a weakness: the id of a cause, from the report'),
  upTo: z
    .string(DURATION_ERROR)
    .refine((value) => value === 'repair' || (parseDurationMs(value) ?? 0) > 0, DURATION_ERROR)
    .describe(
      'for a weakness: the accepted length, such as 15s, or repair for an outage that only the repair ends',
    ),
  overLimits: z
    .boolean({ error: 'true or false' })
    .exactOptional()
    .describe('for a weakness: whether it may also break your own limits; default: false'),
  reason: acceptedFindingSchema.shape.reason,
});

function unknownCauseMessage(given: string): string {
  if (DATA_CHECK_NAMES.includes(given)) return 'the id of a cause; lost or wrong data cannot be accepted';
  const meant = nearestName(given, CAUSE_NAMES);
  return `the id of a cause${meant ? `; did you mean ${meant}?` : ', which the report shows under "To accept it"'}`;
}

export const acceptSchema = z.array(
  z.union([acceptedFindingSchema, acceptedWeaknessSchema], {
    error: 'a mapping with id, where and reason, or with scenario, cause, upTo and reason',
  }),
  { error: 'a list' },
);

export type AcceptEntries = Readonly<z.infer<typeof acceptSchema>>;

export function acceptedWeaknessesIn(entries: AcceptEntries): readonly AcceptedWeakness[] {
  return entries
    .filter((entry) => 'cause' in entry)
    .map(({ upTo, ...entry }) => ({
      ...entry,
      upToMs: parseDurationMs(upTo) ?? 0,
      ...(upTo === 'repair' && { untilRepair: true }),
    }));
}
