// Builds the rows of the tolerance matrix, which show the longest measured outage and the expected outage of each capability.
import type { PromiseResult } from '../../judge/promises/schema.ts';
import type { ScenarioResult } from '../../judge/result.ts';
import { disruptionsOfResult } from '../../judge/results/outage-results.ts';
import { eventsOfType, injectedFaults, probeSeriesOf } from '../../judge/scenario-view.ts';
import { partialFailureShare } from '../../judge/timelines/disruptions.ts';
import { longestOutageOf } from '../../judge/timelines/series.ts';
import { VERDICTS } from '../../judge/verdict.ts';
import { hasVipHolder } from '../../domain/facts.ts';
import type { Expectation } from '../../model/schema.ts';
import type { ProbeDefinition, ScenarioRecord } from '../../record/events.ts';
import { API_CLIENT_SERIES_FILTERS, isNodePortClientSeries } from '../../record/live-state.ts';
import { groupBy } from '../../util/grouped.ts';
import { formatRoundedTimeRange, formatRoundedTime } from '../../util/text.ts';
import type { StyledText } from './sections/blocks.ts';

/** The columns of the tolerance matrix, in order. */
export const TOLERANCE_COLUMNS = [
  'API',
  'API read',
  'API write',
  'VIP',
  'scheduling',
  'service',
  'DNS',
] as const;

/**
 * One row of the tolerance matrix. The text of a cell is the longest outage, such as "3.4–3.6 s" or "until healed (24.1 s)". Its note is
 * the expected outage, if any, such as "≤ 3.9 s" or "not judged".
 */
export type ToleranceRow = Readonly<Record<(typeof TOLERANCE_COLUMNS)[number], StyledText>>;

/**
 * Leaders renew their lease every 2 s with a jitter factor of 1.2 (client-go), so a longer gap than this means that there was no leader.
 */
export const MAX_LEASE_RENEWAL_GAP_MS = 4_400;

const NO_OUTAGE_CELL: StyledText = { text: 'none', tone: 'none' };
const NOT_MEASURED_CELL: StyledText = { text: 'not measured', tone: 'unmeasured' };

function cellWithOutage(text: string): StyledText {
  return { text, tone: 'cost' };
}

export function toleranceRow(record: ScenarioRecord, result: ScenarioResult): ToleranceRow {
  const context = { record, result, ...injectionAndHealingTimes(record) };
  return {
    API: worstProbeOutageCell(context, API_CLIENT_SERIES_FILTERS.api),
    'API read': worstProbeOutageCell(context, API_CLIENT_SERIES_FILTERS['api-read']),
    'API write': worstProbeOutageCell(context, API_CLIENT_SERIES_FILTERS['api-write']),
    VIP: {
      ...(hasVipHolder(record.run.topology) ? vipHolderCell(result) : NOT_MEASURED_CELL),
      ...vipExpectationNote(result),
    },
    scheduling: schedulingCell(context),
    service: worstProbeOutageCell(context, isNodePortClientSeries),
    DNS: worstProbeOutageCell(context, (one) => one.capability === 'dns'),
  };
}

interface ToleranceRowInput {
  readonly record: ScenarioRecord;
  readonly result: ScenarioResult;
  /** The time at which the first fault was injected, or the start of the scenario if it had no fault. */
  readonly injectedMs: number;
  /** The time at which the last healing began. */
  readonly healedMs: number;
}

function injectionAndHealingTimes(
  record: ScenarioRecord,
): Pick<ToleranceRowInput, 'injectedMs' | 'healedMs'> {
  const courses = injectedFaults(record);
  const injections = courses.map(({ injected }) => injected.fromMs);
  const healed = courses.map((course) => course.healingMs ?? Infinity);
  return {
    injectedMs: courses.length === 0 ? record.started.atMs : Math.min(...injections),
    healedMs: courses.length === 0 ? Infinity : Math.max(...healed),
  };
}

/** Builds the cell for the selected probes: their worst outage, with the limit that judged it. */
function worstProbeOutageCell(
  context: ToleranceRowInput,
  isIncluded: (definition: ProbeDefinition) => boolean,
): StyledText {
  const { record, result, injectedMs } = context;
  const names = probeSeriesOf(record).flatMap(({ definition }) =>
    isIncluded(definition) ? definition.name : [],
  );
  if (names.length === 0) return NOT_MEASURED_CELL;
  const outages = disruptionsOfResult(result).filter(
    ({ probe, endMs = Infinity }) => names.includes(probe) && endMs > injectedMs,
  );
  const rank = ({ verdict = 'pass' }: PromiseResult): number => VERDICTS.indexOf(verdict);
  const lengthMs = ({ outage }: PromiseResult): number => outage?.lowerMs ?? -1;
  const promises = (result.promises ?? []).filter(
    ({ probe, phase }) => names.includes(probe) && phase !== 'baseline',
  );
  const [worst] = promises.toSorted(
    (one, other) => rank(other) - rank(one) || lengthMs(other) - lengthMs(one),
  );
  const endless = longestOutageOf(
    outages.filter(({ endMs, failures }) => endMs === undefined && failures > 1),
  );
  const cell = worst
    ? promiseCell(worst, worst.phase === 'return' ? ' after healing' : '')
    : outageLengthCell(longestOutageOf(outages));
  if (endless)
    return { ...cell, ...cellWithOutage(`never recovered (≥ ${formatRoundedTime(endless.lowerMs)})`) };
  const longest = longestOutageOf(outages);
  const share = longest && partialFailureShare(longest);
  if (!longest || share === undefined) return cell;
  const partial = `${Math.round(100 * share)} % for ${formatRoundedTime(longest.lowerMs)}`;
  // If the partial outage did not end within the limit shown, that limit judged a different figure, so show that figure too.
  const isWithin = worst?.verdict === 'pass' && longest.lowerMs <= (worst.outage?.limitMs ?? 0);
  return { ...cell, ...cellWithOutage(isWithin || !worst ? partial : `${partial}; ${cell.text}`) };
}

