// All sections of a report: the summary, one section per scenario, and details of the run.
import { counts, type ScenarioResult } from '../../../judge/result.ts';
import { byVerdict, type Verdict } from '../../../judge/verdict.ts';
import { isFullPace, paceInWords } from '../../../model/pace.ts';
import { groupedBy } from '../../../util/grouped.ts';
import { memoize } from '../../../util/remembered.ts';
import { count, minute, readableTime } from '../../../util/text.ts';
import type { RunReport, ScenarioReport } from '../../report.ts';
import { sinceLastTime } from '../../trend/last-time.ts';
import { nightOf } from '../../trend/measures.ts';
import {
  firstSentence,
  isJudged,
  nameOf,
  notJudgedSummary,
  reproduceCommand,
  takeoverOf,
} from '../digest.ts';
import { runDiagram, topologyDiagram } from '../mermaid.ts';
import { readableResult } from '../readable.ts';
import { survivalOf, untriedOf } from '../survival.ts';
import { CAPABILITIES } from '../tolerance.ts';
import {
  appendix,
  type Block,
  code,
  facts,
  paragraph,
  type ReportSections,
  section,
  type Section,
  table,
} from './blocks.ts';
import { briefOf, howItEnded } from './brief.ts';
import { bystanderFacts } from './bystanders.ts';
import { causesSection } from './causes.ts';
import { changeSection } from './change.ts';
import { clusterSections } from './cluster.ts';
import { measurementQuality } from './quality.ts';
import { linkTo, mainFacts, scenarioSection } from './scenario.ts';
import { summaryOfMany } from './summary.ts';
import { notJudgedFacts, survivalBlocks } from './survival.ts';
import { watchedBlocks, watchedCosts } from './watched.ts';

const RESTORED = {
  clean: 'the cluster was restored',
  dirty: 'the cluster was not fully restored',
  unknown: 'it was not verified whether the cluster was restored',
};

/** Computed once for all media. */
export const sectionsOf = memoize(computeSections, ({ scenarios }) => scenarios.length);

function computeSections(exact: RunReport): ReportSections {
  const report = withReadableResults(exact);
  const { result, scenarios, topology } = report;
  const { run, verdict, cleanliness } = result;
  const shared = findingsOfAll(result.scenarios.filter(counts));
  const [watched] = result.scenarios.filter((one) => one.changes);
  const { exitCode = 0 } = watched?.command ?? {};
  return {
    verdict: watched && (!isJudged(watched) || (exitCode !== 0 && verdict === 'pass')) ? 'watched' : verdict,
    headline: watched
      ? `${run.topology}${exitCode === 0 ? '' : `; the command failed with exit code ${exitCode}`}`
      : [headline(report), ...reservations(report)].join('; '),
    about: [
      `Cluster ${run.topology}, Kubernetes ${topology.cluster.kubernetesVersion}, ${minute(run.startedAt)} UTC.`,
      ...(result.pace && !isFullPace(result.pace) ? [`Pace: ${paceInWords(result.pace)}.`] : []),
      ...(watched ? [] : [{ text: `${cleanliness}: ${RESTORED[cleanliness]}.`, badge: cleanliness }]),
    ],
    brief: briefOf(report, watched),
    summary: watched
      ? [
          watchedCosts(watched),
          ...watchedBlocks(watched),
          bystanderFacts([watched]),
          ...howItEnded(report),
          ...findings([watched], shared),
          PROBE_NAMES,
        ]
      : [
          changeSection(result),
          ...whatItSurvives(report),
          bystanderFacts(result.scenarios.filter(counts)),
          ...howItEnded(report),
          causesSection(result, scenarios),
          notJudgedFacts(result.scenarios.filter(counts)),
          unavailableFacts(result.scenarios),
          paragraph(...sinceLastTime(nightOf(exact.result), report.earlier).texts),
          ...summary(report, shared),
        ],
    scenarios: scenarios.map((scenario) => {
      const findings = scenario.result.findings.filter((finding) => !shared.includes(finding));
      return scenarioSection(
        { ...scenario, result: { ...scenario.result, findings } },
        scenarios.length === 1,
      );
    }),
    run: [
      { ...section('Measurement quality', measurementQuality(report)), isFolded: true },
      runDetails(report, watched !== undefined),
      ...clusterSections(result),
      ...(watched ? [] : [diagrams(report)]),
    ],
  };
}

