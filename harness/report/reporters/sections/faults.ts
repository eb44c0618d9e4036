// Builds the opening of a report for `holdfast run`: the outage that each kind of failure caused, and why scenarios failed.
import { FAILOVERS } from '../../../judge/failure-schema.ts';
import { counts, type ScenarioResult } from '../../../judge/result.ts';
import { isUndecided, type Verdict } from '../../../judge/verdict.ts';
import type { Capability } from '../../../record/capabilities.ts';
import { count, readableTime } from '../../../util/text.ts';
import type { RunReport, ScenarioReport } from '../../report.ts';
import { sinceLastTime } from '../../trend/last-time.ts';
import { nightOf } from '../../trend/measures.ts';
import { nameOf, reproduceCommand, takeoverOf } from '../digest.ts';
import type { FailureRow } from '../failure-rows.ts';
import { runDiagram, topologyDiagram } from '../mermaid.ts';
import { CAPABILITIES } from '../tolerance.ts';
import { graveNews, longestViolation } from '../worst-news.ts';
import { actionOf } from './action.ts';
import {
  appendix,
  type Block,
  code,
  type Costs,
  facts,
  type Opening,
  paragraph,
  type Section,
  section,
  table,
  type Text,
} from './blocks.ts';
import { briefOf, howItEnded } from './brief.ts';
import { bystanderFacts } from './bystanders.ts';
import { causesSection } from './causes.ts';
import { designChangeSection } from './design-change.ts';
import { allRows, failureTable } from './failure-table.ts';
import { findings } from './findings.ts';
import { notJudgedFacts, notJudgedSubjects } from './not-judged.ts';
import { linkTo } from './scenario.ts';

const RESTORED = {
  clean: 'The cluster was restored.',
  dirty: { text: 'dirty: the cluster was not fully restored.', badge: 'dirty' },
  unknown: { text: 'It was not verified whether the cluster was restored.', badge: 'unknown' },
} as const;

/** The headline names these if they were not judged. */
const MAIN_CAPABILITIES: readonly (Capability | undefined)[] = ['api', 'api-read', 'api-write'];

/** @param shared the observations that all scenarios have in common */
export function openingOfFaults(report: RunReport, shared: readonly string[]): Opening {
  const { result, scenarios } = report;
  const { run, verdict, cleanliness } = result;
  const rows = allRows(report);
  const costs = failureTable(rows, report);
  const counting = scenarios.filter((scenario) => counts(scenario.result));
  const results = counting.map((scenario) => scenario.result);
  return {
    verdict,
    headline: [...graveNews(results), tally(report), ...mainFindings(rows, results)].join('; '),
    about: [RESTORED[cleanliness], ...comparison(report, costs)],
    action: actionOf(report, rows),
    brief: briefOf(report, costs),
    summary: [
      designChangeSection(result),
      costs,
      ...howItEnded(report),
      causesSection(result, scenarios),
      notJudgedFacts(results),
      unavailableFacts(result.scenarios),
      bystanderFacts(results),
      ...findings(results, shared),
      ...(counting.length > 1 ? [overview(counting)] : []),
    ],
    seed: String(run.seed),
    appendices: [
      { ...section('Reproduce this run', code(reproduceCommand(result))), isFolded: true },
      diagrams(report),
    ],
  };
}

/** Says whether the run is worse than earlier runs, by the same rule as `holdfast trend --gate`. */
function comparison({ result, earlier, baseline, plan }: RunReport, { rows }: Costs): readonly Text[] {
  const { isWorse, texts } = sinceLastTime(nightOf(result), earlier, baseline);
  if (isWorse) return [{ text: 'Worse than last time:', badge: 'fail' }, ...texts.slice(1)];
  // An inconclusive or invalid run must not be described as being as good as the previous run.
  if (isUndecided(result.verdict)) return [];
  return texts.length === 0 && plan.length > 1 && rows.length > 0
    ? ['No earlier run to compare with.']
    : texts;
}

function diagrams({ topology, result }: RunReport): Section {
  return appendix(
    'Diagrams',
    { kind: 'figure', title: 'Topology', diagram: topologyDiagram(topology) },
    { kind: 'figure', title: 'Schedule', diagram: runDiagram(result) },
  );
}

function tally({ scenarios, plan }: RunReport): string {
  const counting = scenarios.filter(({ result }) => counts(result));
  const [only, ...others] = counting;
  if (!only) return 'no scenario ran';
  if (others.length === 0 && plan.length === 1) return nameOf(only.result);
  const total = count(Math.max(plan.length, counting.length), 'scenario');
  const number = (verdict: Verdict): number =>
    counting.filter(({ result }) => result.verdict === verdict).length;
  return number('fail') > 0 ? `${number('fail')} of ${total} failed` : `${number('pass')} of ${total} passed`;
}

/**
 * Returns the key facts for the headline: the longest outage over a limit, or else the failover time; the number of weaknesses; and API
 * subjects that were not judged.
 */
function mainFindings(rows: readonly FailureRow[], results: readonly ScenarioResult[]): string[] {
  const failovers = FAILOVERS.flatMap((failover) => {
    const { api, outcome } = rows.find((row) => row.failover === failover) ?? {};
    if (outcome !== 'survives' || !api?.upperMs || (api.kind !== 'outage' && api.kind !== 'partial'))
      return [];
    const share =
      api.failedShare === undefined ? '' : ` (${Math.round(100 * api.failedShare)} % of the requests failed)`;
    return `failover in ${readableTime(api.kind === 'partial' ? api.lowerMs : api.upperMs)}${share}`;
  });
  const weak = rows.filter(({ outcome, scenario }) => outcome === 'weakness' && scenario);
  const accepted = weak.filter(({ violations }) => violations.length > 0).length;
  const weaknesses = (number: number, kind: string): string[] =>
    number === 0 ? [] : [`${number} ${kind} ${number === 1 ? 'weakness' : 'weaknesses'}`];
  const open = notJudgedSubjects(results, ({ capability }) => MAIN_CAPABILITIES.includes(capability));
  return [
    ...[...longestViolation(results), ...failovers].slice(0, 1),
    ...weaknesses(accepted, 'accepted'),
    ...weaknesses(weak.length - accepted, 'known'),
    ...(open.length === 0 ? [] : [`not judged: ${open.join(', ')}`]),
  ];
}

/** Lists the scenarios that cannot run on this cluster. The total in the headline counts them, but no other figure does. */
function unavailableFacts(results: readonly ScenarioResult[]): Block {
  const lines = results.flatMap(({ name, unavailable }) =>
    unavailable === undefined ? [] : `${name}: ${unavailable}`,
  );
  return facts(['Unavailable here', ...new Set(lines)]);
}

function overview(scenarios: readonly ScenarioReport[]): Section {
  return appendix(
    'All scenarios in one table',
    paragraph({
      text: 'Takeover time and longest outages [expected]. API read: reads that need an etcd quorum. Service: the node with the longest outage.',
      tone: 'soft',
    }),
    toleranceTable(scenarios),
  );
}

/** Builds the tolerance matrix, with the verdict and cleanliness of each scenario. */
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
