// Renders the output of `holdfast lint`, as text and as JUnit XML.
import {
  isBrokenNow,
  isUnacceptedHostLoss,
  type LintReport,
  type ReportedFinding,
} from '../../advise/lint-report.ts';
import type { HostLossAnswer } from '../../lint/losses.ts';
import type { AcceptedFinding, Defect } from '../../domain/finding.ts';
import { type SimpleJunitCase, renderSimpleJunitXml } from '../../report/reporters/junit.ts';
import { stripControlCharacters } from '../../util/escape.ts';
import { pluralize, formatNameList } from '../../util/text.ts';

const FINDING_GROUP_HEADINGS = {
  broken: 'Broken now',
  mistake: 'Mistakes (do not work as intended)',
  weakness: 'Weaknesses (can cost availability when something fails)',
  note: 'Notes',
  accepted: 'Accepted',
} as const;
/** The maximum number of hosts in a headline, and of defects in the output of `attach` and `run --dry-run`. */
const MAX_LISTED_ITEMS = 5;
const MAX_HOSTS_WITH_WORKLOAD_LIST = 3;

export function renderLint(reports: readonly LintReport[]): string {
  const unmatched = reports.flatMap(({ unmatchedAcceptances = [] }) => unmatchedAcceptances);
  const stale = unmatched.map((entry) => `${describeUnmatchedAcceptance(entry)}\n`).join('');
  return [...reports.map(renderLintReport), ...reports.map(renderFolderSummary), stale]
    .filter(Boolean)
    .join('\n')
    .split('\n')
    .map(stripControlCharacters)
    .join('\n');
}

function renderFolderSummary({ ignoredFiles, separateGroups }: LintReport): string {
  const groups = `The subfolders seem to belong to different clusters, so they were checked as ${separateGroups ?? 0} separate groups.
To compare the files of several subfolders, name these subfolders.\n`;
  return `${separateGroups ? groups : ''}${ignoredFiles ? `Ignored ${pluralize(ignoredFiles, 'unrelated file')}.\n` : ''}`;
}

function describeUnmatchedAcceptance({ id, where }: AcceptedFinding): string {
  return `Accepted, but not found: ${id} (${where}). Remove the entry if it is no longer needed.`;
}

function findingGroup(finding: ReportedFinding): keyof typeof FINDING_GROUP_HEADINGS {
  if (finding.accepted !== undefined) return 'accepted';
  return isBrokenNow(finding) && finding.severity !== 'note' ? 'broken' : finding.severity;
}

function renderLintReport(report: LintReport): string {
  const { findings, checked, notChecked, needsAccess = [], skippedRules = [], hosts } = report;
  const skipped =
    skippedRules.length === 0
      ? []
      : [`${pluralize(skippedRules.length, 'rule')} skipped for the reasons above; --json lists the ids`];
  const coverage = [
    ...checked.map((text) => `Checked: ${text}\n`),
    ...[...notChecked, ...needsAccess, ...skipped].map((text) => `Not checked: ${text}\n`),
  ].join('');
  const groups = Object.entries(FINDING_GROUP_HEADINGS).map(([group, heading]) => {
    const own = findings.filter((finding) => findingGroup(finding) === group).map(renderFinding);
    return own.length === 0 ? '' : `\n${heading}\n${own.join('')}`;
  });
  if (!hosts) return `${fileLintHeadline(report)}\n${coverage}${groups.join('')}`;
  const lines = [...survivalDetailLines(report), ...stoppedWorkloadLines(report)].map(
    (line) => `  ${line}\n`,
  );
  return `${survivalHeadline(report)}\n${lines.join('')}${groups.join('')}\n${coverage}`;
}

function fileLintHeadline({ subject, findings, checked }: LintReport): string {
  const accepted = findings.filter((one) => one.accepted !== undefined).length;
  if (findings.length > 0)
    return `${subject}: ${pluralize(findings.length, 'finding')}${accepted > 0 ? ` (${accepted} accepted)` : ''}`;
  return `${subject}: ${checked.length === 0 ? 'nothing could be checked' : 'no findings'}`;
}

function joinHostsWithOr(losses: readonly HostLossAnswer[]): string {
  const names = losses.map(({ host }) => host);
  const shown =
    names.length > MAX_LISTED_ITEMS + 1
      ? [...names.slice(0, MAX_LISTED_ITEMS), `${names.length - MAX_LISTED_ITEMS} others`]
      : names;
  return new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(shown);
}

function survivalHeadline({ subject, answer, isManaged, isBroken, hosts = [] }: LintReport): string {
  const name = isManaged ? `${subject}, whose control plane is managed,` : subject;
  const fatal = hosts.filter(({ survives }) => survives === false);
  const gone = hosts.filter(({ comesBack }) => comesBack === false);
  if (isBroken) return `${name} would not survive the loss of a host: it is broken already`;
  if (fatal.length > 0) return `${name} would not survive the loss of ${joinHostsWithOr(fatal)}`;
  if (gone.length > 0) return `${name} would not survive a reboot of ${joinHostsWithOr(gone)}`;

  if (answer === 'cannot tell')
    return `holdfast cannot tell whether ${name} would survive the loss of any one host`;
  return isManaged
    ? `${name} would survive the loss of any one node, as far as DNS, webhooks and add-ons go`
    : `The control plane of ${name} would survive the loss of any one host`;
}

