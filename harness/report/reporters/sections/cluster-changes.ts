// Builds the opening of a report for `holdfast watch`, where others change the cluster. It shows how long clients could not use the
// cluster.
import { violationSubjectName } from '../../../judge/impact/clients.ts';
import type { ApiDegradation } from '../../../judge/outage-schema.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { findChangesNearOutage, noteBeforeOutageEnd } from '../../../judge/results/cluster-changes.ts';
import { partialFailureShare } from '../../../judge/timelines/disruptions.ts';
import { longestOutageOf } from '../../../judge/timelines/series.ts';
import { mayHaveBrokenLimit } from '../../../judge/violations/violations.ts';
import { APISERVER_PROGRAM } from '../../../record/cluster-changes.ts';
import {
  pluralize,
  formatRoundedTimeRange,
  formatRoundedTime,
  formatUtcTime,
  withoutFullStop,
} from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { describeClusterChange } from '../cluster-change-text.ts';
import { clientLossLines, hasSubstantiveChecks, describePartialOutage, writesSummary } from '../digest.ts';
import { describeClientOutage } from '../outage-text.ts';
import { criticalViolationHeadlines } from '../worst-news.ts';
import { dataLossAdvice } from './action.ts';
import {
  type RecommendedAction,
  type ReportBlock,
  type OutageTableRow,
  factsBlock,
  type ReportOpening,
  paragraphBlock,
  sectionBlock,
} from './blocks.ts';
import { MAX_BRIEF_OUTAGE_LINES, abnormalEndSections, truncatedList } from './brief.ts';
import { bystanderFacts } from './bystanders.ts';
import { observationsSection } from './findings.ts';
import { type ClientInterruption, findClientInterruptions } from './interruptions.ts';
import { stepTableFromNotes } from './steps.ts';

/** The summary lists at most this many outages. The table of outages in the details has all of them. */
const MAX_LISTED_OUTAGES = 10;

/** If a watch lasts longer than a day, the time of each outage includes the date. */
const DAY_MS = 24 * 3_600_000;

/**
 * Returns the opening for a watch, or undefined if only holdfast changed the cluster.
 * @param shared the observations that all scenarios have in common
 */
export function watchReportOpening(report: RunReport, shared: readonly string[]): ReportOpening | undefined {
  const { scenarios, run, verdict } = report.result;
  const result = scenarios.find(({ changes }) => changes);
  if (!result) return undefined;
  const { exitCode = 0 } = result.command ?? {};
  const common = [bystanderFacts([result]), ...abnormalEndSections(report)];
  const [outages = paragraphBlock(), ...details] = outageBlocks(result);
  const isTabled = findClientInterruptions(result).length > 0;
  const others = result.checks.filter((one) => one.verdict !== 'pass' && one.name !== 'limits-kept');
  const remarks = [...others.map(({ explanation }) => explanation), ...result.findings];
  return {
    verdict: !hasSubstantiveChecks(result) || (exitCode !== 0 && verdict === 'pass') ? 'watched' : verdict,
    headline: [
      ...criticalViolationHeadlines([result]),
      `${run.topology}: ${watchHeadline(result)}`,
      ...(exitCode === 0 ? [] : [`the command failed with exit code ${exitCode}`]),
    ].join('; '),
    brief: [
      ...outageBlocks(result, MAX_BRIEF_OUTAGE_LINES).filter(({ kind }) => kind !== 'table'),
      ...common,
      truncatedList(remarks.map((one) => [one])),
    ],
    action: dataLossAdvice([result]) ?? brokenLimitAdvice(result),
    summary: [
      watchOutageTable(result),
      { ...sectionBlock('Outages in detail', outages), isFolded: isTabled },
      ...details,
      ...common,
      ...observationsSection([result], shared),
    ],
  };
}

/** Returns advice if an outage broke a limit, and otherwise undefined. */
function brokenLimitAdvice(result: ScenarioResult): RecommendedAction | undefined {
  const outage = sortOutagesByImportance(findClientInterruptions(result), result).find((one) =>
    mayHaveBrokenLimit(one, result),
  );
  if (!outage || result.verdict !== 'fail') return undefined;
  const [change] = changesAroundOutage(outage, result)?.changes ?? [];
  return {
    why: `The outage at ${formatWallClockTime(outage, result)} broke your limit`,
    what: change
      ? `Look into this change: ${describeClusterChange(change)}.`
      : 'Look at the logs of that moment.',
  };
}

function watchHeadline(result: ScenarioResult): string {
  const all = findClientInterruptions(result);
  const longest = longestOutageOf(all);
  const share = longest && partialFailureShare(longest);
  const stopped = (result.workloads ?? []).filter(({ fewestReady }) => fewestReady === 0).length;
  const partly = share === undefined ? '' : ` (${Math.round(100 * share)} % of the requests)`;
  const length = longest ? `${formatRoundedTime(longest.upperMs ?? longest.lowerMs)}${partly}` : '';
  const outages = all.length === 1 ? `1 outage of ${length}` : `${all.length} outages, up to ${length}`;
  const found = [
    ...(all.length > 0 ? [outages] : []),
    ...(stopped > 0 ? [`${pluralize(stopped, 'workload')} stopped`] : []),
  ];
  return (
    found.join('; ') ||
    (result.probes.some(({ capability, samples }) => capability === 'api' && samples > 0)
      ? 'no outage'
      : 'nothing was measured')
  );
}

