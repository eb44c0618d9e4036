// Predicts the outages that clients would see, by rehearsing the faults of a scenario on the model.
import { currentVipHolder, impact } from '../model/impact.ts';
import type { CapabilityPrediction } from '../model/prediction.ts';
import { allowedOutageMs } from '../model/worst-case.ts';
import type { SnapshotWithDesign } from '../domain/snapshot.ts';
import type { FaultEffect } from '../record/events.ts';
import { assumedRolesFromTopology } from '../scenario/assumed-roles.ts';
import { type OrderedFaults, faultOrderOf } from '../scenario/order.ts';
import {
  type SimulatedInjection,
  type SimulationResult,
  simulateFaultOrder,
} from '../scenario/rehearsal/rehearse.ts';

export interface RehearsedOutage {
  readonly capability: string;
  /** The longest possible outage, or Infinity if the design sets no limit. */
  readonly limitMs: number;
  /** Whether the outage is certain to last until the fault is healed. */
  readonly isLost: boolean;
  /** The model's reason for the outage. */
  readonly because: string;
}

/**
 * Rehearses the faults of a scenario on the model. If their order is unknown, each fault is rehearsed separately and the result is marked
 * incomplete.
 */
export async function rehearseOnDesign(
  definition: OrderedFaults,
  snapshot: SnapshotWithDesign,
): Promise<SimulationResult> {
  const planned = assumedRolesFromTopology(snapshot.design);
  const holder = currentVipHolder(snapshot);
  const vipHolders = holder === undefined ? planned.vipHolders : () => Promise.resolve([holder]);
  const start = { snapshot, who: { ...planned, vipHolders }, isLive: false, random: () => 0 };
  const order = faultOrderOf(definition, snapshot.design);
  if (order) return simulateFaultOrder(definition, order, start);
  const alone = Object.keys(definition.faults).map((inject) =>
    simulateFaultOrder(definition, [{ inject }], start),
  );
  return { moments: (await Promise.all(alone)).flatMap(({ moments }) => moments), isComplete: false };
}

/**
 * Returns a function that predicts the outages at one moment of a rehearsal. The function caches its results, because many scenarios have
 * the same effects.
 */
export function createOutagePredictor(
  snapshot: SnapshotWithDesign,
  capabilities: readonly string[],
): (moment: SimulatedInjection) => readonly RehearsedOutage[] {
  const known = new Map<string, readonly RehearsedOutage[]>();
  const outagesUnder = (
    effects: readonly FaultEffect[],
    holder: string | undefined,
  ): readonly RehearsedOutage[] => {
    const key = JSON.stringify([effects, holder]);
    const outages =
      known.get(key) ?? impact({ ...snapshot, holder }, effects, capabilities).map(toRehearsedOutage);
    known.set(key, outages);
    return outages;
  };
  return ({ located, standing, recovering, holders: [holder] = [] }) => {
    if ('unresolved' in located) return [];
    const before = standing.map(({ fault }) => fault.effect);
    return located.choices.flatMap(({ effect }) =>
      outagesUnder([...before, effect], holder).map((outage, index) => {
        const limitUnder = (effects: readonly FaultEffect[], on: string | undefined): number =>
          outagesUnder(effects, on)[index]?.limitMs ?? 0;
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

function toRehearsedOutage(prediction: CapabilityPrediction): RehearsedOutage {
  const { capability, works, atWorst, because } = prediction;
  const limitMs = atWorst?.kind === 'unknown' ? Infinity : (allowedOutageMs(prediction) ?? Infinity);
  return { capability, limitMs, isLost: works === false, because };
}
