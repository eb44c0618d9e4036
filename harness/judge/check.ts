// A check computes a verdict, with a measurement and an explanation, from the record of one scenario.
import type { Need } from '../model/facts.ts';
import type { ScenarioRecord } from '../record/events.ts';
import type { CheckResult } from './result.ts';
import type { Verdict } from './verdict.ts';

export interface Judgement extends Pick<CheckResult, 'verdict' | 'measured' | 'explanation' | 'moment'> {
  /** Default: that of the check. */
  readonly limit?: string;
}

export interface Check {
  readonly name: string;
  /** One sentence, printed by `holdfast list`. */
  readonly question: string;
  readonly limit: string;
  /** Features of the cluster that the check requires; without them it is skipped. Default: none. */
  readonly needs?: readonly Need[];
  /** @returns undefined if the record cannot answer the question; the check is then left out */
  judge(record: ScenarioRecord): Judgement | undefined;
}

type Judge = (explanation: string, measured?: CheckResult['measured']) => Judgement;

const judge =
  (verdict: Verdict): Judge =>
  (explanation, measured) => ({ verdict, measured, explanation });

export const pass = judge('pass');
export const fail = judge('fail');
export const inconclusive = judge('inconclusive');
export const invalid = judge('invalid');
