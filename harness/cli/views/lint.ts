// Renders the output of `holdfast lint`, as text and as JUnit XML.
import { isBrokenNow, isOpenLoss, type LintReport, type ReportedFinding } from '../../advise/lint-report.ts';
import type { HostLoss } from '../../lint/losses.ts';
import type { Acceptance, Defect } from '../../domain/finding.ts';
import { type PlainCase, plainJunitXml } from '../../report/reporters/junit.ts';
import { printable } from '../../util/escape.ts';
import { groupedBy } from '../../util/grouped.ts';
import { count, named } from '../../util/text.ts';

const HEADINGS = {
  broken: 'Broken now',
  mistake: 'Mistakes (do not work as intended)',
  weakness: 'Weaknesses (can cost availability when something fails)',
  note: 'Notes',
  accepted: 'Accepted',
} as const;
/** The maximum number of hosts in a headline, and of defects in the output of `attach` and `run --dry-run`. */
const MOST_SHOWN = 5;
const WORST_HOSTS = 3;

export function renderLint(reports: readonly LintReport[]): string {
  const unmatched = reports.flatMap(({ unmatchedAcceptances = [] }) => unmatchedAcceptances);
  const stale = unmatched.map((entry) => `${unmatchedInWords(entry)}\n`).join('');
  return [...reports.map(renderReport), ...(stale ? [stale] : [])]
    .join('\n')
    .split('\n')
    .map(printable)
    .join('\n');
}

function unmatchedInWords({ id, where }: Acceptance): string {
  return `Accepted, but not found: ${id} (${where}). Remove the entry if it is no longer needed.`;
}

function groupOf(finding: ReportedFinding): keyof typeof HEADINGS {
  if (finding.accepted !== undefined) return 'accepted';
  return isBrokenNow(finding) && finding.severity !== 'note' ? 'broken' : finding.severity;
}

function renderReport(report: LintReport): string {
  const { findings, checked, notChecked, needsAccess = [], skippedRules = [], hosts } = report;
  const skipped =
    skippedRules.length === 0
      ? []
      : [`${count(skippedRules.length, 'rule')} skipped for the reasons above; --json lists the ids`];
  const coverage = [
    ...checked.map((text) => `Checked: ${text}\n`),
    ...[...notChecked, ...needsAccess, ...skipped].map((text) => `Not checked: ${text}\n`),
  ].join('');
  const groups = Object.entries(HEADINGS).map(([group, heading]) => {
    const own = findings.filter((finding) => groupOf(finding) === group).map(renderFinding);
    return own.length === 0 ? '' : `\n${heading}\n${own.join('')}`;
  });
  if (!hosts) return `${headlineOfFiles(report)}\n${coverage}${groups.join('')}`;
  const lines = [...linesBelowHeadline(report), ...workloadLines(report)].map((line) => `  ${line}\n`);
  return `${headlineOf(report)}\n${lines.join('')}${groups.join('')}\n${coverage}`;
}

function headlineOfFiles({ subject, findings, checked }: LintReport): string {
  const accepted = findings.filter((one) => one.accepted !== undefined).length;
  if (findings.length > 0)
    return `${subject}: ${count(findings.length, 'finding')}${accepted > 0 ? ` (${accepted} accepted)` : ''}`;
  return `${subject}: ${checked.length === 0 ? 'nothing could be checked' : 'no findings'}`;
}

function either(losses: readonly HostLoss[]): string {
  const names = losses.map(({ host }) => host);
  const shown =
    names.length > MOST_SHOWN + 1
      ? [...names.slice(0, MOST_SHOWN), `${names.length - MOST_SHOWN} others`]
      : names;
  return new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(shown);
}

function headlineOf({ subject, answer, isManaged, isBroken, hosts = [] }: LintReport): string {
  const name = isManaged ? `${subject}, whose control plane is managed,` : subject;
  const fatal = hosts.filter(({ survives }) => survives === false);
  const gone = hosts.filter(({ comesBack }) => comesBack === false);
  if (isBroken) return `${name} would not survive the loss of a host: it is broken already`;
  if (fatal.length > 0) return `${name} would not survive the loss of ${either(fatal)}`;
  if (gone.length > 0) return `${name} would not survive a reboot of ${either(gone)}`;

  if (answer === 'cannot tell')
    return `holdfast cannot tell whether ${name} would survive the loss of any one host`;
  return isManaged
    ? `${name} would survive the loss of any one node, as far as DNS, webhooks and add-ons go`
    : `The control plane of ${name} would survive the loss of any one host`;
}

function linesBelowHeadline({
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
    ...[...groupedBy(worstFirst, ({ cost }) => cost)].map(
      ([cost, same]) => `Without ${either(same)}: ${cost}`,
    ),
    ...(answer === 'cannot tell' ? unknown.map((text) => `Unknown: ${text}`) : []),
    `This answer is about ${list(about)}. It is not about ${list(left)}.`,
  ];
}

function workloadLines({ workloads = [] }: LintReport): readonly string[] {
  const [worst] = workloads;
  if (!worst) return [];
  const others = workloads.length - WORST_HOSTS;
  return [
    `Workloads that would stop serving (holdfast lint --without ${worst.host} tells for how long):`,
    ...workloads.slice(0, WORST_HOSTS).map(({ host, stops }) => `  without ${host}: ${named(stops)}`),
    ...(others > 0 ? [`  and others without ${count(others, 'more host')}`] : []),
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
export function defectLines(cluster: string, defects: readonly Defect[] = []): readonly string[] {
  if (defects.length === 0) return [];
  const shown = defects.slice(0, MOST_SHOWN).map(({ what }) => `  - ${printable(what)}`);
  return [
    `${count(defects.length, 'hidden defect')} (holdfast lint --cluster ${cluster} has all, with remedies):`,
    ...shown,
  ];
}

/** Renders lint reports as JUnit XML, with a test case for each host, each finding, and each part that was or was not checked. */
export function lintJunit(reports: readonly LintReport[]): string {
  const suites = reports.map((report) => {
    const { subject, hosts, findings, checked, notChecked, needsAccess = [], unrelated } = report;
    const isIncomplete = hosts !== undefined || unrelated !== undefined || checked.length === 0;
    const ofParts = (texts: readonly string[], outcome: PlainCase['outcome']): PlainCase[] =>
      texts.map((message) => ({
        name: `${outcome === 'passed' ? '' : 'not '}checked: ${message.split(': ', 1)[0] ?? ''}`,
        outcome,
        message,
      }));
    const cases: PlainCase[] = [
      ...(hosts ?? []).map((loss): PlainCase => ({
        name: `loss of ${loss.host}`,
        outcome: isOpenLoss(loss, report)
          ? 'failure'
          : loss.survives && loss.comesBack !== false
            ? 'passed'
            : 'skipped',
        message: loss.sentence,
      })),
      ...findings.map((one): PlainCase => ({
        name: `${one.id} (${one.where})`,
        outcome: one.accepted === undefined ? (one.severity === 'note' ? 'passed' : 'failure') : 'skipped',
        message: renderFinding(one).trim(),
      })),
      ...(report.unmatchedAcceptances ?? []).map((entry): PlainCase => ({
        name: `accepted, but not found: ${entry.id} (${entry.where})`,
        outcome: 'skipped',
        message: unmatchedInWords(entry),
      })),
      ...ofParts(checked, 'passed'),
      ...ofParts(notChecked, isIncomplete ? 'error' : 'skipped'),
      ...ofParts(needsAccess, 'skipped'),
    ];
    return [subject, cases] as const;
  });
  return plainJunitXml('holdfast lint', suites);
}