function diagrams({ topology, result }: RunReport): Section {
  return appendix(
    'Diagrams',
    { kind: 'figure', title: 'Topology', diagram: topologyDiagram(topology) },
    { kind: 'figure', title: 'Schedule', diagram: runDiagram(result) },
  );
}

function runDetails({ result }: RunReport, isWatch: boolean): Section {
  const { run } = result;
  const merged = run.shards?.filter((shard) => shard.run !== undefined).length;
  return appendix(
    'Run details',
    facts(
      ['Run', run.id, run.shards && `merged from ${merged} of ${count(run.shards.length, 'shard')}`],
      ['Command', ...run.command.split('\n')],
      ['Seed', isWatch ? undefined : String(run.seed)],
      ['Started', run.startedAt],
      ['Finished', run.finishedAt ?? 'not finished'],
      ['holdfast', run.holdfast],
      ['Pace', result.pace && paceInWords(result.pace)],
      ['Provider', run.provider],
      ['Kubernetes release', run.profileReason],
    ),
  );
}

function withReadableResults(report: RunReport): RunReport {
  const scenarios = report.scenarios.map((one) => ({ ...one, result: readableResult(one.result) }));
  return {
    ...report,
    scenarios,
    result: { ...report.result, scenarios: scenarios.map(({ result }) => result) },
  };
}

/** Such as weaknesses of the design. */
function findingsOfAll([first, ...others]: readonly ScenarioResult[]): readonly string[] {
  if (!first) return [];
  return first.findings.filter((finding) => others.every(({ findings }) => findings.includes(finding)));
}

/** The summary shows this many findings. */
const FINDINGS_MAX = 3;

/** First what single scenarios measured: the first finding of each, then their second ones. */
function findings(results: readonly ScenarioResult[], shared: readonly string[]): Block[] {
  const own = results.toSorted(byVerdict).flatMap((result) => {
    const notShared = result.findings.filter((finding) => !shared.includes(finding));
    return notShared.map((finding, rank) => ({ rank, finding, name: nameOf(result) }));
  });
  const equal = groupedBy(
    own.toSorted((one, other) => one.rank - other.rank),
    ({ finding }) => finding,
  );
  const ranked = [...equal].map(([finding, [first, ...others]]) => {
    return `${first?.name ?? ''}${others.length === 0 ? '' : ` and ${others.length} more`}: ${finding}`;
  });
  const all = [...ranked, ...shared];
  const rest = all.slice(FINDINGS_MAX).map((finding) => [finding]);
  const share = rest.length === 0 ? '' : ` (${FINDINGS_MAX} of ${all.length})`;
  return [
    facts([`Findings${share}`, ...all.slice(0, FINDINGS_MAX)]),
    appendix('More findings', table(['finding'], rest)),
  ];
}

function headline({ scenarios, plan }: RunReport): string {
  const counting = scenarios.filter(({ result }) => counts(result));
  const [only, ...others] = counting;
  if (!only) return 'no scenario ran';
  if (others.length === 0 && plan.length === 1) return nameOf(only.result);
  const total = count(Math.max(plan.length, counting.length), 'scenario');
  const number = (verdict: Verdict): number =>
    counting.filter(({ result }) => result.verdict === verdict).length;
  return number('fail') > 0 ? `${number('fail')} of ${total} failed` : `${number('pass')} of ${total} passed`;
}

/** What a reader must not miss beside the verdict. */
function reservations({ scenarios }: RunReport): readonly string[] {
  const losses = survivalOf(scenarios).filter(({ outcome, isExpected }) => outcome === 'lost' && isExpected);
  const notJudged = notJudgedSummary(scenarios.map(({ result }) => result).filter(counts));
  return [
    ...(losses.length === 0
      ? []
      : [`${losses.length} known ${losses.length === 1 ? 'weakness' : 'weaknesses'}`]),
    ...(notJudged === undefined ? [] : [notJudged]),
  ];
}

