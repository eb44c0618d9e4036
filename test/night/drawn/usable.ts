// Whether an engineer could use a verdict, and what it was based on.
import { runResultSchema, type ScenarioResult } from '../../../harness/judge/result/result.ts';
import { formatRoundedTimeRange, formatRoundedTime, truncateMiddle } from '../../../harness/util/text.ts';
import { unaccepted } from '../../support/verdicts.ts';

const OF_THE_API = ['API', 'API reads', 'API writes'];
const SHOWN = { api: 'API', 'api-write': 'writes', service: 'service' } as const;
const EXPLANATION_CHARACTERS = 300;

/** @param json from `holdfast run --json`. @returns the results of its scenarios, or why there are none */
export function resultsIn(json: string): readonly ScenarioResult[] | string {
  if (json === '') return 'the run did not start';
  const { data, error } = runResultSchema.safeParse(JSON.parse(json));
  const [issue] = error?.issues ?? [];
  if (issue) return `result.json does not match its schema at ${issue.path.join('.')}: ${issue.message}`;
  return data?.scenarios ?? [];
}

export function resultOf(results: ReturnType<typeof resultsIn>, scenario: string): ScenarioResult | string {
  if (typeof results === 'string') return results;
  return results.find(({ name }) => name === scenario) ?? 'the scenario did not start';
}

/** Whether an earlier scenario has ended the run, or left the cluster unhealthy. That counts against the earlier one. */
export function isHeldUp(results: ReturnType<typeof resultsIn>, scenario: string): boolean {
  if (typeof results === 'string') return true;
  const index = results.findIndex(({ name }) => name === scenario);
  const [before, own] = [results[index - 1], results[index]];
  if (!own) return true;
  const wasSteady = own.checks.every(({ name, verdict }) => name !== 'steady-before' || verdict === 'pass');
  return !wasSteady && before !== undefined && before.cleanliness !== 'clean';
}

/**
 * Usable: clean, and either a pass that judged the API, or an accepted weakness.
 * @returns empty if it is usable
 */
export function whyUnusable(result: ScenarioResult): readonly string[] {
  const unclean = result.cleanliness === 'clean' ? [] : [`the cluster is ${result.cleanliness}`];
  return [...problemsOfVerdict(result), ...unclean];
}

function problemsOfVerdict(result: ScenarioResult): readonly string[] {
  const { verdict, violations, notJudged = [], unavailable } = result;
  if (unavailable !== undefined) return ['unavailable, although the preview allowed it'];
  if (verdict === 'pass') {
    if (violations ?? isPredictedLoss(result)) return [];
    const open = notJudged.flatMap(({ what }) => (OF_THE_API.includes(what) ? what : []));
    if (open.length > 0) return [`not judged: ${open.join(', ')}`];
    return hasJudgedApi(result) ? [] : ['no promise about the API was judged during the fault'];
  }
  return verdict === 'fail' && violations ? unaccepted(result) : [verdict];
}

/** The report says that the design may not survive the fault, and that the API was down until the healing. */
function isPredictedLoss(result: ScenarioResult): boolean {
  const probes = ['api', 'api-read', 'api-write'].flatMap((capability) => probesOf(result, capability));
  return (result.promises ?? []).some(
    ({ probe, mayBeLost, verdict, outage }) => probes.includes(probe) && mayBeLost && outage && !verdict,
  );
}

/** The causes that are not accepted for the faults of the scenario. */
export function wrongCauses({ violations = [] }: ScenarioResult): readonly string[] {
  return violations.flatMap(({ causes = [], acceptance }) => (acceptance ? [] : causes));
}

export interface Rated {
  readonly isUsable: boolean;
  readonly hasWrongCause: boolean;
}

/** One verdict in twenty may be unusable, but none may mislead. */
export function isGoodEnough(verdicts: readonly Rated[], wanted: number): boolean {
  const unusable = wanted - verdicts.filter(({ isUsable }) => isUsable).length;
  return unusable <= wanted / 20 && !verdicts.some(({ hasWrongCause }) => hasWrongCause);
}

function hasJudgedApi(result: ScenarioResult): boolean {
  const probes = probesOf(result, 'api');
  return (result.promises ?? []).some(
    ({ probe, phase, verdict }) => probes.includes(probe) && phase === 'fault' && verdict === 'pass',
  );
}

function probesOf({ probes }: ScenarioResult, wanted: string): readonly string[] {
  return probes.flatMap(({ name, capability, cached }) => (capability === wanted && !cached ? name : []));
}

/** "API may fail for 3.9 s, writes must fail, service must not fail" */
export function predictionOf({ expectations = [] }: ScenarioResult): string {
  const predicted = Object.entries(SHOWN).flatMap(([capability, label]) => {
    const { expected, withinMs } = expectations.find((one) => one.capability === capability) ?? {};
    const limit = withinMs === undefined ? '' : ` for ${formatRoundedTime(withinMs)}`;
    return expected ? `${label} ${expected.replaceAll('-', ' ')}${limit}` : [];
  });
  return predicted.join(', ') || 'nothing';
}

/** The longest outages, the verdict, and the first check that did not pass. */
export function outcomeOf(result: ScenarioResult): readonly string[] {
  const { verdict, cleanliness, causes = [], checks, unavailable } = result;
  const measured = Object.entries(SHOWN).flatMap(([capability, label]) => {
    const probes = probesOf(result, capability);
    const [longest] = result.outages
      .filter(({ probe }) => probes.includes(probe))
      .toSorted((one, other) => other.lowerMs - one.lowerMs);
    if (longest) return `${label} down for ${formatRoundedTimeRange(longest.lowerMs, longest.upperMs)}`;
    return `${label} ${probes.length > 0 ? 'up' : 'not measured'}`;
  });
  const broken = checks.find((one) => one.verdict === verdict && verdict !== 'pass');
  const reason = unavailable ?? (broken && `${broken.name}: ${broken.explanation}`);
  return [
    measured.join(', '),
    [verdict, cleanliness, ...causes.map(({ name }) => name)].join(', '),
    ...(reason === undefined ? [] : [truncateMiddle(reason, EXPLANATION_CHARACTERS)]),
  ];
}