/**
 * Builds the cell for one promise: the outage, with the limit as its note.
 * @param when a suffix for the outage, such as " after healing"
 */
export function promiseCell(
  { kind, phase, outage, withinMs, longestMs }: PromiseResult,
  when = '',
): StyledText {
  const limitMs = outage?.limitMs ?? withinMs ?? longestMs ?? 0;
  const notes = {
    loss: 'until healed',
    'not judged': 'not judged',
    limits: `≤ ${formatRoundedTime(limitMs)}`,
  };
  const note = notes[kind];
  if (!outage) return { ...NO_OUTAGE_CELL, note };
  const { lowerMs, upperMs, isSum } = outage;
  if (isSum) return { ...cellWithOutage(`${formatRoundedTime(lowerMs)} in all${when}`), note };
  const isUntilHealed = upperMs === undefined && phase === 'fault';
  const length = isUntilHealed
    ? `until healed (${formatRoundedTime(lowerMs)})`
    : formatRoundedTimeRange(lowerMs, upperMs);
  return { ...cellWithOutage(`${length}${when}`), note };
}

function outageLengthCell(
  outage: { readonly lowerMs: number; readonly upperMs?: number | undefined } | undefined,
): StyledText {
  return outage ? cellWithOutage(formatRoundedTimeRange(outage.lowerMs, outage.upperMs)) : NO_OUTAGE_CELL;
}

function vipHolderCell({ vip }: ScenarioResult): StyledText {
  const parts = [
    ...(vip.noHolderMs > 0 ? [`no holder ${formatRoundedTime(vip.noHolderMs)}`] : []),
    ...(vip.dualHolderMs >= MAX_VIP_HANDOVER_OVERLAP_MS
      ? [`two holders ${formatRoundedTime(vip.dualHolderMs)}`]
      : []),
  ];
  return parts.length === 0 ? NO_OUTAGE_CELL : cellWithOutage(parts.join(', '));
}

/** Returns the note of the VIP cell: the expected time without a holder, and whether two holders are expected. */
function vipExpectationNote({ expectations = [] }: ScenarioResult): Pick<StyledText, 'note'> {
  const vip = expectations.find(({ capability }) => capability === 'vip');
  const unique = expectations.find(({ capability }) => capability === 'vip-unique');
  if (!vip) return {};
  const twoHolders = {
    'must-fail': 'two holders',
    'may-fail': 'possibly two holders',
    'must-not-fail': undefined,
  };
  const noHolder = vip.expected === 'must-not-fail' ? undefined : describeExpectedOutage(vip);
  const parts = [noHolder, unique && twoHolders[unique.expected]].filter((part) => part !== undefined);
  return { note: parts.join(', ') || 'none' };
}

/** Two hosts may hold the VIP for this long while it is handed over. */
const MAX_VIP_HANDOVER_OVERLAP_MS = 250;

/** Builds the scheduling cell from the probe that starts new pods. Older records lack that probe, so their leases are used instead. */
function schedulingCell(context: ToleranceRowInput): StyledText {
  const startsPods = ({ task }: ProbeDefinition): boolean => task === 'new-pod';
  const expected = context.result.expectations?.find(({ capability }) => capability === 'scheduling');
  return probeSeriesOf(context.record).some(({ definition }) => startsPods(definition))
    ? worstProbeOutageCell(context, startsPods)
    : { ...schedulingCellFromLeases(context), ...(expected && { note: describeExpectedOutage(expected) }) };
}

/** Estimates the scheduling outage as the longest gap between lease renewals, minus the usual time between two renewals. */
function schedulingCellFromLeases(context: ToleranceRowInput): StyledText {
  const leases = groupBy(eventsOfType(context.record.events, 'lease'), ({ lease }) => lease);
  if (leases.size === 0) return NOT_MEASURED_CELL;
  const gaps = [...leases.values()].flatMap((renewals) =>
    renewals.slice(1).map(({ atMs: endMs }, index) => {
      const startMs = renewals[index]?.atMs ?? endMs;
      const upperMs = endMs - startMs;
      return { startMs, endMs, lowerMs: upperMs - MAX_LEASE_RENEWAL_GAP_MS, upperMs };
    }),
  );
  const [longestGap] = gaps
    .filter(({ endMs, lowerMs }) => endMs >= context.injectedMs && lowerMs > 0)
    .toSorted((one, other) => other.lowerMs - one.lowerMs);
  const { healedMs } = context;
  const isUntilHealed = longestGap && longestGap.startMs < healedMs && longestGap.endMs >= healedMs;
  return isUntilHealed
    ? cellWithOutage(`until healed (${formatRoundedTime(longestGap.lowerMs)})`)
    : outageLengthCell(longestGap);
}

/**
 * Describes the expected outage. The limit is rounded in the same way as the measurement next to it, so that rounding cannot reverse their
 * order.
 */
function describeExpectedOutage({ expected, withinMs }: Expectation): string {
  switch (expected) {
    case 'must-not-fail':
      return 'none';
    case 'must-fail':
      return 'until healed';
    case 'may-fail':
      return withinMs === undefined ? 'not judged' : `≤ ${formatRoundedTime(withinMs)}`;
  }
}