function outageBlocks(result: ScenarioResult, most = MAX_LISTED_OUTAGES): ReportBlock[] {
  const all = findClientInterruptions(result);
  const longest = sortOutagesByImportance(all, result).slice(0, most);
  const deciding = longest.filter((one) => mayHaveBrokenLimit(one, result));
  const others = all.filter((one) => longest.includes(one) && !deciding.includes(one));
  const lines = [...deciding, ...others].map((one) => [describeInterruption(one, result)]);
  if (all.length === 0) lines.push(['Clients saw no outage.']);
  if (all.length > most) lines.push([`And ${pluralize(all.length - most, 'shorter one')}.`]);
  const conditions = (result.conditions ?? [])
    .toSorted((one, other) => other.lengthMs - one.lengthMs)
    .slice(0, most);
  lines.push(
    ...conditions.map((one) => [`${formatWallClockTime(one, result)}: ${describeApiCondition(one)}.`]),
  );
  const limits = result.checks.find(({ name }) => name === 'limits-kept');
  const { line, exitCode } = result.command ?? {};
  return [
    { kind: 'list', items: lines },
    stepTableFromNotes(result),
    factsBlock(
      ['What clients lost', ...clientLossLines(result)],
      ['Writes', result.writes && writesSummary(result.writes)],
      ['Limits', limits?.explanation],
      ['Command', line, ...(exitCode === undefined ? [] : [`exit code ${exitCode}`])],
    ),
  ];
}

/** Returns a sentence such as "12:04:31 UTC: the API was down for 9.1–9.3 s while kube-apiserver on cp-1 went from v1.33.4 to v1.34.3." */
function describeInterruption(outage: ClientInterruption, result: ScenarioResult): string {
  const { what, reason, lowerMs, upperMs } = outage;
  const all = result.changes ?? [];

  const { when, changes = [] } = changesAroundOutage(outage, result) ?? {};
  const note = noteBeforeOutageEnd(outage, all);
  const last = note === undefined ? '' : ` Last note: ${note}.`;
  const meanwhile = when === undefined ? '' : ` ${when} ${changes.map(describeClusterChange).join(' and ')}`;
  const share = describePartialOutage(outage);
  const length = share === undefined ? `for ${formatRoundedTimeRange(lowerMs, upperMs)}` : 'again and again';
  const details = share === undefined ? '' : `: ${share}`;
  return `${formatWallClockTime(outage, result)}: ${what} ${length}${meanwhile}${details}.${reason ? ` Reason: ${withoutFullStop(reason)}.` : ''}${last}`;
}

/** Builds the table of the longest outages, each next to the limit for its probe. */
function watchOutageTable(result: ScenarioResult): ReportBlock {
  const rows = sortOutagesByImportance(findClientInterruptions(result), result)
    .slice(0, MAX_LISTED_OUTAGES)
    .map((one): OutageTableRow => {
      const { when = '', changes = [] } = changesAroundOutage(one, result) ?? {};
      const { limitMs } =
        result.impact?.[0]?.clients.find(
          ({ client }) => client === violationSubjectName({ ...one, subject: 'other' }, result),
        ) ?? {};
      const { lowerMs, upperMs } = one;
      const failedShare = partialFailureShare(one);
      const text = describeClientOutage({
        kind: failedShare === undefined ? 'outage' : 'partial',
        lowerMs,
        upperMs,
        failedShare,
      });
      return {
        label: `${formatWallClockTime(one, result)}: ${one.kind}`,
        answer:
          result.verdict === 'fail' && mayHaveBrokenLimit(one, result)
            ? { text: 'Too long', badge: 'fail' }
            : undefined,
        notes: changes.slice(0, 1).map((change) => `${when} ${describeClusterChange(change)}`),
        cells: [{ text, ms: upperMs ?? lowerMs, limitMs }],
      };
    });
  return { kind: 'costs', head: ['outage', 'length'], rows };
}

/** Sorts the outages that decided the verdict first, and the rest by length. */
function sortOutagesByImportance(
  all: readonly ClientInterruption[],
  result: ScenarioResult,
): ClientInterruption[] {
  return all.toSorted(
    (one, other) =>
      Number(mayHaveBrokenLimit(other, result)) - Number(mayHaveBrokenLimit(one, result)) ||
      other.lowerMs - one.lowerMs,
  );
}

/**
 * Finds the cluster changes around an outage. Changes of an apiserver are ignored for the outage of a service, because they cannot explain
 * it.
 */
function changesAroundOutage(
  outage: ClientInterruption,
  { changes = [] }: ScenarioResult,
): ReturnType<typeof findChangesNearOutage> {
  return findChangesNearOutage(
    outage,
    changes.filter(({ program }) => !outage.isService || program !== APISERVER_PROGRAM),
  );
}

function formatWallClockTime(
  { startMs }: { readonly startMs: number },
  { startedAt, startedAtMs, finishedAtMs = Infinity }: ScenarioResult,
): string {
  const at = formatUtcTime(Date.parse(startedAt) + startMs - startedAtMs);
  return finishedAtMs - startedAtMs < DAY_MS ? at.slice(11) : at;
}

export function describeApiCondition({ kind, lengthMs, hosts, requests, reason }: ApiDegradation): string {
  const time = formatRoundedTime(lengthMs);
  if (kind === 'throttled' || kind === 'slow')
    return `${pluralize(requests, 'request')} ${requests === 1 ? `was ${kind}` : `were ${kind} within ${time}`} (${reason})`;
  const who = hosts.length === 0 ? 'an apiserver' : `the apiserver on ${hosts.join(', ')}`;
  return `${who} was ${kind.replace('-', ' ')}${lengthMs > 0 ? ` for at least ${time}` : ''} (${reason})`;
}
