// Compares two results of the same run. Durations are compared to the millisecond.
import { CHECKS_BY_NAME } from '../../judge/verdict/checks/index.ts';
import type { RunResultFile, ScenarioResult } from '../../judge/result/result.ts';
import { numberedScenarioName } from '../../report/former-result.ts';
import { formatMsRange, formatMeasuredValue, formatMs, formatPercent } from '../../util/text.ts';

export interface JudgementDifference {
  /** The scenario with its number, such as "power-off-vip-holder #1". It is undefined if the difference concerns the whole run. */
  readonly scenario?: string;
  /** The name of the value that changed, such as "verdict", "check enough-samples" or "outages of api-vip-new". */
  readonly what: string;
  /** The value in the previous result, or undefined if the value is new. */
  readonly before?: string;
  /** The value in the new result, or undefined if the value was removed. */
  readonly after?: string;
}

interface ComparableValue {
  readonly what: string;
  readonly text: string;
  /** The key is compared instead of the text, so that a change of wording alone is not a difference. */
  readonly key: string;
}

function comparableValue(what: string, text: string, key = text): ComparableValue {
  return { what, text, key };
}

/** Lists the differences between two results, in the order of the new result. Removed values come last. */
export function differencesBetween(before: RunResultFile, after: RunResultFile): JudgementDifference[] {
  const byScenario = ({ scenarios }: RunResultFile): Map<string, ComparableValue[]> =>
    new Map(scenarios.map((one) => [numberedScenarioName(one), comparableScenarioValues(one)]));
  const [old, now] = [byScenario(before), byScenario(after)];
  return [
    ...diffValues(comparableRunValues(before), comparableRunValues(after)),
    ...[...new Set([...now.keys(), ...old.keys()])].flatMap((scenario) =>
      diffValues(old.get(scenario) ?? [], now.get(scenario) ?? []).map((difference) => ({
        scenario,
        ...difference,
      })),
    ),
  ];
}

function diffValues(
  before: readonly ComparableValue[],
  after: readonly ComparableValue[],
): JudgementDifference[] {
  return [...new Set([...after, ...before].map(({ what }) => what))].flatMap((what) => {
    const was = before.find((one) => one.what === what);
    const is = after.find((one) => one.what === what);
    if (was?.key === is?.key) return [];
    return [{ what, ...(was && { before: was.text }), ...(is && { after: is.text }) }];
  });
}

function comparableRunValues({
  verdict,
  cleanliness,
  run: { interrupted },
}: RunResultFile): ComparableValue[] {
  return [
    comparableValue('verdict', verdict),
    comparableValue('cleanliness', cleanliness),
    ...(interrupted === undefined ? [] : [comparableValue('interrupted', interrupted, 'yes')]),
  ];
}

function comparableScenarioValues(scenario: ScenarioResult): ComparableValue[] {
  const { verdict, cleanliness, checks, vip, outages, probes } = scenario;
  const moves = vip.moves.map(
    ({ from, to, atMs }) => `${from ?? 'none'} → ${to ?? 'none'} at ${formatMs(atMs)}`,
  );
  return [
    comparableValue('verdict', verdict),
    comparableValue('cleanliness', cleanliness),
    ...checks.map(comparableCheckValue),
    comparableValue('VIP moves', moves.join(', ') || 'none'),
    comparableValue('VIP without holder', formatMs(vip.noHolderMs)),
    comparableValue('VIP with two holders', formatMs(vip.dualHolderMs)),
    ...(vip.staleArpMs === undefined ? [] : [comparableValue('stale ARP entry', formatMs(vip.staleArpMs))]),
    ...[...Map.groupBy(outages, ({ probe }) => probe)].map(([probe, own]) => {
      const texts = own.map(
        (one) => `${formatMsRange(one.lowerMs, one.upperMs)} starting at ${formatMs(one.startMs)}`,
      );
      return comparableValue(`outages of ${probe}`, texts.join(', '));
    }),
    ...probes.flatMap(({ name, samples, failures, available }) => [
      comparableValue(`samples of ${name}`, `${failures} of ${samples} failed`),
      ...(available
        ? [
            comparableValue(
              `availability of ${name}`,
              `${formatPercent(available.lower)} to ${formatPercent(available.upper)}`,
            ),
          ]
        : []),
    ]),
    ...comparableDerivedValues(scenario),
  ];
}

/** Only the verdict and the measured value count as changes, not the wording or the limit. */
function comparableCheckValue({
  name,
  verdict,
  measured,
  limit,
}: ScenarioResult['checks'][number]): ComparableValue {
  const text = `${verdict}${measured ? `, ${formatMeasuredValue(measured)}` : ''} (required: ${limit})`;
  return comparableValue(
    `check ${CHECKS_BY_NAME.get(name)?.name ?? name}`,
    text,
    `${verdict}, ${formatMeasuredValue(measured && { ...measured, unit: '' })}`,
  );
}

/** Returns the values that the judge derives from the measurements: the failover limit, expectations, and the count of writes. */
function comparableDerivedValues({ budget, expectations = [], writes }: ScenarioResult): ComparableValue[] {
  const lost = writes ? [...writes.lost, ...writes.duplicated, ...writes.reordered].length : 0;
  return [
    ...(budget ? [comparableValue('failover promise', formatMs(budget.totalMs))] : []),
    ...expectations.map(({ capability, expected }) =>
      comparableValue(`expectation for ${capability}`, expected),
    ),
    ...(writes
      ? [
          comparableValue(
            'acknowledged writes',
            `${writes.acknowledged}, ${lost} lost, duplicated or reordered`,
          ),
        ]
      : []),
  ];
}
