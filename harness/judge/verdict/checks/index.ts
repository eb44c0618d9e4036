// The list of all checks. To add a check, write its file and add it to one of the lists here.
import { unknownNameError } from '../../../util/suggest.ts';
import type { Check } from '../check.ts';
import { acknowledgedWritesKept } from './acknowledged-writes-kept.ts';
import { answersRight } from './answers-right.ts';
import { applicationRecovered } from './application-recovered.ts';
import { baselineLoad } from './baseline-load.ts';
import { clockSteady } from './clock-steady.ts';
import { clusterWhole } from './cluster-whole.ts';
import { demandsKept } from './demands-kept.ts';
import { dnsAnswered } from './dns-answered.ts';
import { enoughSamples } from './enough-samples.ts';
import { faultTookEffect } from './fault-took-effect.ts';
import { limitsKept } from './limits-kept.ts';
import { nodesReadyAfterwards } from './nodes-ready-afterwards.ts';
import { oneHolderAfterwards } from './one-holder-afterwards.ts';
import { onlyDeclaredFaults } from './only-declared-faults.ts';
import { otherNodesReady } from './other-nodes-ready.ts';
import { outagesEnded } from './outages-ended.ts';
import { outcomeAsExpected } from './outcome-as-expected.ts';
import { runbookCompleted } from './runbook-completed.ts';
import { scenarioCompleted } from './scenario-completed.ts';
import { serviceUninterrupted } from './service-uninterrupted.ts';
import { steadyBefore } from './steady-before.ts';
import { survivorDidItsJob } from './survivor-did-its-job.ts';
import { vipHeldOnce } from './vip-held-once.ts';
import { vipMovedWithinBudget } from './vip-moved-within-budget.ts';
import { yourChecks } from './your-checks.ts';

const MANDATORY_CHECKS = [
  scenarioCompleted,
  faultTookEffect,
  steadyBefore,
  baselineLoad,
  enoughSamples,
  clockSteady,
  onlyDeclaredFaults,
  outcomeAsExpected,
  outagesEnded,
  acknowledgedWritesKept,
  answersRight,
  vipHeldOnce,
  otherNodesReady,
  survivorDidItsJob,
  applicationRecovered,
  yourChecks,
];
const OPTIONAL_CHECKS = [
  vipMovedWithinBudget,
  oneHolderAfterwards,
  nodesReadyAfterwards,
  demandsKept,
  serviceUninterrupted,
  dnsAnswered,
  limitsKept,
];

/** The design promises nothing in a disaster, so a drill has these checks in place of the mandatory ones. */
const DRILL_CHECKS = [
  scenarioCompleted,
  faultTookEffect,
  steadyBefore,
  baselineLoad,
  enoughSamples,
  clockSteady,
  runbookCompleted,
  clusterWhole,
  outagesEnded,
  acknowledgedWritesKept,
  yourChecks,
];

/** A change to a running cluster gets these checks too. */
export const APPLY_CHECKS: readonly string[] = [vipHeldOnce.name, otherNodesReady.name];

const ALL_CHECKS = [...MANDATORY_CHECKS, ...OPTIONAL_CHECKS, runbookCompleted, clusterWhole];

/** Names that checks have in stored journals and baselines. */
const CHECKS_BY_FORMER_NAME = {
  'api-outage-within-budget': outcomeAsExpected,
  'every-failover-within-budget': vipMovedWithinBudget,
};

export type CheckName = (typeof ALL_CHECKS)[number]['name'] | keyof typeof CHECKS_BY_FORMER_NAME;
/** All checks by their current names, followed by entries for their former names. */
export const CHECKS_BY_NAME: ReadonlyMap<string, Check> = new Map([
  ...ALL_CHECKS.map((check): [string, Check] => [check.name, check]),
  ...Object.entries<Check>(CHECKS_BY_FORMER_NAME),
]);

/** The names of the checks that detect lost or wrong data. */
export const DATA_CHECK_NAMES: readonly string[] = [...CHECKS_BY_NAME.values()].flatMap(
  ({ name, subject }) => (subject === 'data' ? name : []),
);

/** Returns the names of the checks that every scenario gets, followed by the requested checks under their current names. */
export function resolveCheckNames(requested: readonly string[], isDrill = false): readonly string[] {
  const present = requested.map((name) => CHECKS_BY_NAME.get(name)?.name ?? name);
  return [...new Set([...(isDrill ? DRILL_CHECKS : MANDATORY_CHECKS).map(({ name }) => name), ...present])];
}

/**
 * Returns the checks that every scenario gets, followed by the requested checks.
 * @throws UsageError for an unknown name
 */
export function resolveChecks(requested: readonly string[], isDrill = false): readonly Check[] {
  return resolveCheckNames(requested, isDrill).map((name) => {
    const check = CHECKS_BY_NAME.get(name);
    if (check) return check;
    throw unknownNameError('check', name, [...CHECKS_BY_NAME.keys()]);
  });
}
