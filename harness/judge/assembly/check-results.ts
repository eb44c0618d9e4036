// Runs the checks of a scenario, and collects their violations.
import { missingRequirement } from '../../domain/facts.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { asError } from '../../util/errors.ts';
import { pluralize } from '../../util/text.ts';
import { unlessTestAborted } from '../verdict/aborted-test.ts';
import { type RequirementVerdict, inconclusive, invalid, type CheckJudgement } from '../verdict/check.ts';
import { resolveCheckNames, CHECKS_BY_NAME, DATA_CHECK_NAMES } from '../verdict/checks/index.ts';
import { drillPlanOf } from '../timeline/drill-view.ts';
import { worstCaseOf } from '../timeline/measurement/missing-samples.ts';
import type { CheckResult } from '../result/result.ts';
import type { Verdict } from '../result/verdict.ts';
import type { Doubt } from '../verdict/violations/acceptance.ts';
import type { Violation } from '../result/violations.ts';
import { byViolationSeverity, toViolation } from '../verdict/violations/violations.ts';

export interface JudgedChecks {
  readonly checks: readonly CheckResult[];
  /** One sentence for each check that was skipped because the cluster does not support it. */
  readonly skipped: readonly string[];
  readonly violations: readonly Violation[];
  /** Limits that may have been broken, where the measurement is not precise enough to decide. */
  readonly undecided: readonly Violation[];
  /** The requirements whose verdict is inconclusive or invalid. */
  readonly doubts: readonly Doubt[];
}

interface JudgedCheck {
  readonly result: CheckResult;
  readonly breaches: readonly RequirementVerdict[];
}

export function judgeChecks(record: ScenarioRecord): JudgedChecks {
  const { started, run } = record;
  const judged: JudgedCheck[] = [];
  const skipped: string[] = [];
  const isDrill = drillPlanOf(record) !== undefined;
  for (const name of started.changedByOthers ? started.checks : resolveCheckNames(started.checks, isDrill)) {
    const missing = missingRequirement(run.topology, CHECKS_BY_NAME.get(name)?.needs);
    if (missing === undefined) judged.push(...judgeCheck(name, record));
    else skipped.push(`Not judged: ${name}, because ${missing}.`);
  }
  // `holdfast watch` without limits gives no verdict, but lost or wrong data always fails it.
  const unasked = started.changedByOthers
    ? DATA_CHECK_NAMES.filter((name) => !started.checks.includes(name))
    : [];
  judged.push(
    ...unasked.flatMap((name) => judgeCheck(name, record)).filter(({ result }) => result.verdict === 'fail'),
  );
  const all = judged
    .flatMap(({ result, breaches }) =>
      breaches.map((one) => ({ verdict: one.verdict, violation: toViolation(record, result.name, one) })),
    )
    .toSorted((one, other) => byViolationSeverity(one.violation, other.violation));
  const listed = (wanted: Verdict): Violation[] =>
    all.flatMap(({ verdict, violation }) => (verdict === wanted ? violation : []));
  return {
    checks: judged.map(({ result }) => result),
    skipped,
    violations: listed('fail'),
    undecided: listed('inconclusive').filter(({ measured }) => measured),
    doubts: all.flatMap(({ verdict, violation }) => (verdict === 'fail' ? [] : { ...violation, verdict })),
  };
}

/** Runs one check. Empty if the record cannot answer the check's question. */
export function judgeCheck(name: string, record: ScenarioRecord): readonly JudgedCheck[] {
  const judgement = unlessTestAborted(record, name, doubtingMissingSamples(name, record));
  if (!judgement) return [];
  const { subject = 'other', limit: usualLimit = 'unknown' } = CHECKS_BY_NAME.get(name) ?? {};
  const { verdict, measured, limit = usualLimit, explanation, summary, output } = judgement;
  const reason = verdict === 'pass' ? undefined : judgement.reason;
  const moment = verdict === 'pass' ? undefined : judgement.moment;
  const { breaches = [{ verdict, subject, summary, explanation, reason, moment }] } = judgement;
  const result = {
    name,
    verdict,
    measured,
    limit,
    explanation,
    reason,
    moment,
    ...(output?.length && { output }),
  };
  return [{ result, breaches: breaches.filter((one) => one.verdict !== 'pass') }];
}

function doubtingMissingSamples(name: string, record: ScenarioRecord): CheckJudgement | undefined {
  const judgement = runCheckSafely(name, record);
  const worst =
    judgement?.verdict === 'pass' && CHECKS_BY_NAME.get(name)?.judgesSamples && worstCaseOf(record);
  const other = worst && runCheckSafely(name, worst.record);
  if (!worst || !other || other.verdict === 'pass') return judgement;
  const named =
    other.breaches?.flatMap(({ verdict, probe }) => (verdict === 'pass' ? [] : (probe ?? []))) ?? [];
  const { probe = '' } = worst.missing.find((one) => named.includes(one.probe)) ?? worst.missing[0] ?? {};
  const count = pluralize(worst.missing.filter((one) => one.probe === probe).length, 'request');
  return {
    ...inconclusive(`${probe} lacks the outcome of ${count}, which could hide a broken limit.`),
    ...(judgement.limit !== undefined && { limit: judgement.limit }),
  };
}

/** A check that throws, or that this version of holdfast does not have, gets the verdict `invalid`. */
function runCheckSafely(name: string, record: ScenarioRecord): CheckJudgement | undefined {
  const check = CHECKS_BY_NAME.get(name);
  if (!check) return invalid('This version of holdfast does not have this check.');
  try {
    return check.judge(record);
  } catch (thrown) {
    return { ...invalid(`The check itself failed: ${asError(thrown).message}`), limit: 'unknown' };
  }
}
