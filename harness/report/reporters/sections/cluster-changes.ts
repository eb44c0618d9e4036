// Builds the opening of a report for `holdfast watch`, where others change the cluster. It shows how long clients could not use the
// cluster.
import { outageLimitMs } from '../../../judge/limits.ts';
import type { Condition } from '../../../judge/outage-schema.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { circumstancesOf, noteAt } from '../../../judge/results/cluster-changes.ts';
import { partialShare } from '../../../judge/timelines/disruptions.ts';
import { longestOf } from '../../../judge/timelines/series.ts';
import { APISERVER } from '../../../record/cluster-changes.ts';
import { count, readableBounds, readableTime, utcTime, withoutFullStop } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { changeText } from '../cluster-change-text.ts';
import { apiImpact, apiProbes, isJudged, shareText, writesSummary } from '../digest.ts';
import { costText } from '../failures.ts';
import { graveNews } from '../worst-news.ts';
import { graveAction } from './action.ts';
import { type Action, type Block, type CostRow, facts, type Opening, paragraph, section } from './blocks.ts';
import { FEW, howItEnded, shortList } from './brief.ts';
import { bystanderFacts } from './bystanders.ts';
import { findings } from './findings.ts';
import { type Interruption, interruptions, isDeciding } from './interruptions.ts';
import { notedSteps } from './steps.ts';

/** The summary lists at most this many outages. The table of outages in the details has all of them. */
const SHOWN_MAX = 10;

/** If a watch lasts longer than a day, the time of each outage includes the date. */
const DAY_MS = 24 * 3_600_000;

/**
 * Returns the opening for a watch, or undefined if only holdfast changed the cluster.
 * @param shared the observations that all scenarios have in common
 */
export function openingOfChanges(report: RunReport, shared: readonly string[]): Opening | undefined {
  const { scenarios, run, verdict } = report.result;
  const result = scenarios.find(({ changes }) => changes);
  if (!result) return undefined;
  const { exitCode = 0 } = result.command ?? {};
  const common = [bystanderFacts([result]), ...howItEnded(report)];
  const [outages = paragraph(), ...details] = outageBlocks(result);
  const isTabled = interruptions(result).length > 0;
  const others = result.checks.filter((one) => one.verdict !== 'pass' && one.name !== 'limits-kept');
  const remarks = [...others.map(({ explanation }) => explanation), ...result.findings];
  return {
    verdict: !isJudged(result) || (exitCode !== 0 && verdict === 'pass') ? 'watched' : verdict,
    headline: [
      ...graveNews([result]),
      `${run.topology}: ${mainFinding(result)}`,
      ...(exitCode === 0 ? [] : [`the command failed with exit code ${exitCode}`]),
    ].join('; '),
    brief: [
      ...outageBlocks(result, FEW).filter(({ kind }) => kind !== 'table'),
      ...common,
      shortList(remarks.map((one) => [one])),
    ],
    action: graveAction([result]) ?? actionOf(result),
    summary: [
      costs(result),
      { ...section('Outages in detail', outages), isFolded: isTabled },
      ...details,
      ...common,
      ...findings([result], shared),
    ],
  };
}

/** Returns advice if an outage broke a limit, and otherwise undefined. */
function actionOf(result: ScenarioResult): Action | undefined {
  const outage = byWeight(interruptions(result), result).find((one) => isDeciding(one, result));
  if (!outage || result.verdict !== 'fail') return undefined;
  const [change] = around(outage, result)?.changes ?? [];
  return {
    why: `The outage at ${timeOf(outage, result)} broke your limit`,
    what: change ? `Look into this change: ${changeText(change)}.` : 'Look at the logs of that moment.',
  };
}

function mainFinding(result: ScenarioResult): string {
  const all = interruptions(result);
  const longest = longestOf(all);
  const share = longest && partialShare(longest);
  const stopped = (result.workloads ?? []).filter(({ fewestReady }) => fewestReady === 0).length;
  const partly = share === undefined ? '' : ` (${Math.round(100 * share)} % of the requests)`;
  const length = longest ? `${readableTime(longest.upperMs ?? longest.lowerMs)}${partly}` : '';
  const outages = all.length === 1 ? `1 outage of ${length}` : `${all.length} outages, up to ${length}`;
  const found = [
    ...(all.length > 0 ? [outages] : []),
    ...(stopped > 0 ? [`${count(stopped, 'workload')} stopped`] : []),
  ];
  return (
    found.join('; ') ||
    (apiProbes(result).some(({ samples }) => samples > 0) ? 'no outage' : 'nothing was measured')
  );
}

