// Builds the report section of one scenario.
import type { Decomposition, ProbeResult, ProbeWindow, ScenarioResult } from '../../../judge/result.ts';
import { unexplainedIn } from '../../../judge/violations/violations.ts';
import { count, percent, readableBounds, readableMeasure, readableTime } from '../../../util/text.ts';
import type { ScenarioReport } from '../../report.ts';
import {
  apiImpact,
  faultSummary,
  isJudged,
  nameOf,
  notJudgedText,
  relativeTime,
  sinceOrigin,
  takeoverOf,
  takeoverSummary,
  verdictText,
} from '../digest.ts';
import { sequenceDiagram } from '../mermaid.ts';
import {
  appendix,
  type BarPart,
  type Block,
  facts,
  paragraph,
  section,
  type Section,
  slug,
  table,
  type Text,
} from './blocks.ts';
import { conditionText } from './cluster-changes.ts';
import { allLogs } from './logs.ts';
import { latencies, moreFacts } from './more-facts.ts';
import { promiseTable, termTable, violationTable } from './promises.ts';
import { betterOrder, faultSteps } from './steps.ts';

const PROBE_NAMES = paragraph({
  text: 'Probe names: "new" opens a connection for each request, "reused" keeps one open, "h2" uses HTTP/2.',
  tone: 'soft',
});

export function timelineOf(scenario: ScenarioReport): Block {
  return {
    kind: 'figure',
    title: 'Sequence diagram',
    chart: scenario.chart,
    diagram: sequenceDiagram(scenario),
  };
}

/**
 * @param isOnlyScenario whether the run has only this scenario; the top of the report then already shows its timeline and what was not
 * judged
 */
export function scenarioSection(scenario: ScenarioReport, isAlone: boolean): Section {
  const { result, story, excerpts = [] } = scenario;
  const impact = apiImpact(result);
  const notJudged = ['Not judged', ...(result.notJudged ?? []).map(notJudgedText)];
  // The summary already explains failures with a known cause.
  const isExplained = result.verdict !== 'fail' || (!isAlone && unexplainedIn(result).length === 0);
  const isFolded = isExplained && !result.changes;
  const checks = isJudged(result) ? result.checks : [];
  const passed = checks.filter(({ verdict }) => verdict === 'pass');
  return {
    ...section(
      nameOf(result),
      ...(isAlone ? [] : [timelineOf(scenario)]),
      paragraph(result.hypothesis),
      facts(
        ...(result.changes ? [] : mainFacts(scenario)),
        ...(isAlone ? [] : [notJudged]),
        ...moreFacts(result),
        mispredicted(result),
        ['Beside outages', ...(result.changes ? [] : (result.conditions ?? []).map(conditionText))],
      ),
      { ...section('Violations', violationTable(result)), isExtra: true },
      section('Checks not passed', checkTable(checks.filter((check) => !passed.includes(check)))),
      { ...section(`Passed checks (${passed.length})`, checkTable(passed)), isFolded: true },
      section('Steps', faultSteps(result), betterOrder(result)),
      ...failover(result),
      section(
        'Events',
        table(
          [sinceOrigin(result), 'event'],
          story.map((line) => [relativeTime(line.atMs, result), line.text]),
        ),
      ),
      appendix('Logs around the fault', ...allLogs(scenario), ...excerpts),
      appendix('Evidence that the faults took effect', evidenceTable(result)),
      appendix('What the design promises', expectationTable(result)),
      appendix('Limits and outages, phase by phase', promiseTable(result)),
      appendix('Limits, term by term', termTable(result)),
      appendix(
        'Availability and latency',
        ...(result.probes.length > 0 ? [PROBE_NAMES] : []),
        probeTable(result),
      ),
      appendix('Outages', ...outages(scenario)),
    ),
    marks: [
      ...(isJudged(result) ? [{ text: verdictText(result), badge: result.verdict }] : []),
      ...(result.changes ? [] : [{ text: result.cleanliness, badge: result.cleanliness }]),
      ...(result.unavailable === undefined ? [] : [{ text: result.unavailable }]),
      ...(isFolded && impact !== undefined ? [{ text: impact, tone: 'soft' as const }] : []),
    ],
    isFolded,
  };
}

function mispredicted({ mispredicted: sentences = [] }: ScenarioResult): string[] {
  return ['Otherwise than predicted, without effect on the verdict', ...sentences];
}

/** Returns a link to the section of a scenario. */
export function linkTo(result: ScenarioResult): Text {
  return { text: nameOf(result), href: `#${slug(nameOf(result))}` };
}

/** Returns the main facts of a scenario: the fault, its impact on API clients, and the VIP takeover. */
function mainFacts({ result, isVipMonitored }: ScenarioReport): string[][] {
  return [
    ['Fault', faultSummary(result)],
    ['Impact on API clients', apiImpact(result) ?? 'not measured'],
    ['VIP takeover', isVipMonitored ? takeoverSummary(result) : 'not measured'],
  ];
}

function checkTable(checks: ScenarioResult['checks']): Block {
  return table(
    ['check', 'verdict', 'measured', 'required', 'explanation'],
    checks.map(({ name, verdict, measured, limit, explanation, accepted }) => [
      name,
      accepted ? { text: 'accepted', badge: 'inconclusive' } : { text: verdict, badge: verdict },
      readableMeasure(measured),
      limit,
      explanation,
    ]),
    true,
  );
}

