// Builds the report section of one scenario.
import {
  type FailoverDecomposition,
  type ProbeResult,
  type ProbeWindow,
  scenarioDisplayName,
  type ScenarioResult,
} from '../../../judge/result/result.ts';
import {
  pluralize,
  formatPercent,
  formatRoundedTimeRange,
  formatRoundedMeasuredValue,
  formatRoundedTime,
} from '../../../util/text.ts';
import type { ScenarioReport } from '../../report.ts';
import {
  clientLossLines,
  faultSummary,
  hasSubstantiveChecks,
  scenarioTitle,
  describeNotJudged,
  formatScenarioTime,
  timeColumnHeading,
  measureVipTakeover,
  describeVipTakeover,
  verdictText,
} from '../digest.ts';
import { drillLines } from '../drill-lines.ts';
import { sequenceDiagram } from '../mermaid.ts';
import {
  appendixSection,
  type BarSegment,
  type ReportBlock,
  factsBlock,
  paragraphBlock,
  sectionBlock,
  type SectionBlock,
  toElementId,
  tableBlock,
  type ReportText,
} from './blocks.ts';
import { allCheckOutput, runbookSection } from './check-output.ts';
import { describeApiCondition } from './cluster-changes.ts';
import { applicationLogBlock, fullLogBlocks } from './logs.ts';
import { formatLatencies, additionalScenarioFacts } from './more-facts.ts';
import { limitTermsTable, violationTable } from './promises.ts';
import { betterStepOrderAdvice, stepTableFromFaults } from './steps.ts';

const PROBE_NAME_LEGEND = paragraphBlock({
  text: 'Probe names: "new" opens a connection for each request, "reused" keeps one open, "h2" uses HTTP/2.',
  tone: 'soft',
});

function timelineFigure(scenario: ScenarioReport): ReportBlock {
  return {
    kind: 'figure',
    title: 'Sequence diagram',
    chart: scenario.chart,
    diagram: sequenceDiagram(scenario),
  };
}

/** @param isOnlyScenario whether the run has only this scenario; the top of the report then already shows what was not judged */
export function scenarioSection(scenario: ScenarioReport, isOnlyScenario: boolean): SectionBlock {
  const { result, story, excerpts = [] } = scenario;
  const notJudged = ['Not judged', ...(result.notJudged ?? []).map(describeNotJudged)];
  const checks = hasSubstantiveChecks(result) ? result.checks : [];
  const passed = checks.filter(({ verdict }) => verdict === 'pass');
  return {
    ...sectionBlock(
      scenarioTitle(result),
      timelineFigure(scenario),
      paragraphBlock(result.hypothesis),
      factsBlock(
        ...(result.changes ? [] : mainScenarioFacts(scenario)),
        ...(isOnlyScenario ? [] : [notJudged]),
        ...additionalScenarioFacts(result),
        ['Otherwise than predicted, without effect on the verdict', ...(result.mispredicted ?? [])],
        ['Beside outages', ...(result.changes ? [] : (result.conditions ?? []).map(describeApiCondition))],
      ),
      runbookSection(result),
      { ...sectionBlock('Violations', violationTable(result)), isExtra: true },
      sectionBlock('Checks not passed', checkTable(checks.filter((check) => !passed.includes(check)))),
      { ...sectionBlock(`Passed checks (${passed.length})`, checkTable(passed)), isFolded: true },
      ...allCheckOutput(result),
      sectionBlock('Steps', stepTableFromFaults(result), betterStepOrderAdvice(result)),
      ...failoverStepsSections(result),
      sectionBlock(
        'Events',
        tableBlock(
          [timeColumnHeading(result), 'event'],
          story.map((line) => [formatScenarioTime(line.atMs, result), line.text]),
        ),
      ),
      appendixSection('What your application logged', applicationLogBlock(result)),
      appendixSection('Logs around the fault', ...fullLogBlocks(scenario), ...excerpts),
      appendixSection('Evidence that the faults took effect', evidenceTable(result)),
      appendixSection('What the design promises', expectationTable(result)),
      appendixSection('Promises, term by term', limitTermsTable(result)),
      appendixSection(
        'Availability and latency',
        ...(result.probes.length > 0 ? [PROBE_NAME_LEGEND] : []),
        probeTable(result),
      ),
      appendixSection('Outages', ...scenarioOutageBlocks(scenario)),
    ),
    anchor: scenarioDisplayName(result),
    marks: [
      ...(hasSubstantiveChecks(result) ? [{ text: verdictText(result), badge: result.verdict }] : []),
      ...(result.cleanliness === 'dirty' ? [{ text: 'not restored', badge: result.cleanliness }] : []),
      ...(result.unavailable === undefined ? [] : [{ text: result.unavailable }]),
    ],
    isFolded: true,
  };
}

/** Returns a link to the section of a scenario. */
export function scenarioLink(result: ScenarioResult): ReportText {
  return { text: scenarioTitle(result), href: `#${toElementId(scenarioDisplayName(result))}` };
}

/** Returns the main facts of a scenario: the fault, what clients lost, and the VIP takeover. */
function mainScenarioFacts({ result, isVipMonitored }: ScenarioReport): string[][] {
  return [
    ...(result.title === undefined ? [] : [['Scenario', scenarioDisplayName(result)]]),
    ['Fault', faultSummary(result)],
    ...(result.drill ? drillLines(result.drill).map(({ label, text }) => [label, text]) : []),
    ['What clients lost', ...clientLossLines(result)],
    ['VIP takeover', isVipMonitored ? describeVipTakeover(result) : 'not measured'],
  ];
}