function outageBlocks(result: ScenarioResult, most = SHOWN_MAX): Block[] {
  const all = interruptions(result);
  const longest = byWeight(all, result).slice(0, most);
  const deciding = longest.filter((one) => isDeciding(one, result));
  const others = all.filter((one) => longest.includes(one) && !deciding.includes(one));
  const lines = [...deciding, ...others].map((one) => [inWords(one, result)]);
  if (all.length === 0) lines.push(['Clients saw no outage.']);
  if (all.length > most) lines.push([`And ${count(all.length - most, 'shorter one')}.`]);
  const conditions = (result.conditions ?? [])
    .toSorted((one, other) => other.lengthMs - one.lengthMs)
    .slice(0, most);
  lines.push(...conditions.map((one) => [`${timeOf(one, result)}: ${conditionText(one)}.`]));
  const limits = result.checks.find(({ name }) => name === 'limits-kept');
  const { line, exitCode } = result.command ?? {};
  return [
    { kind: 'list', items: lines },
    notedSteps(result),
    facts(
      ['Impact on API clients', apiImpact(result)],
      ['Writes', result.writes && writesSummary(result.writes)],
      ['Limits', limits?.explanation],
      ['Command', line, ...(exitCode === undefined ? [] : [`exit code ${exitCode}`])],
    ),
  ];
}

/** Returns a sentence such as "12:04:31 UTC: the API was down for 9.1–9.3 s while kube-apiserver on cp-1 went from v1.33.4 to v1.34.3." */
function inWords(outage: Interruption, result: ScenarioResult): string {
  const { what, reason, lowerMs, upperMs } = outage;
  const all = result.changes ?? [];

  const { when, changes = [] } = around(outage, result) ?? {};
  const note = noteAt(outage, all);
  const last = note === undefined ? '' : ` Last note: ${note}.`;
  const meanwhile = when === undefined ? '' : ` ${when} ${changes.map(changeText).join(' and ')}`;
  const share = shareText(outage);
  const length = share === undefined ? `for ${readableBounds(lowerMs, upperMs)}` : 'again and again';
  const details = share === undefined ? '' : `: ${share}`;
  return `${timeOf(outage, result)}: ${what} ${length}${meanwhile}${details}.${reason ? ` Reason: ${withoutFullStop(reason)}.` : ''}${last}`;
}

/** Builds the table of the longest outages, each next to the limit for its probe. */
function costs(result: ScenarioResult): Block {
  const rows = byWeight(interruptions(result), result)
    .slice(0, SHOWN_MAX)
    .map((one): CostRow => {
      const { when = '', changes = [] } = around(one, result) ?? {};
      const series = result.probes.find(({ name }) => name === one.probe);
      const limitMs = series && outageLimitMs(result.limits ?? [], series);
      const { lowerMs, upperMs } = one;
      const failedShare = partialShare(one);
      const text = costText({
        kind: failedShare === undefined ? 'outage' : 'partial',
        lowerMs,
        upperMs,
        failedShare,
      });
      return {
        label: `${timeOf(one, result)}: ${one.kind}`,
        answer: lowerMs > (limitMs ?? Infinity) ? { text: 'Too long', badge: 'fail' } : undefined,
        notes: changes.slice(0, 1).map((change) => `${when} ${changeText(change)}`),
        cells: [{ text, ms: upperMs ?? lowerMs, limitMs }],
      };
    });
  return { kind: 'costs', head: ['outage', 'length'], rows };
}

/** Sorts the outages that decided the verdict first, and the rest by length. */
function byWeight(all: readonly Interruption[], result: ScenarioResult): Interruption[] {
  return all.toSorted(
    (one, other) =>
      Number(isDeciding(other, result)) - Number(isDeciding(one, result)) || other.lowerMs - one.lowerMs,
  );
}

/**
 * Finds the cluster changes around an outage. Changes of an apiserver are ignored for the outage of a service, because they cannot explain
 * it.
 */
function around(outage: Interruption, { changes = [] }: ScenarioResult): ReturnType<typeof circumstancesOf> {
  return circumstancesOf(
    outage,
    changes.filter(({ program }) => !outage.isService || program !== APISERVER),
  );
}

function timeOf(
  { startMs }: { readonly startMs: number },
  { startedAt, startedAtMs, finishedAtMs = Infinity }: ScenarioResult,
): string {
  const at = utcTime(Date.parse(startedAt) + startMs - startedAtMs);
  return finishedAtMs - startedAtMs < DAY_MS ? at.slice(11) : at;
}

export function conditionText({ kind, lengthMs, hosts, requests, reason }: Condition): string {
  const time = readableTime(lengthMs);
  if (kind === 'throttled' || kind === 'slow')
    return `${count(requests, 'request')} ${requests === 1 ? `was ${kind}` : `were ${kind} within ${time}`} (${reason})`;
  const who = hosts.length === 0 ? 'an apiserver' : `the apiserver on ${hosts.join(', ')}`;
  return `${who} was ${kind.replace('-', ' ')}${lengthMs > 0 ? ` for at least ${time}` : ''} (${reason})`;
}