function survivalDetailLines({
  findings,
  answer,
  hosts = [],
  unknown = [],
  about = [],
  coversVip,
  isManaged,
  skippedRules = [],
}: LintReport): readonly string[] {
  const broken = findings.filter((one) => isBrokenNow(one) && one.severity !== 'note');
  const worstFirst = hosts.toSorted(
    (one, other) => Number(other.survives === false) - Number(one.survives === false),
  );
  const left = [
    ...(isManaged ? ["the provider's control plane"] : []),
    ...(!coversVip && !isManaged ? ['the way from clients to the apiservers'] : []),
    ...(skippedRules.includes('path-between-members') ? ['what only the hosts show'] : []),
    'applications',
  ];
  const list = (words: readonly string[]): string => new Intl.ListFormat('en-GB').format(words);
  return [
    ...broken.map(({ what, where }) => `Broken now: ${what}${what.includes(where) ? '' : ` (${where})`}.`),
    ...[...Map.groupBy(worstFirst, ({ cost }) => cost)].map(
      ([cost, same]) => `Without ${joinHostsWithOr(same)}: ${cost}`,
    ),
    ...(answer === 'cannot tell' ? unknown.map((text) => `Unknown: ${text}`) : []),
    `This answer is about ${list(about)}. It is not about ${list(left)}.`,
  ];
}

function stoppedWorkloadLines({ workloads = [] }: LintReport): readonly string[] {
  const [worst] = workloads;
  if (!worst) return [];
  const others = workloads.length - MAX_HOSTS_WITH_WORKLOAD_LIST;
  return [
    `Workloads that would stop serving (holdfast lint --without ${worst.host} tells for how long):`,
    ...workloads
      .slice(0, MAX_HOSTS_WITH_WORKLOAD_LIST)
      .map(({ host, stops }) => `  without ${host}: ${formatNameList(stops)}`),
    ...(others > 0 ? [`  and others without ${pluralize(others, 'more host')}`] : []),
  ];
}

function renderFinding({
  id,
  where,
  what,
  consequence,
  remedy,
  proof,
  seenIn = [],
  accepted,
}: ReportedFinding): string {
  if (accepted !== undefined) return `  ${id}  (${where})\n    ${what}\n    accepted: ${accepted}\n`;
  const seen = seenIn.length === 0 ? '' : `    seen in ${seenIn.join(' ')}\n`;
  return `  ${id}  (${where})\n    ${what}:\n    ${consequence}\n${proof ? `    proof: ${proof}\n` : ''}    → ${remedy}\n${seen}`;
}

/** Returns the lines with which other commands mention hidden defects, or no lines if there are no defects. */
export function hiddenDefectLines(cluster: string, defects: readonly Defect[] = []): readonly string[] {
  if (defects.length === 0) return [];
  const different = [...new Set(defects.map(({ what }) => what))];
  const shown = different.slice(0, MAX_LISTED_ITEMS).map((what) => `  - ${stripControlCharacters(what)}`);
  return [
    `${pluralize(different.length, 'hidden defect')} (holdfast lint --cluster ${cluster} has all, with remedies):`,
    ...shown,
  ];
}

/** Returns the lines with which a preview warns of findings in the user's files, or no lines if there are none. */
export function failingFindingLines(findings: readonly ReportedFinding[] = []): readonly string[] {
  if (findings.length === 0) return [];
  const lines = findings
    .flatMap((one) => renderFinding(one).trimEnd().split('\n'))
    .map(stripControlCharacters);
  return ['', `${pluralize(findings.length, 'finding')} in your files would fail the run:`, ...lines];
}

/** Renders lint reports as JUnit XML, with a test case for each host, each finding, and each part that was or was not checked. */
export function renderLintJunit(reports: readonly LintReport[]): string {
  const suites = reports.map((report) => {
    const { subject, hosts, findings, checked, notChecked, needsAccess = [], unrelated } = report;
    const isIncomplete = hosts !== undefined || unrelated !== undefined || checked.length === 0;
    const ofParts = (texts: readonly string[], outcome: SimpleJunitCase['outcome']): SimpleJunitCase[] =>
      texts.map((message) => ({
        name: `${outcome === 'passed' ? '' : 'not '}checked: ${message.split(': ', 1)[0] ?? ''}`,
        outcome,
        message,
      }));
    const cases: SimpleJunitCase[] = [
      ...(hosts ?? []).map((loss): SimpleJunitCase => ({
        name: `loss of ${loss.host}`,
        outcome: isUnacceptedHostLoss(loss, report)
          ? 'failure'
          : loss.survives && loss.comesBack !== false
            ? 'passed'
            : 'skipped',
        message: loss.sentence,
      })),
      ...findings.map((one): SimpleJunitCase => ({
        name: `${one.id} (${one.where})`,
        outcome: one.accepted === undefined ? (one.severity === 'note' ? 'passed' : 'failure') : 'skipped',
        message: renderFinding(one).trim(),
      })),
      ...(report.unmatchedAcceptances ?? []).map((entry): SimpleJunitCase => ({
        name: `accepted, but not found: ${entry.id} (${entry.where})`,
        outcome: 'skipped',
        message: describeUnmatchedAcceptance(entry),
      })),
      ...ofParts(checked, 'passed'),
      ...ofParts(notChecked, isIncomplete ? 'error' : 'skipped'),
      ...ofParts(needsAccess, 'skipped'),
    ];
    return [subject, cases] as const;
  });
  return renderSimpleJunitXml('holdfast lint', suites);
}
