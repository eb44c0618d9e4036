// Compares the outages of a run with the outages of the run before a design change.
import type { DesignChange, OutageRange } from '../../record/design-change.ts';
import { API_CLIENT_SERIES_FILTERS } from '../../record/live-state.ts';
import type { OutageBeforeAndAfter, DesignChangeResult } from '../result/design-change.ts';
import { countsTowardsVerdict, type ScenarioResult } from '../result/result.ts';
import { longestOutageOf } from '../timeline/streaks.ts';
import { outagesSinceFault } from './outage-results.ts';

type ComparedCapability = OutageBeforeAndAfter['capability'];

export const COMPARED_CAPABILITIES = [
  'api',
  'api-read',
  'api-write',
  'vip',
] as const satisfies readonly ComparedCapability[];

/** Returns, for each scenario and capability, the range of the longest outage over all repetitions. */
export function outageRanges(
  scenarios: readonly ScenarioResult[],
): readonly (OutageRange & { readonly capability: ComparedCapability })[] {
  const measured = scenarios.filter((one) => countsTowardsVerdict(one) && one.verdict !== 'invalid');
  return [...Map.groupBy(measured, ({ name }) => name)].flatMap(([scenario, repetitions]) =>
    COMPARED_CAPABILITIES.flatMap((capability) => {
      const longest = repetitions.flatMap((one) => longestOutage(one, capability) ?? []);
      if (longest.length === 0) return [];
      const lowerMs = Math.min(...longest.map((one) => one.lowerMs));
      const upperMs = Math.max(...longest.map((one) => one.upperMs ?? Infinity));
      return [{ scenario, capability, lowerMs, ...(upperMs < Infinity && { upperMs }) }];
    }),
  );
}

type OutageLengthBounds = Pick<OutageRange, 'lowerMs' | 'upperMs'>;

/** Returns the longest outage of a capability since the first fault, or undefined if the capability was not measured. */
function longestOutage(
  result: ScenarioResult,
  capability: ComparedCapability,
): OutageLengthBounds | undefined {
  const { vip, probes } = result;
  // No probe measures the VIP, so its outage is the time without a holder.
  if (capability === 'vip') return { lowerMs: vip.noHolderMs, upperMs: vip.noHolderMs };
  const names = probes
    .filter((probe) => probe.samples > 0 && API_CLIENT_SERIES_FILTERS[capability](probe))
    .map(({ name }) => name);
  if (names.length === 0) return undefined;
  const longest = longestOutageOf(outagesSinceFault(result).filter(({ probe }) => names.includes(probe)));
  return longest ?? { lowerMs: 0, upperMs: 0 };
}

export function compareDesignChange(
  { settings, before, outages, predicted }: DesignChange,
  scenarios: readonly ScenarioResult[],
): DesignChangeResult {
  const after = outageRanges(scenarios);
  const names = [...new Set([...outages, ...after].map(({ scenario }) => scenario))];
  const rangeIn = (
    ranges: readonly OutageRange[],
    scenario: string,
    capability: ComparedCapability,
  ): OutageLengthBounds | undefined => {
    const range = ranges.find((one) => one.scenario === scenario && one.capability === capability);
    return range && { lowerMs: range.lowerMs, upperMs: range.upperMs };
  };
  return {
    settings,
    before,
    outages: names.flatMap((scenario) =>
      COMPARED_CAPABILITIES.flatMap((capability) => {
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
