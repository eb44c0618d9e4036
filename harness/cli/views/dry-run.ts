// holdfast run --dry-run: previews scenarios on the running cluster, or from the topology if there is none.
import type { RunDuration } from '../../advise/duration.ts';
import type { WorstOutage } from '../../advise/predict.ts';
import type { RunPreview } from '../../advise/preview.ts';
import { valueIfRead, isUnread } from '../../domain/snapshot.ts';
import { whyScenarioCannotRun } from '../../run/possible-scenarios.ts';
import { renderScenarioPreview, summarizeScenarioPreview } from '../../run/preview-text.ts';
import { VERBOSE_HINT } from '../../scenario/safety/preview.ts';
import { type SafetyRefusal, uniqueRefusals } from '../../scenario/safety/refusals.ts';
import { formatDuration } from '../../util/text.ts';
import { alignColumns, type OutputFormat, printResult } from '../terminal/outputs.ts';
import { failingFindingLines, hiddenDefectLines } from './lint.ts';

/** The summary names at most this many items per line, because longer lists would hide the other facts. */
const MAX_LISTED_NAMES = 4;

interface PreviewDisplayOptions {
  readonly output?: OutputFormat | undefined;
  /** Whether to show the commands for each host. */
  readonly verbose?: boolean | undefined;
}

export function printPreview(preview: RunPreview, display: PreviewDisplayOptions): void {
  printResult(display.output, preview, renderPreview(preview, display));
}

export function renderPreview(preview: RunPreview, { verbose = false }: PreviewDisplayOptions): string {
  const { cluster, scenarios } = preview;
  const facts = previewSummaryRows(preview).filter(([, text]) => text !== '');
  const head = [
    `dry run on ${cluster}: no changes are made`,
    ...alignColumns(facts.map(([label, text]) => [`  ${label}`, text])),
    ...hiddenDefectLines(cluster, preview.defects),
    ...failingFindingLines(preview.findings),
  ].join('\n');
  if (verbose) return `${head}\n\n${scenarios.map((one) => renderScenarioPreview(one, true)).join('')}`;
  const list =
    scenarios.length <= 1
      ? scenarios.map((one) => renderScenarioPreview(one).trimEnd())
      : alignColumns(scenarios.map((one) => [one.scenario, summarizeScenarioPreview(one)]));
  return `${head}\n\n${list.join('\n')}\n\n${VERBOSE_HINT}\n`;
}

/**
 * Returns the labelled facts at the top of a dry run, such as duration, hosts and worst outage. A fact that does not apply has an empty
 * text.
 */
function previewSummaryRows(preview: RunPreview): readonly (readonly [label: string, text: string])[] {
  const { cluster, needsConsent: isAttached, roles, abortWhen, limits, defaultLimit, load } = preview;
  const scenarios = preview.scenarios.filter(({ unavailable }) => unavailable === undefined);
  const faults = scenarios.flatMap((one) =>
    one.faults.flatMap((fault) => ('preview' in fault ? [fault] : [])),
  );
  const lasting = scenarios.flatMap(({ lastingChanges = [] }) => lastingChanges);
  const hosts = faults.flatMap(({ choices, preview: { targets } }) => choices ?? targets);
  const longestMs = Math.max(
    0,
    ...faults.map(({ preview: { limitMs, effect } }) => (effect.isForGood ? 0 : limitMs)),
  );
  const undoer = faults.every(({ preview: { onHosts } }) => onHosts)
    ? 'the hosts'
    : 'the hosts or this machine';
  const own = uniqueStrings([
    ...limits,
    ...(defaultLimit ? [`${defaultLimit} (the default)`] : []),
    ...scenarios.flatMap((one) => one.limits ?? []),
  ]);
  const refused = [
    ...scenarios.flatMap((one) => one.refused ?? []),
    ...faults.flatMap((one) => one.preview.refused),
  ];
  const needed = flagsThatLiftRefusals(refused);
  const possible = flagsThatLiftRefusals([...refused, ...faults.flatMap((one) => one.mayBeRefused ?? [])]);
  return [
    ['scenarios', describePreviewedScenarios(preview)],
    ['duration', describeRunDuration(preview.duration)],
    ['hosts', uniqueStrings(hosts).join(', ')],
    ...(preview.olderPrograms ?? []).map((text) => ['versions', text] as const),
    ['endpoint', preview.endpoint ?? ''],
    ['configuration', preview.owners ?? ''],
    ['at worst', describeWorstCase(preview)],
    ['silence', describeOpenConnectionsWait(preview)],
    ['may stop', describeStoppedApplications(scenarios)],
    [
      'undone',
      longestMs === 0
        ? ''
        : `each fault, by the scenario; if holdfast dies, by ${undoer} after ${formatDuration(longestMs)}`,
    ],
    ['other changes', describeOtherChanges(preview)],
    ['not undone', [...new Set(lasting)].join('; ')],
    ['load', load === undefined ? '' : `${load}, in a namespace that is removed afterwards`],
    [
      'must keep',
      [...(scenarios.some((one) => !one.isDrill) ? ['what the design promises'] : []), ...own].join('; '),
    ],
    ['settings', preview.settings ?? ''],
    ...(preview.overrides ?? []).map((text) => ['your files', text] as const),
    ['stops when', abortWhen.join(', ')],
    ['targets', roles],
    ['needs', [...(isAttached ? [`--yes-break ${cluster}`] : []), ...needed].join(' ')],
    ['may need', possible.filter((flag) => !needed.includes(flag)).join(' ')],
  ];
}

