// What the trend keeps of the account: one outage for the API, one for the application, and the notable others.
import type { ScenarioResult } from '../result/result.ts';
import { MIN_NOTICEABLE_OUTAGE_MS } from '../timeline/outages.ts';
import { isUndecided } from '../result/verdict.ts';
import { SIGNIFICANT_OUTAGE_DIFF_MS } from '../verdict/violations/violations.ts';
import { OPEN_CONNECTIONS, type SummaryColumn, summaryColumnOf } from '../timeline/clients.ts';
import {
  CLIENT_OUTCOMES,
  type ClientImpact,
  type FailureCost,
  type FailureResult,
  type FaultSetImpact,
} from '../result/impact.ts';

/** An outage of at least this length is shown even if it is within its limit. */
const NOTABLE_OUTAGE_MS = 10_000;
/** Hosts overlap for less than this when the VIP returns to one of them. */
export const NOTABLE_OVERLAP_MS = 5_000;

/**
 * Returns the sets of faults that a summary shows. A scenario that is invalid or has too few samples has none, because its figures mean
 * nothing. If the scenario did not pass, only the faults that are the reason are listed.
 */
export function meaningfulImpact(result: ScenarioResult): FaultSetImpact[] {
  const { verdict, checks, impact = [] } = result;
  const samples = checks.find(({ name }) => name === 'enough-samples');
  const shown = impact.filter(
    ({ faults, clients, outcome, because, violations }) =>
      faults.length > 0 &&
      clients.length > 0 &&
      (verdict === 'pass' ||
        violations.length > 0 ||
        (verdict !== 'fail' && outcome === 'unclear' && because)),
  );
  return verdict === 'invalid' || isUndecided(samples?.verdict) ? [] : shown;
}

/** Returns one entry for each set of `meaningfulImpact`, or undefined if there is none. */
export function failuresOf(result: ScenarioResult): FailureResult[] | undefined {
  const shown = meaningfulImpact(result);
  if (shown.length === 0) return undefined;
  return shown.map((set) => {
    const { label, faults, failover, outcome, because, violations, twoHoldersMs = 0 } = set;
    const [api, application] = [costOfColumn('api', set, result), costOfColumn('application', set, result)];
    const others = notableOthers(set, api, result);
    return {
      label,
      ...(faults.length > 1 && { parts: faults.map((one) => one.label) }),
      failover,
      outcome,
      because,
      api,
      application,
      ...(twoHoldersMs >= NOTABLE_OVERLAP_MS && { twoHoldersMs }),
      ...(others.length > 0 && { others }),
      ...(violations.length > 0 && { violations }),
    };
  });
}

/** Among clients that lost about as much, the first stands for all. The first probe of the API opens new connections. */
export function worstImpact(impacts: readonly ClientImpact[]): ClientImpact | undefined {
  // Being repaired too early to tell says something only about a client that was still down.
  const rank = ({ outcome, outage }: ClientImpact): number =>
    CLIENT_OUTCOMES.indexOf(
      outcome === 'unclear' && (!outage || outage.end === 'by itself') ? 'survives' : outcome,
    );
  const alike = impacts.filter((one) => impacts.every((other) => rank(one) <= rank(other)));
  const [first] = alike;
  const [longest] = alike.toSorted((one, other) => (other.outage?.lowerMs ?? 0) - (one.outage?.lowerMs ?? 0));
  const longestMs = longest?.outage?.lowerMs ?? 0;
  if (first?.outcome === 'lost') return alike.find(({ outage }) => (outage?.lowerMs ?? 0) >= longestMs / 2);
  // At a slow pace, a single failed request can stand for seconds.
  if (longestMs === 0)
    return alike.find(({ outage }) => (outage?.upperMs ?? 0) >= MIN_NOTICEABLE_OUTAGE_MS) ?? first;
  const firstMs = first?.outage?.lowerMs ?? 0;
  return firstMs > 0 && firstMs + SIGNIFICANT_OUTAGE_DIFF_MS > longestMs ? first : longest;
}

/** An open connection always notices a failover late, so it stands for the API only if it broke a limit. */
export function clientsOfColumn(
  column: SummaryColumn,
  clients: readonly ClientImpact[],
  result: ScenarioResult,
): ClientImpact[] {
  const own = clients.filter(({ capability }) => summaryColumnOf(capability, result) === column);
  const open = own.filter(({ client }) => client === OPEN_CONNECTIONS);
  return [
    ...own.filter((one) => !open.includes(one)),
    ...open.filter(({ outcome }) => ['fails', 'accepted', 'undecided'].includes(outcome)),
  ];
}

