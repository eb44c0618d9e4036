// Rows of the tolerance matrix: the longest outage of each capability, and the expected one.
import { hasVipHolder } from '../../design/facts.ts';
import { capabilityOf } from '../../judge/expectations/comparison.ts';
import type { Expectation, OutageResult, ScenarioResult } from '../../judge/result.ts';
import { eventsOfType, injectedFaults, noticeMs, seriesOf } from '../../judge/scenario-view.ts';
import { longestOf } from '../../judge/timelines/series.ts';
import type { ProbeDefinition, ScenarioRecord } from '../../record/events.ts';
import { API_CLIENTS } from '../../record/live-state.ts';
import { groupedBy } from '../../util/grouped.ts';
import { readableBounds, readableTime } from '../../util/text.ts';
import type { MarkedText } from './sections/blocks.ts';

/** The columns, in order. */
export const CAPABILITIES = ['API', 'API read', 'API write', 'VIP', 'scheduling', 'service', 'DNS'] as const;

/**
 * Each cell has the longest outage, such as "3.4–3.6 s" or "until healed (24.1 s)", and as its note the expected one, such as
 * "≤ 3.9 s" or "possible until healed"; no note if there is no expectation.
 */
export type ToleranceRow = Readonly<Record<(typeof CAPABILITIES)[number], MarkedText>>;

/** Leaders renew their lease every 2 s with a jitter factor of 1.2 (client-go); after a longer gap there was no leader. */
export const LEASE_RENEWAL_MS = 4_400;

const NONE: MarkedText = { text: 'none', tone: 'none' };
const UNMEASURED: MarkedText = { text: 'not measured', tone: 'unmeasured' };

function cost(text: string): MarkedText {
  return { text, tone: 'cost' };
}

export function toleranceRow(record: ScenarioRecord, result: ScenarioResult): ToleranceRow {
  const context = { record, result, ...timesOf(record) };
  return {
    API: seriesCell(context, 'api', API_CLIENTS.api),
    'API read': seriesCell(context, 'api-read', API_CLIENTS['api-read']),
    'API write': seriesCell(context, 'api-write', API_CLIENTS['api-write']),
    VIP: {
      ...(hasVipHolder(record.run.topology) ? vipText(result) : UNMEASURED),
      ...vipExpected(result),
    },
    scheduling: schedulingCell(context),
    service: seriesCell(context, 'service', isServiceOfNode, onBestNode),
    DNS: seriesCell(context, 'dns', (one) => one.capability === 'dns'),
  };
}

interface Context {
  readonly record: ScenarioRecord;
  readonly result: ScenarioResult;
  /** Injection of the first fault, or the start of the scenario if there was none. */
  readonly injectedMs: number;
  /** Start of the last healing. */
  readonly healedMs: number;
}

function timesOf(record: ScenarioRecord): Pick<Context, 'injectedMs' | 'healedMs'> {
  const courses = injectedFaults(record);
  const injections = courses.map(({ injected }) => injected.fromMs);
  const healed = courses.map((course) => course.healingMs ?? Infinity);
  return {
    injectedMs: courses.length === 0 ? record.started.atMs : Math.min(...injections),
    healedMs: courses.length === 0 ? Infinity : Math.max(...healed),
  };
}

function isServiceOfNode({ capability, from, connection }: ProbeDefinition): boolean {
  return capability === 'service' && from === undefined && connection === 'new';
}

/**
 * The longest outage of a capability's probes, and the limit that applies to them.
 * @param capability with an expectation for all its probes together; otherwise that of the probe with the outage counts
 */
function seriesCell(
  context: Context,
  capability: string,
  isIncluded: (definition: ProbeDefinition) => boolean,
  outageOf = longest,
): MarkedText {
  const definitions = seriesOf(context.record)
    .map(({ definition }) => definition)
    .filter(isIncluded);
  const outage = outageOf(
    context,
    definitions.map(({ name }) => name),
  );
  const series = definitions.find(({ name }) => name === outage?.probe) ?? definitions[0];
  return {
    ...(series ? outageText(outage, context) : UNMEASURED),
    ...(series
      ? expectedOf(context.result, [capability, capabilityOf(series)], noticeMs(series))
      : expectedOf(context.result, [capability])),
  };
}

function expectedOf(
  { expectations = [] }: ScenarioResult,
  capabilities: readonly string[],
  toNoticeMs = 0,
): Pick<MarkedText, 'note'> {
  const found = capabilities
    .map((capability) => expectations.find((one) => one.capability === capability))
    .find((one) => one !== undefined);
  return found ? { note: expectationText(found, toNoticeMs) } : {};
}

