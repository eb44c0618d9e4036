// Two keys that the library offers on the report of a scenario, as views of `impact`. No report of holdfast reads them.
import { MIN_NOTICEABLE_OUTAGE_MS } from '../judge/impact/client-impact.ts';
import { clientsOfColumn, worstImpact } from '../judge/impact/failures.ts';
import { faultSetsOf } from '../judge/impact/fault-sets.ts';
import type { FaultOnHosts } from '../judge/impact/labels.ts';
import type { ClientImpact, FaultSetImpact } from '../judge/impact/schema.ts';
import type { ScenarioResult } from '../judge/result.ts';
import type { ScenarioRecord } from '../record/events.ts';
import type { StyledText } from './reporters/sections/blocks.ts';
import { TOLERANCE_COLUMNS, toleranceCells } from './reporters/tolerance.ts';

const OUTCOMES = {
  fails: 'failed',
  accepted: 'failed',
  undecided: 'unclear',
  unclear: 'unclear',
  lost: 'lost',
  impaired: 'impaired',
  survives: 'survived',
} as const;

interface Outage {
  readonly client: string;
  readonly lowerMs: number;
  readonly upperMs: number | undefined;
  readonly allowed?: { readonly ms: number; readonly by: 'user' | 'design' } | undefined;
}

interface Wait extends Outage {
  readonly outcome: (typeof OUTCOMES)[ClientImpact['outcome']];
  readonly because?: string | undefined;
  /** The other clients that recovered only with the repair. */
  readonly also?: readonly string[];
  /** Set if only some requests failed. */
  readonly stretch?: NonNullable<ScenarioResult['stretches']>[number] | undefined;
  /** Set if the outage began after the repair. */
  readonly repair?: Outage | undefined;
  readonly isEndless?: true;
  readonly isExpected?: boolean;
}

interface Trial extends Wait {
  readonly losses: readonly FaultOnHosts[];
  readonly api?: Wait | undefined;
  readonly applications?: readonly Wait[];
}

/** New code should read `result.impact`. */
export interface FormerViews {
  readonly tolerance: Readonly<
    Record<keyof typeof TOLERANCE_COLUMNS, StyledText & { readonly tooltip?: string }>
  >;
  readonly trials: readonly Trial[];
}

export function formerViewsOf(
  record: ScenarioRecord,
  result: ScenarioResult,
  isVipMonitored: boolean,
): FormerViews {
  const cells = toleranceCells(result, isVipMonitored);
  const tolerance = Object.fromEntries(
    Object.keys(TOLERANCE_COLUMNS).map((name, index) => [name, cells[index]]),
  );
  const trials = faultSetsOf(record).flatMap(({ losses }, index): Trial[] => {
    const set = result.impact?.[index];
    const worst = set && worstImpact(set.clients);
    if (!worst || losses.length === 0) return [];
    const api = worstImpact(clientsOfColumn('api', set.clients, result));
    const applications = clientsOfColumn('application', set.clients, result).map((one) =>
      waitOf(one, set, result),
    );
    return [{ ...waitOf(worst, set, result), losses, api: api && waitOf(api, set, result), applications }];
  });
  return { tolerance: tolerance as FormerViews['tolerance'], trials };
}

function waitOf(impact: ClientImpact, set: FaultSetImpact, { stretches = [] }: ScenarioResult): Wait {
  const { client, probe, outage, outcome, limitMs, userLimitMs, reason } = impact;
  const { startMs = 0, lowerMs, upperMs } = outage ?? { lowerMs: 0, upperMs: 0 };
  const by = limitMs === userLimitMs ? 'user' : 'design';
  const figures: Outage = {
    client,
    lowerMs,
    upperMs,
    allowed: limitMs === undefined ? undefined : { ms: limitMs, by },
  };
  const isAfterRepair = startMs >= (set.repairMs ?? Infinity) && lowerMs >= MIN_NOTICEABLE_OUTAGE_MS;
  const isPartial = outage?.failedShare !== undefined;
  return {
    ...figures,
    outcome: OUTCOMES[outcome],
    because: reason,
    also: set.clients.flatMap((one) => (one !== impact && one.outcome === 'lost' ? one.client : [])),
    stretch: stretches.findLast((one) => isPartial && one.probe === probe && one.startMs <= startMs),
    repair: isAfterRepair ? figures : undefined,
    ...(outage?.end === 'not ended' && { isEndless: true }),
    isExpected: set.outcome === 'expected' || set.outcome === 'weakness',
  };
}
