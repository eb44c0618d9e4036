// The list of all checks. To add a check, write its file and add it to one of the lists here.
import { unknownName } from '../../util/suggest.ts';
import type { Check } from '../check.ts';
import { acknowledgedWritesKept } from './acknowledged-writes-kept.ts';
import { answersRight } from './answers-right.ts';
import { baselineLoad } from './baseline-load.ts';
import { clockSteady } from './clock-steady.ts';
import { demandsKept } from './demands-kept.ts';
import { dnsAnswered } from './dns-answered.ts';
import { enoughSamples } from './enough-samples.ts';
import { faultTookEffect } from './fault-took-effect.ts';
import { limitsKept } from './limits-kept.ts';
import { nodesReadyAfterwards } from './nodes-ready-afterwards.ts';
import { oneHolderAfterwards } from './one-holder-afterwards.ts';
import { onlyDeclaredFaults } from './only-declared-faults.ts';
import { otherNodesReady } from './other-nodes-ready.ts';
import { outcomeAsExpected } from './outcome-as-expected.ts';
import { scenarioCompleted } from './scenario-completed.ts';
import { serviceUninterrupted } from './service-uninterrupted.ts';
import { steadyBefore } from './steady-before.ts';
import { survivorDidItsJob } from './survivor-did-its-job.ts';
import { vipHeldOnce } from './vip-held-once.ts';
import { vipMovedWithinBudget } from './vip-moved-within-budget.ts';

const always = [
  scenarioCompleted,
  faultTookEffect,
  steadyBefore,
  baselineLoad,
  enoughSamples,
  clockSteady,
  onlyDeclaredFaults,
  outcomeAsExpected,
  acknowledgedWritesKept,
  answersRight,
  vipHeldOnce,
  otherNodesReady,
  survivorDidItsJob,
];
const onRequest = [
  vipMovedWithinBudget,
  oneHolderAfterwards,
  nodesReadyAfterwards,
  demandsKept,
  serviceUninterrupted,
  dnsAnswered,
  limitsKept,
];

const checks = [...always, ...onRequest];

/** Names that checks had in earlier versions, and that scenario files and journals still use. */
const former = {
  'api-outage-within-budget': outcomeAsExpected,
  'every-failover-within-budget': vipMovedWithinBudget,
};

export type CheckName = (typeof checks)[number]['name'] | keyof typeof former;
/** All checks by their current names, followed by entries for their former names. */
export const CHECKS: ReadonlyMap<string, Check> = new Map([
  ...checks.map((check): [string, Check] => [check.name, check]),
  ...Object.entries<Check>(former),
]);

/** The names of the checks that detect lost or wrong data. */
export const DATA_CHECKS: readonly string[] = [...CHECKS.values()].flatMap(({ name, subject }) =>
  subject === 'data' ? name : [],
);

/** Returns the names of the checks that every scenario gets, followed by the requested checks under their current names. */
export function checkNames(named: readonly string[]): readonly string[] {
  const present = named.map((name) => CHECKS.get(name)?.name ?? name);
  return [...new Set([...always.map(({ name }) => name), ...present])];
}

/**
 * Returns the checks that every scenario gets, followed by the requested checks.
 * @throws UsageError for an unknown name
 */
export function checksOf(named: readonly string[]): readonly Check[] {
  return checkNames(named).map((name) => {
    const check = CHECKS.get(name);
    if (check) return check;
    throw unknownName('check', name, [...CHECKS.keys()]);
  });
}
