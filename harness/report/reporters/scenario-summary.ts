// Describes the result of one scenario in a few lines, for the message of a failed assertion.
import { shortenExplanation } from '../../judge/check.ts';
import type { ScenarioResult } from '../../judge/result.ts';
import { isUndecided } from '../../judge/verdict.ts';
import { violationLines, violationsBySeverity } from './worst-news.ts';

export function describeScenarioResult(result: ScenarioResult): string {
  const { name, verdict, cleanliness, unavailable, checks } = result;
  if (unavailable !== undefined) return `${name} is unavailable: ${unavailable}`;
  const reasons = [
    ...violationLines(violationsBySeverity([result])),
    ...checks.flatMap((check) =>
      isUndecided(check.verdict) ? `${check.name}: ${shortenExplanation(check)}` : [],
    ),
  ];
  return [`${name}: ${verdict}, ${cleanliness}`, ...reasons.map((line) => `  ${line}`)].join('\n');
}