/** The changes of a single scenario are listed below the summary. */
function describeOtherChanges({ scenarios }: RunPreview): string {
  const names = scenarios.flatMap((one) =>
    !one.unavailable && one.otherChanges.length > 0 ? one.scenario : [],
  );
  return scenarios.length > 1 && names.length > 0
    ? `in ${abbreviateNameList(names)}; --verbose lists them`
    : '';
}

function flagsThatLiftRefusals(refusals: readonly SafetyRefusal[]): readonly string[] {
  return uniqueStrings(uniqueRefusals(refusals).flatMap(({ flag }) => flag ?? []));
}

function describeRunDuration({ aboutMs, atMostMs }: RunDuration): string {
  const rounded = (ms: number): string => {
    const minutes = Math.max(1, Math.round(ms / 60_000));
    return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
  };
  return atMostMs === undefined
    ? `about ${rounded(aboutMs)}`
    : `up to ${rounded(atMostMs)}, by the timeouts of your scenarios`;
}

/**
 * Describes the worst predicted outage. It also names the scenarios that cannot be predicted, because they have steps other than declared
 * faults or an unknown order of faults.
 */
function describeWorstCase({ worst, scenarios }: RunPreview): string {
  if (!scenarios.some(canRunWithFlags)) return '';
  const unknown = scenarios.filter((one) => !one.unavailable && (one.lastingChanges ?? one.undecided));
  const unplayed = scenarios.flatMap((one) => (one.unplayed ? one.scenario : []));
  return [
    ...(worst ? [`${describeApiOutage(worst)} (${worst.scenario})`] : []),
    ...(unknown.length > 0
      ? [`unknown in ${abbreviateNameList(unknown.map(({ scenario }) => scenario))}`]
      : []),
    ...(unplayed.length > 0 ? [`the order of faults is unknown in ${abbreviateNameList(unplayed)}`] : []),
  ].join('; ');
}

function describeOpenConnectionsWait({ openConnections: wait, scenarios }: RunPreview): string {
  return wait && scenarios.some(canRunWithFlags)
    ? `open connections hang for up to ${formatDuration(wait.limitMs)} (${wait.scenario}): ${wait.because}`
    : '';
}

/** Whether the scenario can run, if necessary with the flags that lift its refusals. */
function canRunWithFlags({ unavailable, refused = [], faults }: RunPreview['scenarios'][number]): boolean {
  const refusals = [...refused, ...faults.flatMap((one) => ('preview' in one ? one.preview.refused : []))];
  return unavailable === undefined && refusals.every(({ flag }) => flag !== undefined);
}

function describeStoppedApplications(scenarios: RunPreview['scenarios']): string {
  const all = scenarios.flatMap(({ stops }) => (stops ? [stops] : []));
  const unread = all.find(isUnread);
  if (unread) return `any application: ${unread.unread}`;
  const names = uniqueStrings(all.flatMap((stops) => valueIfRead(stops) ?? []));
  return all.length === 0 ? '' : abbreviateNameList(names) || 'no application';
}

function describePreviewedScenarios({ scenarios }: RunPreview): string {
  const impossible = scenarios.filter((one) => whyScenarioCannotRun(one) !== undefined).length;
  const names = abbreviateNameList(scenarios.map(({ scenario }) => scenario));
  return `${names}${impossible > 0 ? `; ${impossible} of them cannot run here` : ''}`;
}

function abbreviateNameList(names: readonly string[]): string {
  const others = names.length - MAX_LISTED_NAMES;
  const display = names.slice(0, MAX_LISTED_NAMES).join(', ');
  return others > 0 ? `${display} and ${others} more` : display;
}

function describeApiOutage({ limitMs, isLost }: WorstOutage): string {
  if (limitMs === undefined) return `the API ${isLost ? 'fails' : 'may fail'} until the fault is healed`;
  return limitMs === 0
    ? 'clients of the API notice nothing'
    : `the API fails for up to ${formatDuration(limitMs)}`;
}

function uniqueStrings(words: readonly string[]): readonly string[] {
  return [...new Set(words)];
}
