// Compares the outages of a run with the outages of the run before a design change.
import type { DesignChange, OutageRange } from '../../record/design-change.ts';
import { API_CLIENTS } from '../../record/live-state.ts';
import { groupedBy } from '../../util/grouped.ts';
import type { ChangedOutage, DesignChangeResult } from '../design-change-schema.ts';
import { counts, type ScenarioResult } from '../result.ts';
import { disruptionsIn } from './outage-results.ts';

type Capability = ChangedOutage['capability'];

export const COMPARED = ['api', 'api-read', 'api-write', 'vip'] as const satisfies readonly Capability[];

/** Returns, for each scenario and capability, the range of the longest outage over all repetitions. */
export function outageRanges(
  scenarios: readonly ScenarioResult[],
): readonly (OutageRange & { readonly capability: Capability })[] {
  const measured = scenarios.filter((one) => counts(one) && one.verdict !== 'invalid');
  return [...groupedBy(measured, ({ name }) => name)].flatMap(([scenario, repetitions]) =>
    COMPARED.flatMap((capability) => {
      const longest = repetitions.flatMap((one) => longestOutage(one, capability) ?? []);
      if (longest.length === 0) return [];
      const lowerMs = Math.min(...longest.map((one) => one.lowerMs));
      const upperMs = Math.max(...longest.map((one) => one.upperMs ?? Infinity));
      return [{ scenario, capability, lowerMs, ...(upperMs < Infinity && { upperMs }) }];
    }),
  );
}

type Length = Pick<OutageRange, 'lowerMs' | 'upperMs'>;

/** Returns the longest outage of a capability since the first fault, or undefined if the capability was not measured. */
function longestOutage(result: ScenarioResult, capability: Capability): Length | undefined {
  const { vip, probes, faults } = result;
  // No probe measures the VIP, so its outage is the time without a holder.
  if (capability === 'vip') return { lowerMs: vip.noHolderMs, upperMs: vip.noHolderMs };
  const names = probes
    .filter((probe) => probe.samples > 0 && API_CLIENTS[capability](probe))
    .map(({ name }) => name);
  if (names.length === 0) return undefined;
  const faultMs = faults.find(({ injectedAtMs }) => injectedAtMs !== undefined)?.injectedAtMs ?? 0;
  const [longest] = disruptionsIn(result)
    .filter(({ probe, endMs = Infinity }) => names.includes(probe) && endMs > faultMs)
    .toSorted((one, other) => other.lowerMs - one.lowerMs);
  return longest ?? { lowerMs: 0, upperMs: 0 };
}

export function designChangeResult(
  { settings, before, outages, predicted }: DesignChange,
  scenarios: readonly ScenarioResult[],
): DesignChangeResult {
  const after = outageRanges(scenarios);
  const names = [...new Set([...outages, ...after].map(({ scenario }) => scenario))];
  const rangeIn = (
    ranges: readonly OutageRange[],
    scenario: string,
    capability: Capability,
  ): Length | undefined => {
    const range = ranges.find((one) => one.scenario === scenario && one.capability === capability);
    return range && { lowerMs: range.lowerMs, upperMs: range.upperMs };
  };
  return {
    settings,
    before,
    outages: names.flatMap((scenario) =>
      COMPARED.flatMap((capability) => {
        const [was, is] = [rangeIn(outages, scenario, capability), rangeIn(after, scenario, capability)];
        const promise = predicted.find((one) => one.scenario === scenario && one.capability === capability);
        if (!was && !is) return [];
        return [
          {
            ...{ scenario, capability, before: was, after: is },
            predicted: promise && { before: promise.before, after: promise.after },
          },
        ];
      }),
    ),
  };
}