function costOfColumn(
  column: SummaryColumn,
  { clients, repairMs }: FaultSetImpact,
  result: ScenarioResult,
): FailureCost | undefined {
  const own = clientsOfColumn(column, clients, result);
  const worst = worstImpact(own);
  if (!worst) return undefined;
  const lost = own.filter(({ outcome }) => outcome === 'lost').map(({ client }) => client);
  const isBoth = worst.client !== 'API' && lost.includes('API reads') && lost.includes('API writes');
  const part = isBoth ? 'reads and writes' : worst.client.replace(/^(API ?|service$)/, '');
  return { ...costOf(worst, repairMs), of: (worst.outage ?? !worst.probe) && part ? part : undefined };
}

/** Returns the long outages of other clients, except those that merely follow from the outage of the API. */
function notableOthers(
  { clients, repairMs }: FaultSetImpact,
  api: FailureCost | undefined,
  result: ScenarioResult,
): FailureCost[] {
  const beyondApi = api && { ...api, upperMs: (api.upperMs ?? api.lowerMs) + NOTABLE_OUTAGE_MS / 2 };
  return clients
    .flatMap((one) => {
      const { client, capability, probe, outage, outcome } = one;
      if (!outage || probe === undefined || summaryColumnOf(capability, result) === 'application') return [];
      const cost = { ...costOf(one, repairMs), of: client };
      const isLong =
        outage.lowerMs >= NOTABLE_OUTAGE_MS || (outcome === 'lost' && capability === 'scheduling');
      // DNS and Services work without the API.
      const isOwn = capability === 'dns' || capability === 'service';
      const isLonger = byOutageSeverity(cost, beyondApi) < 0;
      return isLong && (isOwn || isLonger) ? cost : [];
    })
    .toSorted(byOutageSeverity);
}

/** @param setRepairMs when the first repair began */
export function costOf(
  { outage, outcome, limitMs, judged }: Pick<ClientImpact, 'outage' | 'outcome' | 'limitMs' | 'judged'>,
  setRepairMs = Infinity,
): FailureCost {
  if (!outage) return { kind: 'outage', lowerMs: 0, upperMs: 0, limitMs };
  const { startMs, lowerMs, upperMs, failedShare, end, repairMs = Infinity } = outage;
  const figure = { lowerMs, upperMs, limitMs, judged, failedShare };
  if (end === 'not ended')
    return {
      kind: outcome === 'fails' && !outage.isCutOff ? 'no recovery' : 'outage',
      lowerMs,
      limitMs,
      failedShare,
    };
  if (end === 'by itself' || end === 'with the boot' || outcome === 'survives') {
    const kind = failedShare === undefined ? 'outage' : 'partial';
    return { ...figure, kind: startMs < setRepairMs ? kind : 'after repair' };
  }
  if (failedShare !== undefined && outcome !== 'lost')
    return { ...figure, kind: 'partial', lastsUntilRepair: true };
  if (outcome === 'unclear' || (outcome === 'undecided' && lowerMs <= (limitMs ?? Infinity)))
    return { kind: 'outage', lowerMs, upperMs: undefined, limitMs };
  const afterMs = startMs + lowerMs - repairMs;
  if (afterMs < MIN_NOTICEABLE_OUTAGE_MS)
    return { kind: 'until repair', lowerMs: 0, limitMs: outcome === 'lost' ? undefined : limitMs };
  return {
    kind: 'until repair',
    lowerMs: afterMs,
    upperMs: afterMs + (upperMs ?? lowerMs) - lowerMs,
    limitMs,
  };
}

/** Sorts outages from the worst to the mildest. */
export function byOutageSeverity(one: FailureCost | undefined, other: FailureCost | undefined): number {
  const rank = (cost: FailureCost | undefined): number =>
    ['until repair', 'no recovery'].indexOf(cost?.kind ?? '');
  const lengthMs = (cost: FailureCost | undefined): number => (cost ? (cost.upperMs ?? cost.lowerMs) : -1);
  return rank(other) - rank(one) || lengthMs(other) - lengthMs(one);
}

export function mostSevereOutage(costs: readonly (FailureCost | undefined)[]): FailureCost | undefined {
  return costs.toSorted(byOutageSeverity)[0];
}
