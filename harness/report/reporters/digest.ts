// Short texts about a run that several reports share.
import { costOf, worstImpact } from '../../judge/account/failures.ts';
import type { ClientImpact } from '../../judge/result/impact.ts';
import type { UnjudgedSubject } from '../../judge/result/promises.ts';
import {
  type OutageResult,
  type RunResultFile,
  scenarioDisplayName,
  type ScenarioResult,
  type VipMove,
  type WritesResult,
} from '../../judge/result/result.ts';
import { partialFailureShare } from '../../judge/timeline/outages.ts';
import { sumByKey } from '../../util/grouped.ts';
import { pluralize, formatRoundedTime } from '../../util/text.ts';
import { describeOutageWithLimit } from './outage-text.ts';

/** Returns the title of the user's test, or else the name of the scenario. */
export function scenarioTitle(scenario: ScenarioResult): string {
  return scenario.title ?? scenarioDisplayName(scenario);
}

/** Whether any promise or limit was checked. Otherwise, the only check is that the measurement completed. */
export function hasSubstantiveChecks({ checks }: ScenarioResult): boolean {
  return checks.some(({ name }) => name !== 'scenario-completed');
}

/** Returns the verdict for display, such as "pass", "accepted", "unavailable" or "inconclusive; retried". */
export function verdictText({ verdict, superseded, unavailable, violations }: ScenarioResult): string {
  if (verdict === 'pass' && violations) return 'accepted';
  if (unavailable !== undefined) return 'unavailable';
  return superseded ? `${verdict}; retried` : verdict;
}

/** Returns a text such as "power-off on 10-10-102-91.master, which held the VIP". */
export function faultSummary({ faults, budget, vip }: ScenarioResult): string {
  if (faults.length === 0) return 'none';
  // A failover limit does not prove that the target held the VIP: a slow standby has one too, because it may take the VIP.
  const holder = budget && vip.moves[0]?.from;
  return faults
    .map(({ kind, target, injectedAtMs }) => {
      const held = holder !== undefined && target.split(',').includes(holder) ? ', which held the VIP' : '';
      return `${kind} on ${target}${injectedAtMs === undefined ? ' (never injected)' : held}`;
    })
    .join('; ');
}

/** Describes the worst outage of each kind of client that had one, such as "API writes: 2.9–3.1 s, limit 4.1 s". */
export function clientLossLines({ impact = [] }: ScenarioResult): string[] {
  const isOwn = ({ capability }: ClientImpact): number => Number(capability === 'own');
  const all = impact.flatMap(({ clients }) => clients).toSorted((one, other) => isOwn(other) - isOwn(one));
  const lines = [...Map.groupBy(all, ({ client }) => client)].flatMap(([client, same]) => {
    const worst = worstImpact(same);
    return worst?.outage ? describeOutageWithLimit(client, costOf(worst)) : [];
  });
  return lines.length > 0 ? lines : [all.length > 0 ? 'no outage' : 'not measured'];
}

/** Returns a text such as "51 of 117 requests failed within 11.6 s (44 %)", or undefined if nearly all requests failed. */
export function describePartialOutage(outage: OutageResult): string | undefined {
  const { failures, samples, lowerMs } = outage;
  const share = partialFailureShare(outage);
  return share === undefined
    ? undefined
    : `${failures} of ${samples} requests failed within ${formatRoundedTime(lowerMs)} (${Math.round(100 * share)} %)`;
}

/** Explains why something was not judged, and suggests the --limit that would judge it. */
export function describeNotJudged({ what, why, limit }: UnjudgedSubject): string {
  return `${what}: ${why}${limit === undefined ? '' : `. --limit "${limit}" would judge it`}`;
}

function firstInjectionMs({ faults }: ScenarioResult): number | undefined {
  return faults.find(({ injectedAtMs }) => injectedAtMs !== undefined)?.injectedAtMs;
}

/** Reports count time from the first injection, or from the start of a scenario without one. */
function scenarioOriginMs(result: ScenarioResult): number {
  return firstInjectionMs(result) ?? result.startedAtMs;
}

/** Returns the column heading for times that count from the origin of the scenario. */
export function timeColumnHeading(result: ScenarioResult): string {
  return firstInjectionMs(result) === undefined ? 'since the start' : 'since the fault';
}

function firstVipTakeover(result: ScenarioResult): VipMove | undefined {
  return result.vip.moves.find(({ to, atMs }) => to !== undefined && atMs >= scenarioOriginMs(result));
}

/** Returns a text such as "10-10-102-92.master, 3.48 s after the fault (limit 3.88 s)". */
export function describeVipTakeover(result: ScenarioResult): string {
  const move = firstVipTakeover(result);
  if (move?.to === undefined) return 'none';
  const takeover = measureVipTakeover(result);
  if (!takeover) return move.to;
  const { ms, allowedMs } = takeover;
  const limit = allowedMs === undefined ? '' : ` (the design allows ${formatRoundedTime(allowedMs)})`;
  return `${move.to}, ${formatRoundedTime(ms)} after the fault${limit}`;
}

