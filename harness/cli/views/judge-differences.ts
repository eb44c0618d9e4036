// Compares two results of the same run. Durations are compared to the millisecond.
import { CHECKS } from '../../judge/checks/index.ts';
import type { RunResultFile, ScenarioResult } from '../../judge/result.ts';
import { numbered } from '../../report/former-result.ts';
import { groupedBy } from '../../util/grouped.ts';
import { bounds, measure, ms, percent } from '../../util/text.ts';

export interface Difference {
  /** The scenario with its number, such as "power-off-vip-holder #1". It is undefined if the difference concerns the whole run. */
  readonly scenario?: string;
  /** The name of the value that changed, such as "verdict", "check enough-samples" or "outages of api-vip-new". */
  readonly what: string;
  /** The value in the previous result, or undefined if the value is new. */
  readonly before?: string;
  /** The value in the new result, or undefined if the value was removed. */
  readonly after?: string;
}

interface Value {
  readonly what: string;
  readonly text: string;
  /** The key is compared instead of the text, so that a change of wording alone is not a difference. */
  readonly key: string;
}

function value(what: string, text: string, key = text): Value {
  return { what, text, key };
}

/** Lists the differences between two results, in the order of the new result. Removed values come last. */
export function differencesBetween(before: RunResultFile, after: RunResultFile): Difference[] {
  const byScenario = ({ scenarios }: RunResultFile): Map<string, Value[]> =>
    new Map(scenarios.map((one) => [numbered(one), scenarioValues(one)]));
  const [old, now] = [byScenario(before), byScenario(after)];
  return [
    ...differences(runValues(before), runValues(after)),
    ...[...new Set([...now.keys(), ...old.keys()])].flatMap((scenario) =>
      differences(old.get(scenario) ?? [], now.get(scenario) ?? []).map((difference) => ({
        scenario,
        ...difference,
      })),
    ),
  ];
}

function differences(before: readonly Value[], after: readonly Value[]): Difference[] {
  return [...new Set([...after, ...before].map(({ what }) => what))].flatMap((what) => {
    const was = before.find((one) => one.what === what);
    const is = after.find((one) => one.what === what);
    if (was?.key === is?.key) return [];
    return [{ what, ...(was && { before: was.text }), ...(is && { after: is.text }) }];
  });
}

function runValues({ verdict, cleanliness, run: { interrupted } }: RunResultFile): Value[] {
  return [
    value('verdict', verdict),
    value('cleanliness', cleanliness),
    ...(interrupted === undefined ? [] : [value('interrupted', interrupted, 'yes')]),
  ];
}

function scenarioValues(scenario: ScenarioResult): Value[] {
  const { verdict, cleanliness, checks, vip, outages, probes } = scenario;
  const moves = vip.moves.map(({ from, to, atMs }) => `${from ?? 'none'} → ${to ?? 'none'} at ${ms(atMs)}`);
  return [
    value('verdict', verdict),
    value('cleanliness', cleanliness),
    ...checks.map(checkValue),
    value('VIP moves', moves.join(', ') || 'none'),
    value('VIP without holder', ms(vip.noHolderMs)),
    value('VIP with two holders', ms(vip.dualHolderMs)),
    ...(vip.staleArpMs === undefined ? [] : [value('stale ARP entry', ms(vip.staleArpMs))]),
    ...[...groupedBy(outages, ({ probe }) => probe)].map(([probe, own]) => {
      const texts = own.map((one) => `${bounds(one.lowerMs, one.upperMs)} starting at ${ms(one.startMs)}`);
      return value(`outages of ${probe}`, texts.join(', '));
    }),
    ...probes.flatMap(({ name, samples, failures, available }) => [
      value(`samples of ${name}`, `${failures} of ${samples} failed`),
      ...(available
        ? [value(`availability of ${name}`, `${percent(available.lower)} to ${percent(available.upper)}`)]
        : []),
    ]),
    ...derivedValues(scenario),
  ];
}

/** Only the verdict and the measured value count as changes, not the wording or the limit. */
function checkValue({ name, verdict, measured, limit }: ScenarioResult['checks'][number]): Value {
  const text = `${verdict}${measured ? `, ${measure(measured)}` : ''} (limit: ${limit})`;
  return value(
    `check ${CHECKS.get(name)?.name ?? name}`,
    text,
    `${verdict}, ${measure(measured && { ...measured, unit: '' })}`,
  );
}

/** Returns the values that the judge derives from the measurements: the failover limit, expectations, and the count of writes. */
function derivedValues({ budget, decomposition, expectations = [], writes }: ScenarioResult): Value[] {
  const overrun = decomposition?.overrun;
  const term = decomposition?.terms.findIndex(({ name }) => name === overrun);
  const lost = writes ? [...writes.lost, ...writes.duplicated, ...writes.reordered].length : 0;
  return [
    ...(budget ? [value('failover limit', ms(budget.totalMs))] : []),
    ...(decomposition
      ? [value('term over its limit', overrun ?? 'none', overrun && `term ${String(term)}`)]
      : []),
    ...expectations.map(({ capability, expected }) => value(`expectation for ${capability}`, expected)),
    ...(writes
      ? [value('acknowledged writes', `${writes.acknowledged}, ${lost} lost, duplicated or reordered`)]
      : []),
  ];
}