function checkTable(checks: ScenarioResult['checks']): ReportBlock {
  return tableBlock(
    ['check', 'verdict', 'measured', 'required', 'explanation'],
    checks.map(({ name, verdict, measured, limit, explanation, accepted }) => [
      name,
      accepted ? { text: 'accepted', badge: 'inconclusive' } : { text: verdict, badge: verdict },
      formatRoundedMeasuredValue(measured),
      limit,
      explanation,
    ]),
    true,
  );
}

function failoverStepsSections(result: ScenarioResult): SectionBlock[] {
  const { decomposition, budget, verdict } = result;
  const takeover = measureVipTakeover(result);
  if (!decomposition || (verdict === 'pass' && !takeover)) return [];
  const { terms } = decomposition;
  const since = (time: (typeof terms)[number]['sinceFault'], otherwise: string): string =>
    time ? formatRoundedTimeRange(time.lowerMs, time.upperMs) : otherwise;
  const rows = terms.map(({ name, sinceFault, sincePrevious, detail }) => [
    name,
    since(sinceFault, 'not seen'),
    since(sincePrevious, '–'),
    detail,
  ]);
  const measured = stepsUntilClientsRecover(decomposition);
  const promised = budget &&
    takeover?.allowedMs !== undefined && { 'promised for the takeover': budget.terms };
  return [
    sectionBlock(
      'Failover step by step',
      ...(measured ? [{ kind: 'bars', bars: { measured, ...promised } } as const] : []),
      tableBlock(['step', 'since the fault', 'since the previous step', ''], rows, true),
    ),
  ];
}

/**
 * Returns the failover steps up to the recovery of clients, or undefined if one of them never happened. Later steps take minutes and would
 * dwarf the others in the bar.
 */
function stepsUntilClientsRecover({ terms }: FailoverDecomposition): BarSegment[] | undefined {
  const seen = terms.flatMap(({ name, client, sincePrevious }) =>
    sincePrevious ? { name, client, ...sincePrevious } : [],
  );
  const steps = seen.slice(0, Math.max(1, seen.findIndex(({ client }) => client) + 1));
  return steps.length > 0 && steps.every(({ upperMs }) => upperMs !== undefined)
    ? steps.map(({ name, lowerMs }) => ({ name, ms: lowerMs }))
    : undefined;
}

function evidenceTable({ faults }: ScenarioResult): ReportBlock {
  return tableBlock(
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

function expectationTable({ expectations = [] }: ScenarioResult): ReportBlock {
  return tableBlock(
    ['capability', 'expected', 'reason'],
    expectations.map(({ capability, expected, reason }) => [
      capability,
      expected.replaceAll('-', ' '),
      reason,
    ]),
  );
}

function probeTable({ probes }: ScenarioResult): ReportBlock {
  return tableBlock(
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
      formatPercent(availability),
      available ? `${formatPercent(available.lower)} – ${formatPercent(available.upper)}` : '–',
      latencyMs ? formatLatencies(latencyMs.p50, latencyMs.p95, latencyMs.p99, latencyMs.max) : '–',
      describeProbeWindow(windows?.before),
      describeProbeWindow(windows?.during),
      describeProbeWindow(windows?.after),
      probe.perSecond
        ? `${probe.perSecond.disruptedS} s in ${pluralize(probe.perSecond.disruptions, 'disruption')}`
        : '–',
      describeAnsweringHosts(probe),
    ]),
  );
}

function describeProbeWindow(window: ProbeWindow | undefined): string {
  const share = formatPercent(window?.availability);
  if (!window?.latencyMs) return share;
  const { p50, p99, max } = window.latencyMs;
  return `${share}, ${formatLatencies(p50, p99, max)}`;
}

function describeAnsweringHosts({ answeredBy = {} }: Pick<ProbeResult, 'answeredBy'>): string {
  const hosts = Object.entries(answeredBy).map(([host, answers]) => `${host} (${answers})`);
  return hosts.join(', ') || '–';
}

function scenarioOutageBlocks({ result, isVipMonitored }: ScenarioReport): ReportBlock[] {
  const { outages, vip } = result;
  const adverts = Object.entries(vip.adverts ?? {}).map(([host, number]) => `${number} from ${host}`);
  return [
    paragraphBlock(
      outages.length === 0
        ? 'No probe saw an outage.'
        : `The probes saw ${pluralize(outages.length, 'outage')}.`,
      ...(isVipMonitored
        ? [
            `The VIP had no holder for ${formatRoundedTime(vip.noHolderMs)} and more than one for ${formatRoundedTime(vip.dualHolderMs)}.`,
          ]
        : []),
      ...(vip.staleArpMs === undefined
        ? []
        : [
            `The observer's ARP entry pointed to a host without the VIP for ${formatRoundedTime(vip.staleArpMs)}.`,
          ]),
      ...(adverts.length === 0 ? [] : [`VRRP adverts on the wire: ${adverts.join(', ')}.`]),
    ),
    tableBlock(
      ['probe', timeColumnHeading(result), 'duration', 'failures'],
      outages.map(({ probe, startMs, lowerMs, upperMs, cause = '–' }) => [
        probe,
        formatScenarioTime(startMs, result),
        formatRoundedTimeRange(lowerMs, upperMs),
        cause,
      ]),
    ),
  ];
}