export interface VipTakeoverTime {
  readonly ms: number;
  /** The limit for the takeover, or undefined if the time was measured but not judged. */
  readonly allowedMs: number | undefined;
}

/** Measures the first VIP takeover after a fault, from the last injection before that takeover. */
export function measureVipTakeover(result: ScenarioResult): VipTakeoverTime | undefined {
  if (firstInjectionMs(result) === undefined) return undefined;
  const move = firstVipTakeover(result);
  if (!move) return undefined;
  const injections = result.faults.flatMap(({ injectedAtMs }) => injectedAtMs ?? []);
  const faultMs = Math.max(...injections.filter((atMs) => atMs <= move.atMs));
  const [ms, budgetMs] = [move.atMs - faultMs, result.budget?.totalMs];
  // The failover limit is for a sudden loss. It does not apply to a VIP holder that is merely slow, or that shuts down gradually.
  const isUnbound = result.verdict === 'pass' && ms > (budgetMs ?? Infinity);
  return { ms, allowedMs: isUnbound ? undefined : budgetMs };
}

/** Formats a time relative to the origin of the scenario, such as "+3.48 s". */
export function formatScenarioTime(atMs: number, scenario: ScenarioResult): string {
  const sinceMs = atMs - scenarioOriginMs(scenario);
  return `${sinceMs < 0 ? '−' : '+'}${(Math.abs(sinceMs) / 1000).toFixed(2)} s`;
}

/**
 * Describes each failed cleanup with the command that finishes it, for example "cleanup failed: removing the lab: … → holdfast down
 * --cluster …".
 */
export function cleanupFailureLines({ run, cleanupFailures = [] }: RunResultFile): string[] {
  return cleanupFailures.map(({ what, namespace = 'holdfast', reason, run: id = run.id }) => {
    const remedies = {
      faults: ['healing the faults', 'holdfast heal'],
      namespace: [`removing the namespace ${namespace}`, `kubectl delete namespace ${namespace}`],
      lab: ['removing the lab', `holdfast down --cluster ${id}`],
    } as const;
    const [task, next] = remedies[what];
    return `cleanup failed: ${task}: ${reason}\n→ ${next}`;
  });
}

/** Returns the command line of the run, including the seed that the run used. */
export function reproduceCommand({
  run,
}: {
  readonly run: Pick<RunResultFile['run'], 'command' | 'seed'>;
}): string {
  return / (--seed[ =]|seed: )/.test(run.command) ? run.command : `${run.command} --seed ${run.seed}`;
}

/** Returns the planned scenarios that never started. */
export function scenariosNotStarted(plan: readonly string[], scenarios: readonly ScenarioResult[]): string[] {
  const started = scenarios.flatMap(({ name, attempt = 1 }) => (attempt === 1 ? [name] : []));
  return plan.filter((name) => {
    const index = started.indexOf(name);
    if (index !== -1) started.splice(index, 1);
    return index === -1;
  });
}

/** Returns a text such as "412 writes of holdfast's own to the API acknowledged, all kept; 3 refused; 7 unanswered (2 of them stored)". */
export function writesSummary(writes: WritesResult): string {
  const { acknowledged, refused, indeterminate, indeterminateKept, lost, duplicated, reordered } = writes;
  const damage = [
    ...(lost.length > 0 ? [`${lost.length} LOST`] : []),
    ...(duplicated.length > 0 ? [`${duplicated.length} duplicated`] : []),
    ...(reordered.length > 0 ? [`${reordered.length} out of order`] : []),
  ];
  return [
    `${pluralize(acknowledged, 'write')} of holdfast's own to the API acknowledged, ${damage.length === 0 ? 'all kept' : damage.join(', ')}`,
    ...(refused === 0 ? [] : [`${refused} refused`]),
    ...(indeterminate === 0 ? [] : [`${indeterminate} unanswered (${indeterminateKept} of them stored)`]),
  ].join('; ');
}

/**
 * Lists how long recovery waited for each condition, summed over all scenarios and longest first. For example: "all nodes Ready: 12.4 s;
 * …".
 */
export function describeRecoveryWaits({ scenarios }: RunResultFile): string | undefined {
  const waits = sumByKey(scenarios.map(({ recoveryWaitsMs = {} }) => recoveryWaitsMs));
  const texts = Object.entries(waits)
    .toSorted(([, one], [, other]) => other - one)
    .map(([condition, waitedMs]) => `${condition}: ${formatRoundedTime(waitedMs)}`);
  return texts.length === 0 ? undefined : texts.join('; ');
}