/** The node with the shortest outage: a client that tries the next node is served as long as any node serves. */
function onBestNode(context: Context, names: readonly string[]): OutageResult | undefined {
  const perNode = names.map((name) => longest(context, [name]));
  if (perNode.includes(undefined)) return undefined;
  return perNode
    .filter((outage) => outage !== undefined)
    .toSorted((one, other) => one.lowerMs - other.lowerMs)[0];
}

function longest({ result, injectedMs }: Context, names: readonly string[]): OutageResult | undefined {
  return longestOf(
    result.outages.filter(({ probe, endMs }) => names.includes(probe) && (endMs ?? Infinity) > injectedMs),
  );
}

function outageText(
  outage: Pick<OutageResult, 'startMs' | 'endMs' | 'lowerMs' | 'upperMs'> | undefined,
  { healedMs }: Context,
): MarkedText {
  if (!outage) return NONE;
  const { startMs, endMs, lowerMs, upperMs } = outage;
  if (endMs === undefined) return cost(`never recovered (≥ ${readableTime(lowerMs)})`);
  const isUntilHealed = startMs < healedMs && endMs >= healedMs;
  return cost(isUntilHealed ? `until healed (${readableTime(lowerMs)})` : readableBounds(lowerMs, upperMs));
}

function vipText({ vip }: ScenarioResult): MarkedText {
  const parts = [
    ...(vip.noHolderMs > 0 ? [`no holder ${readableTime(vip.noHolderMs)}`] : []),
    ...(vip.dualHolderMs >= SHORT_MS ? [`two holders ${readableTime(vip.dualHolderMs)}`] : []),
  ];
  return parts.length === 0 ? NONE : cost(parts.join(', '));
}

/** The expected time without a holder, and whether two holders are expected. */
function vipExpected({ expectations = [] }: ScenarioResult): Pick<MarkedText, 'note'> {
  const vip = expectations.find(({ capability }) => capability === 'vip');
  const unique = expectations.find(({ capability }) => capability === 'vip-unique');
  if (!vip) return {};
  const twoHolders = {
    'must-fail': 'two holders',
    'may-fail': 'possibly two holders',
    'must-not-fail': undefined,
  };
  const noHolder = vip.expected === 'must-not-fail' ? undefined : expectationText(vip);
  const parts = [noHolder, unique && twoHolders[unique.expected]].filter((part) => part !== undefined);
  return { note: parts.join(', ') || 'none' };
}

/** Two hosts may hold the VIP for this long while it is handed over. */
const SHORT_MS = 250;

/** By new pods. Older records have only the leases. */
function schedulingCell(context: Context): MarkedText {
  const startsPods = ({ task }: ProbeDefinition): boolean => task === 'new-pod';
  return seriesOf(context.record).some(({ definition }) => startsPods(definition))
    ? seriesCell(context, 'new-pod', startsPods)
    : { ...scheduling(context), ...expectedOf(context.result, ['scheduling']) };
}

/** The longest time without a lease renewal, minus the usual time between two renewals. */
function scheduling(context: Context): MarkedText {
  const leases = groupedBy(eventsOfType(context.record.events, 'lease'), ({ lease }) => lease);
  if (leases.size === 0) return UNMEASURED;
  const gaps = [...leases.values()].flatMap((renewals) =>
    renewals.slice(1).map(({ atMs: endMs }, index) => {
      const startMs = renewals[index]?.atMs ?? endMs;
      const upperMs = endMs - startMs;
      return { startMs, endMs, lowerMs: upperMs - LEASE_RENEWAL_MS, upperMs };
    }),
  );
  const [longestGap] = gaps
    .filter(({ endMs, lowerMs }) => endMs >= context.injectedMs && lowerMs > 0)
    .toSorted((one, other) => other.lowerMs - one.lowerMs);
  return outageText(longestGap, context);
}

/** Limits are rounded like the measurements beside them: that must not change which is larger. */
function expectationText({ expected, withinMs }: Expectation, toNoticeMs = 0): string {
  switch (expected) {
    case 'must-not-fail':
      return 'none';
    case 'must-fail':
      return 'until healed';
    case 'may-fail':
      return withinMs === undefined ? 'possible until healed' : `≤ ${readableTime(withinMs + toNoticeMs)}`;
  }
}