function whatItSurvives({ result, scenarios, topology }: RunReport): Block[] {
  const untried = untriedOf(result.design ?? [], topology, scenarios);
  return survivalBlocks(survivalOf(scenarios), untried, result.verdict === 'fail');
}

/** They are among the scenarios of the headline, and in no other figure. */
function unavailableFacts(results: readonly ScenarioResult[]): Block {
  const lines = results.flatMap(({ name, unavailable }) =>
    unavailable === undefined ? [] : `${name}: ${unavailable}`,
  );
  return facts(['Unavailable here', ...new Set(lines)]);
}

function summary({ result, scenarios }: RunReport, shared: readonly string[]): Block[] {
  const counting = scenarios.filter((scenario) => counts(scenario.result));
  const [only, ...others] = counting;
  return [
    ...(only ? [others.length === 0 ? summaryOfOne(only.result) : summaryOfMany(counting)] : []),
    ...findings(
      counting.map((scenario) => scenario.result),
      shared,
    ),
    ...(only ? [PROBE_NAMES] : []),
    ...(others.length > 0 ? [notPassed(counting), overview(counting)] : []),
    section('Reproduce this run', code(reproduceCommand(result))),
  ];
}

const PROBE_NAMES = paragraph({
  text: 'Probe names: "new" opens a connection for each request, "reused" keeps one open, "h2" uses HTTP/2.',
  tone: 'soft',
});

function summaryOfOne(result: ScenarioResult): Block {
  const { verdict, checks } = result;
  const decisive = checks.filter((check) => check.verdict === verdict);
  const share = `${decisive.length} of ${count(checks.length, 'check')}`;
  const answers = {
    pass: `Pass: all ${count(checks.length, 'check')} passed`,
    fail: `Fail: ${share} failed`,
    inconclusive: `Inconclusive: ${share} could not be decided`,
    invalid: 'Invalid: the experiment did not run as designed',
  };
  const reasons = decisive.map(({ name, explanation }) => `${name}: ${firstSentence(explanation)}`);
  return facts(...mainFacts(result), [
    'Verdict',
    answers[verdict],
    ...(verdict === 'pass' ? [] : reasons.slice(0, 3)),
  ]);
}

function notPassed(scenarios: readonly ScenarioReport[]): Section {
  return section(
    'Not passed',
    table(
      ['scenario', 'verdict', 'reason'],
      scenarios
        .filter(({ result }) => result.verdict !== 'pass')
        .map((scenario) => {
          const { verdict, checks, causes } = scenario.result;
          const wrong = checks.filter((check) => check.verdict !== 'pass').slice(0, 2);
          const reasons =
            causes?.map(({ title }) => `${title}.`) ??
            wrong.map(({ explanation }) => firstSentence(explanation));
          return [linkTo(scenario.result), { text: verdict, badge: verdict }, reasons.join(' ')];
        }),
      true,
    ),
  );
}

function overview(scenarios: readonly ScenarioReport[]): Section {
  return {
    ...section(
      'All scenarios',
      paragraph({
        text: 'Takeover time and longest outages [expected]. API read: reads that need an etcd quorum. Service: the node with the longest outage.',
        tone: 'soft',
      }),
      toleranceTable(scenarios),
    ),
    isExtra: true,
  };
}

/** The tolerance matrix, beside how each scenario ended. */
export function toleranceTable(scenarios: readonly ScenarioReport[]): Block {
  return table(
    ['scenario', 'verdict', 'cluster', 'takeover', ...CAPABILITIES],
    scenarios.map((scenario) => {
      const { verdict, cleanliness } = scenario.result;
      const takeover = takeoverOf(scenario.result);
      return [
        linkTo(scenario.result),
        { text: verdict, badge: verdict },
        { text: cleanliness, badge: cleanliness },
        takeover
          ? {
              text: readableTime(takeover.ms),
              note: takeover.allowedMs === undefined ? undefined : `≤ ${readableTime(takeover.allowedMs)}`,
            }
          : '–',
        ...CAPABILITIES.map((capability) => scenario.tolerance[capability]),
      ];
    }),
  );
}