function failover(result: ScenarioResult): Section[] {
  const { decomposition, budget, verdict } = result;
  const takeover = takeoverOf(result);
  if (!decomposition || (verdict === 'pass' && !takeover)) return [];
  const isUnbound = budget && takeover && takeover.allowedMs === undefined;
  const { terms, overrun } = decomposition;
  const since = (time: (typeof terms)[number]['sinceFault'], otherwise: string): string =>
    time ? readableBounds(time.lowerMs, time.upperMs) : otherwise;
  const rows = terms.map(({ name, sinceFault, sincePrevious, allowedMs, overran, detail }) => [
    name,
    since(sinceFault, 'not seen'),
    since(sincePrevious, '–'),
    overran
      ? { text: `over ${readableTime(allowedMs ?? 0)}`, badge: 'fail' as const }
      : allowedMs === undefined
        ? '–'
        : readableTime(allowedMs),
    detail,
  ]);
  return [
    section(
      'Failover step by step',
      ...(isUnbound
        ? [
            paragraph(
              'These limits are those of a sudden loss of the holder. They did not judge this takeover.',
            ),
          ]
        : []),
      ...(overrun === undefined ? [] : [paragraph(`Furthest over its limit: ${overrun}.`)]),
      { kind: 'bars', bars: { measured: untilClientsRecover(decomposition), limit: budget?.terms ?? [] } },
      table(['step', 'since the fault', 'since the previous step', 'limit', ''], rows, true),
    ),
  ];
}

/** Returns the failover steps up to the recovery of clients. Later steps take minutes and would dwarf the others in the bar. */
function untilClientsRecover({ terms }: Decomposition): BarPart[] {
  const seen = terms.filter(({ sincePrevious }) => sincePrevious);
  return seen
    .slice(0, Math.max(1, seen.findIndex(({ client }) => client) + 1))
    .map(({ name, sincePrevious, overran }) => ({ name, ms: sincePrevious?.lowerMs ?? 0, overran }));
}

function evidenceTable({ faults }: ScenarioResult): Block {
  return table(
    ['fault', 'witness', 'confirmed', 'detail'],
    faults.flatMap(({ kind, target, evidence, evidenceAtEnd = [] }) =>
      [...evidence, ...evidenceAtEnd].map(({ witness, holds, detail }, index) => [
        `${kind} on ${target}`,
        index < evidence.length ? witness : `${witness}, before the healing`,
        holds ? 'yes' : 'NO',
        detail,
      ]),
    ),
  );
}

function expectationTable({ expectations = [] }: ScenarioResult): Block {
  return table(
    ['capability', 'expected', 'reason'],
    expectations.map(({ capability, expected, reason }) => [
      capability,
      expected.replaceAll('-', ' '),
      reason,
    ]),
  );
}

function probeTable({ probes }: ScenarioResult): Block {
  return table(
    [
      'probe',
      'samples',
      'failed',
      'succeeded',
      'uptime',
      'p50 / p95 / p99 / max',
      'before: succeeded, p50 / p99 / max',
      'during',
      'after',
      'seconds with failures',
      'served by',
    ],
    probes.map(({ name, samples, failures, availability, available, latencyMs, windows, ...probe }) => [
      name,
      String(samples),
      String(failures),
      percent(availability),
      available ? `${percent(available.lower)} – ${percent(available.upper)}` : '–',
      latencyMs ? latencies(latencyMs.p50, latencyMs.p95, latencyMs.p99, latencyMs.max) : '–',
      windowText(windows?.before),
      windowText(windows?.during),
      windowText(windows?.after),
      probe.perSecond
        ? `${probe.perSecond.disruptedS} s in ${count(probe.perSecond.disruptions, 'disruption')}`
        : '–',
      servers(probe),
    ]),
  );
}

function windowText(window: ProbeWindow | undefined): string {
  const share = percent(window?.availability);
  if (!window?.latencyMs) return share;
  const { p50, p99, max } = window.latencyMs;
  return `${share}, ${latencies(p50, p99, max)}`;
}

function servers({ answeredBy = {} }: Pick<ProbeResult, 'answeredBy'>): string {
  const hosts = Object.entries(answeredBy).map(([host, answers]) => `${host} (${answers})`);
  return hosts.join(', ') || '–';
}

function outages({ result, isVipMonitored }: ScenarioReport): Block[] {
  const { outages, vip } = result;
  const adverts = Object.entries(vip.adverts ?? {}).map(([host, number]) => `${number} from ${host}`);
  return [
    paragraph(
      outages.length === 0 ? 'No probe saw an outage.' : `The probes saw ${count(outages.length, 'outage')}.`,
      ...(isVipMonitored
        ? [
            `The VIP had no holder for ${readableTime(vip.noHolderMs)} and more than one for ${readableTime(vip.dualHolderMs)}.`,
          ]
        : []),
      ...(vip.staleArpMs === undefined
        ? []
        : [
            `The observer's ARP entry pointed to a host without the VIP for ${readableTime(vip.staleArpMs)}.`,
          ]),
      ...(adverts.length === 0 ? [] : [`VRRP adverts on the wire: ${adverts.join(', ')}.`]),
    ),
    table(
      ['probe', sinceOrigin(result), 'duration', 'failures'],
      outages.map(({ probe, startMs, lowerMs, upperMs, cause = '–' }) => [
        probe,
        relativeTime(startMs, result),
        readableBounds(lowerMs, upperMs),
        cause,
      ]),
    ),
  ];
}
