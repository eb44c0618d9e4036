// A check computes a verdict, with a measurement and an explanation, from the record of one scenario.
import type { ClusterRequirement } from '../../domain/facts.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { joinAsSentences, truncateMiddle, withoutFullStop } from '../../util/text.ts';
import type { CheckResult } from '../result/result.ts';
import { byWorstVerdict, type Verdict } from '../result/verdict.ts';
import type { Violation, ViolationSubject } from '../result/violations.ts';

export type Explanation = Pick<CheckResult, 'explanation' | 'reason'>;

export interface CheckJudgement
  extends Explanation, Pick<CheckResult, 'verdict' | 'measured' | 'moment' | 'output'> {
  /** The limit that was applied. Defaults to the `limit` of the check. */
  readonly limit?: string;
  /** The verdicts on single requirements. By default, the whole judgement counts as one requirement with the subject of the check. */
  readonly breaches?: readonly RequirementVerdict[];
  /** A few words for the report's headline, used if the check failed. */
  readonly summary?: string | undefined;
}

/** The verdict on one requirement of a check. A requirement with the verdict `fail` becomes a violation. */
export interface RequirementVerdict extends Pick<
  Violation,
  'subject' | 'probe' | 'summary' | 'explanation' | 'reason' | 'moment' | 'measured'
> {
  readonly verdict: Verdict;
}

export interface Check {
  readonly name: string;
  /** The question that the check answers, as one sentence. `holdfast list` prints it. */
  readonly question: string;
  readonly limit: string;
  /** The subject of the check's violations, unless the judgement lists them with their own subjects. Defaults to `other`. */
  readonly subject?: ViolationSubject;
  /** Set if failed samples can fail the check, so that missing ones leave it open. */
  readonly judgesSamples?: true;
  /** Features that the cluster must have, or else the check is skipped. */
  readonly needs?: readonly ClusterRequirement[];
  /** @returns undefined if the record cannot answer the question; the check is then left out */
  judge(record: ScenarioRecord): CheckJudgement | undefined;
}

type JudgementFactory = (
  explanation: string | Explanation,
  measured?: CheckResult['measured'],
) => CheckJudgement;

const judgementFactory =
  (verdict: Verdict): JudgementFactory =>
  (explanation, measured) => ({ verdict, measured, ...withDetails(explanation) });

export const pass = judgementFactory('pass');
export const fail = judgementFactory('fail');
export const inconclusive = judgementFactory('inconclusive');
export const invalid = judgementFactory('invalid');

/** Adds sentences that tables and notifications leave out. Empty ones are skipped. */
export function withDetails(main: string | Explanation, ...details: readonly string[]): Explanation {
  const { explanation, reason }: Explanation = typeof main === 'string' ? { explanation: main } : main;
  const all = [explanation, ...details.filter((detail) => detail !== '')];
  return { explanation: all.join(' '), reason: all.length > 1 ? (reason ?? explanation) : reason };
}

/** A sentence for each of the first few findings; the first is the reason. @param findings without full stops */
export function listing(findings: readonly string[]): Explanation {
  const reason = findings.length > 1 ? joinAsSentences(findings.slice(0, 1)) : undefined;
  return { explanation: joinAsSentences([...new Set(findings)]), reason };
}

/**
 * Combines the verdicts on several requirements into one judgement. The worst verdict decides, and among equal verdicts the longest
 * duration. Returns undefined for an empty list.
 */
export function judgementOfWorst(breaches: readonly RequirementVerdict[]): CheckJudgement | undefined {
  const lengthMs = ({ measured }: RequirementVerdict): number => measured?.lowerMs ?? -1;
  const [worst] = breaches.toSorted(
    (one, other) => byWorstVerdict(one, other) || lengthMs(other) - lengthMs(one),
  );
  if (!worst) return undefined;
  const { verdict, measured, explanation, reason, moment } = worst;
  const time = measured && { lowerMs: measured.lowerMs, upperMs: measured.upperMs, unit: 'ms' };
  return { verdict, measured: time, explanation, reason, moment, breaches };
}

/** The usual limit for a note in a table, in characters. */
export const NOTE_LENGTH = 240;

/** The main sentence of an explanation, as a note in a table. The table of checks has all of it. */
export function shortenExplanation({ explanation, reason = explanation }: Explanation): string {
  return truncateMiddle(withoutFullStop(reason), NOTE_LENGTH);
}
