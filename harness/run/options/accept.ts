// The schema of the key `accept` in holdfast.yaml, which lists accepted findings of lint and known weaknesses of scenarios.
import { z } from 'zod';
import { CAUSE_NAMES } from '../../judge/causes/index.ts';
import { DATA_CHECKS } from '../../judge/checks/index.ts';
import { RULES } from '../../lint/index.ts';
import type { AcceptedWeakness } from '../../domain/weakness.ts';
import { durationOf } from '../../util/duration.ts';
import { nearestName } from '../../util/suggest.ts';

const text = z.string({ error: 'a text' }).trim().min(1, { error: 'a text' });
const LENGTH = { error: 'a duration, such as 15s or 2m' };

const finding = z.strictObject({
  id: text.describe('for a finding: the id of a rule, from holdfast list rules'),
  where: text.describe(
    'for a finding: the affected place, which lint prints in brackets after the id; * stands for any text',
  ),
  reason: text.describe('why this is acceptable; lint and the reports print it'),
});

const weakness = z.strictObject({
  scenario: text.describe('for a weakness: the name of a scenario; * stands for any text'),
  // Rule ids are valid causes too, because a hidden defect is reported under the id of the rule that found it.
  cause: text
    .refine((name) => CAUSE_NAMES.includes(name) || RULES.has(name), {
      error: ({ input }) => expectedCause(String(input)),
    })
    .describe('for a weakness: the id of a cause, from the report'),
  upTo: z
    .string(LENGTH)
    .refine((value) => (durationOf(value) ?? 0) > 0, LENGTH)
    .describe('for a weakness: the accepted length, such as 15s; a longer violation still fails'),
  reason: finding.shape.reason,
});

function expectedCause(given: string): string {
  if (DATA_CHECKS.includes(given)) return 'the id of a cause; lost or wrong data cannot be accepted';
  const meant = nearestName(given, CAUSE_NAMES);
  return `the id of a cause${meant ? `; did you mean ${meant}?` : ', which the report shows under "To accept it"'}`;
}

export const acceptSchema = z.array(
  z.union([finding, weakness], {
    error: 'a mapping with id, where and reason, or with scenario, cause, upTo and reason',
  }),
  { error: 'a list' },
);

export type AcceptEntries = Readonly<z.infer<typeof acceptSchema>>;

export function weaknessesAmong(entries: AcceptEntries): readonly AcceptedWeakness[] {
  return entries
    .filter((entry) => 'cause' in entry)
    .map(({ upTo, ...entry }) => ({ ...entry, upToMs: durationOf(upTo) ?? 0 }));
}
