// The opening of a report about holdfast's own faults: what the cluster survives, and why it does not.
import { counts, type ScenarioResult } from '../../../judge/result.ts';
import type { Verdict } from '../../../judge/verdict.ts';
import { count, readableTime } from '../../../util/text.ts';
import type { RunReport, ScenarioReport } from '../../report.ts';
import { sinceLastTime } from '../../trend/last-time.ts';
import { nightOf } from '../../trend/measures.ts';
import { firstSentence, nameOf, notJudgedSummary, reproduceCommand, takeoverOf } from '../digest.ts';
import { runDiagram, topologyDiagram } from '../mermaid.ts';
import { survivalOf, untriedOf } from '../survival.ts';
import { CAPABILITIES } from '../tolerance.ts';
import {
  appendix,
  type Block,
  code,
  facts,
  type Opening,
  paragraph,
  section,
  type Section,
  table,
} from './blocks.ts';
import { briefOf, howItEnded } from './brief.ts';
import { bystanderFacts } from './bystanders.ts';
import { causesSection } from './causes.ts';
import { designChangeSection } from './design-change.ts';
import { findings, PROBE_NAMES } from './findings.ts';
import { linkTo, mainFacts } from './scenario.ts';
import { summaryOfMany } from './summary.ts';
import { notJudgedFacts, survivalBlocks } from './survival.ts';

const RESTORED = {
  clean: 'the cluster was restored',
  dirty: 'the cluster was not fully restored',
  unknown: 'it was not verified whether the cluster was restored',
};

/** @param shared the findings that all scenarios have */
export function openingOfFaults(report: RunReport, shared: readonly string[]): Opening {
  const { result, scenarios } = report;
  const { run, verdict, cleanliness } = result;
  return {
    verdict,
    headline: [headline(report), ...reservations(report)].join('; '),
    brief: briefOf(report),
    summary: [
      designChangeSection(result),
      ...whatItSurvives(report),
      bystanderFacts(result.scenarios.filter(counts)),
      ...howItEnded(report),
      causesSection(result, scenarios),
      notJudgedFacts(result.scenarios.filter(counts)),
      unavailableFacts(result.scenarios),
      paragraph(...sinceLastTime(nightOf(result), report.earlier).texts),
      ...summary(report, shared),
    ],
    about: [{ text: `${cleanliness}: ${RESTORED[cleanliness]}.`, badge: cleanliness }],
    seed: String(run.seed),
    appendices: [diagrams(report)],
  };
}

function diagrams({ topology, result }: RunReport): Section {
  return appendix(
    'Diagrams',
    { kind: 'figure', title: 'Topology', diagram: topologyDiagram(topology) },
    { kind: 'figure', title: 'Schedule', diagram: runDiagram(result) },
  );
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
    ...(only ? [others.length === 0 ? summaryOfOne(only) : summaryOfMany(counting)] : []),
    ...findings(
      counting.map((scenario) => scenario.result),
      shared,
    ),
    ...(only ? [PROBE_NAMES] : []),
    ...(others.length > 0 ? [notPassed(counting), overview(counting)] : []),
    section('Reproduce this run', code(reproduceCommand(result))),
  ];
}

function summaryOfOne(scenario: ScenarioReport): Block {
  const { verdict, checks } = scenario.result;
  const decisive = checks.filter((check) => check.verdict === verdict);
  const share = `${decisive.length} of ${count(checks.length, 'check')}`;
  const answers = {
    pass: `Pass: all ${count(checks.length, 'check')} passed`,
    fail: `Fail: ${share} failed`,
    inconclusive: `Inconclusive: ${share} could not be decided`,
    invalid: 'Invalid: the experiment did not run as designed',
  };
  const reasons = decisive.map(({ name, explanation }) => `${name}: ${firstSentence(explanation)}`);
  return facts(...mainFacts(scenario), [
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
