// Builds the opening of a report for `holdfast watch`, where others change the cluster. It shows how long clients could not use the
// cluster.
import type { ApiDegradation } from '../../../judge/result/outage.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { noteBeforeOutageEnd } from '../../../judge/assembly/cluster-changes.ts';
import { mayHaveBrokenLimit } from '../../../judge/verdict/violations/violations.ts';
import { pluralize, formatRoundedTimeRange, formatRoundedTime, withoutFullStop } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { describeClusterChange } from '../cluster-change-text.ts';
import { clientLossLines, describePartialOutage, writesSummary } from '../digest.ts';
import { watchOverview } from '../overview/watch-overview.ts';
import { factsBlock, foldedSection, paragraphBlock, type ReportBlock, type ReportOpening } from './blocks.ts';
import { abnormalEndSections, truncatedList } from './brief.ts';
import { bystanderFacts } from './bystanders.ts';
import { observationsSection } from './findings.ts';
import { type ClientInterruption, findClientInterruptions } from './interruptions.ts';
import { stepTableFromNotes } from './steps.ts';
import { changesAroundOutage, formatWallClockTime, sortOutagesByImportance } from './watched-outages.ts';

/** The summary lists at most this many outages. The table of outages in the details has all of them. */
const MAX_LISTED_OUTAGES = 10;
const MAX_BRIEF_CONDITIONS = 3;

/**
 * Returns the opening for a watch, or undefined if only holdfast changed the cluster.
 * @param shared the observations that all scenarios have in common
 */
export function watchReportOpening(report: RunReport, shared: readonly string[]): ReportOpening | undefined {
  const result = report.result.scenarios.find(({ changes }) => changes);
  if (!result) return undefined;
  const others = result.checks.filter((one) => one.verdict !== 'pass' && one.name !== 'limits-kept');
  const remarks = [...others.map(({ explanation }) => explanation), ...result.findings];
  const [outages = paragraphBlock(), steps = paragraphBlock(), facts = paragraphBlock()] =
    outageBlocks(result);
  return {
    overview: watchOverview(report, result),
    brief: [
      { kind: 'list', items: conditionLines(result, MAX_BRIEF_CONDITIONS) },
      bystanderFacts([result], 'brief'),
      ...abnormalEndSections(report),
      truncatedList(remarks.map((one) => [one])),
    ],
    summary: [
      ...abnormalEndSections(report),
      bystanderFacts([result], 'brief'),
      foldedSection('Outages by step', steps),
      foldedSection('Outages in detail', outages, facts),
      ...observationsSection([result], shared),
    ],
  };
}

function outageBlocks(result: ScenarioResult): ReportBlock[] {
  const most = MAX_LISTED_OUTAGES;
  const all = findClientInterruptions(result);
  const longest = sortOutagesByImportance(all, result).slice(0, most);
  const deciding = longest.filter((one) => mayHaveBrokenLimit(one, result));
  const others = all.filter((one) => longest.includes(one) && !deciding.includes(one));
  const lines = [...deciding, ...others].map((one) => [describeInterruption(one, result)]);
  if (all.length === 0) lines.push(['Clients saw no outage.']);
  if (all.length > most) lines.push([`And ${pluralize(all.length - most, 'shorter one')}.`]);
  lines.push(...conditionLines(result, most));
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

function conditionLines(result: ScenarioResult, most: number): string[][] {
  return (result.conditions ?? [])
    .toSorted((one, other) => other.lengthMs - one.lengthMs)
    .slice(0, most)
    .map((one) => [`${formatWallClockTime(one, result)}: ${describeApiCondition(one)}.`]);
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

export function describeApiCondition({ kind, lengthMs, hosts, requests, reason }: ApiDegradation): string {
  const time = formatRoundedTime(lengthMs);
  if (kind === 'throttled' || kind === 'slow')
    return `${pluralize(requests, 'request')} ${requests === 1 ? `was ${kind}` : `were ${kind} within ${time}`} (${reason})`;
  const who = hosts.length === 0 ? 'an apiserver' : `the apiserver on ${hosts.join(', ')}`;
  return `${who} was ${kind.replace('-', ' ')}${lengthMs > 0 ? ` for at least ${time}` : ''} (${reason})`;
}
