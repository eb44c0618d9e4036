// Describes the runs of a reports folder: a short row for each, and the values of those that are compared.
import { z } from 'zod';
import { cleanlinessSchema, countsTowardsVerdict, type RunResultFile } from '../../judge/result/result.ts';
import { VERDICTS } from '../../judge/result/verdict.ts';
import { comparableRunKey, type TrendRun } from './measures.ts';

export const listedRunSchema = z.object({
  id: z.string(),
  startedAt: z.string(),
  kind: z.string(),
  topologyFile: z.string().optional(),
  verdict: z.enum(VERDICTS),
  cleanliness: cleanlinessSchema,
  scenarios: z.int(),
  notPassed: z.array(z.string()),
});

export type ListedRun = z.infer<typeof listedRunSchema>;

export interface RunHistory {
  /** Every run with a readable result, oldest first. */
  readonly listed: readonly ListedRun[];
  /** The runs to compare, oldest first. They include reference runs whose results have been deleted. */
  readonly runs: readonly TrendRun[];
  /** Run folders without a readable result, each with the reason. */
  readonly unreadable: readonly string[];
  /** Whether the newest result.json is unreadable. If so, the last element of `listed` is an older run. */
  readonly isNewestDamaged: boolean;
}

export function toListedRun({ run, verdict, cleanliness, scenarios }: RunResultFile): ListedRun {
  const counting = scenarios.filter(countsTowardsVerdict);
  return {
    id: run.id,
    startedAt: run.startedAt,
    kind: comparableRunKey(run),
    topologyFile: run.topologyFile,
    verdict,
    cleanliness,
    scenarios: counting.length,
    notPassed: counting.flatMap((one) => (one.verdict === 'pass' ? [] : `${one.name}: ${one.verdict}`)),
  };
}
