// Predicts the outages that clients would see, by rehearsing the faults of a scenario on the model.
import { holderOf, impact } from '../model/impact.ts';
import type { Prediction } from '../model/prediction.ts';
import { limitOf } from '../model/worst-case.ts';
import type { DescribedSnapshot } from '../domain/snapshot.ts';
import type { FaultEffect } from '../record/events.ts';
import { rolesByDesign } from '../scenario/by-design.ts';
import { type OrderedFaults, orderOf } from '../scenario/order.ts';
import { type Moment, type Rehearsal, rehearse } from '../scenario/rehearsal/rehearse.ts';

export interface PlayedOutage {
  readonly capability: string;
  /** The longest possible outage, or Infinity if the design sets no limit. */
  readonly limitMs: number;
  /** Whether the outage is certain to last until the fault is healed. */
  readonly isLost: boolean;
}

/**
 * Rehearses the faults of a scenario on the model. If their order is unknown, each fault is rehearsed separately and the result is marked
 * incomplete.
 */
export async function rehearseOnDesign(
  definition: OrderedFaults,
  snapshot: DescribedSnapshot,
): Promise<Rehearsal> {
  const planned = rolesByDesign(snapshot.design);
  const holder = holderOf(snapshot);
  const vipHolders = holder === undefined ? planned.vipHolders : () => Promise.resolve([holder]);
  const start = { snapshot, who: { ...planned, vipHolders }, isLive: false, random: () => 0 };
  const order = orderOf(definition, snapshot.design);
  if (order) return rehearse(definition, order, start);
  const alone = Object.keys(definition.faults).map((inject) => rehearse(definition, [{ inject }], start));
  return { moments: (await Promise.all(alone)).flatMap(({ moments }) => moments), isComplete: false };
}

/**
 * Returns a function that predicts the outages at one moment of a rehearsal. The function caches its results, because many scenarios have
 * the same effects.
 */
export function outagePredictor(
  snapshot: DescribedSnapshot,
  capabilities: readonly string[],
): (moment: Moment) => readonly PlayedOutage[] {
  const known = new Map<string, readonly PlayedOutage[]>();
  const under = (effects: readonly FaultEffect[], holder: string | undefined): readonly PlayedOutage[] => {
    const key = JSON.stringify([effects, holder]);
    const outages = known.get(key) ?? impact({ ...snapshot, holder }, effects, capabilities).map(outageOf);
    known.set(key, outages);
    return outages;
  };
  return ({ located, standing, recovering, holders: [holder] = [] }) => {
    if ('unresolved' in located) return [];
    const before = standing.map(({ fault }) => fault.effect);
    return located.choices.flatMap(({ effect }) =>
      under([...before, effect], holder).map((outage, index) => {
        const limitUnder = (effects: readonly FaultEffect[], on: string | undefined): number =>
          under(effects, on)[index]?.limitMs ?? 0;
        const limitMs = Math.max(
          outage.limitMs,
          limitUnder([...before, effect, ...recovering.map((one) => one.effect)], holder),
        );
        if (limitUnder([effect], holder) === 0) return { ...outage, limitMs };
        // If this outage begins before the previous outage has ended, clients see one longer outage.
        const earlierMs = standing.reduceRight(
          (sinceMs, one, place) =>
            one.ageMs - sinceMs < limitUnder(before.slice(0, place + 1), one.holder) ? one.ageMs : sinceMs,
          0,
        );
        return { ...outage, limitMs: earlierMs + limitMs };
      }),
    );
  };
}

function outageOf(prediction: Prediction): PlayedOutage {
  const { capability, works, atWorst } = prediction;
  const limitMs = atWorst?.kind === 'unknown' ? Infinity : (limitOf(prediction) ?? Infinity);
  return { capability, limitMs, isLost: works === false };
}
