// The output of holdfast lint.
import type { LintReport } from '../../advise/lint-files.ts';
import type { HostLoss } from '../../judge/defects/losses.ts';
import type { Defect, LintFinding, Severity } from '../../model/finding.ts';
import { type PlainCase, plainJunitXml } from '../../report/reporters/junit.ts';
import { printable } from '../../util/escape.ts';
import { count } from '../../util/text.ts';

const HEADINGS: Readonly<Record<Severity, string>> = {
  mistake: 'Mistakes (do not work as intended)',
  weakness: 'Weaknesses (can cost availability when something fails)',
  note: 'Notes',
};
/** In `attach` and the preview. */
const MOST_SHOWN = 5;

export function renderLint(reports: readonly LintReport[]): string {
  return reports.map(renderReport).join('\n').split('\n').map(printable).join('\n');
}

function renderReport(report: LintReport): string {
  const { findings, checked, notChecked, needsAccess = [], hosts } = report;
  const coverage = [
    ...checked.map((text) => `Checked: ${text}\n`),
    ...[...notChecked, ...needsAccess].map((text) => `Not checked: ${text}\n`),
  ].join('');
  const groups = Object.entries(HEADINGS).map(([severity, heading]) => {
    const own = findings.filter((finding) => finding.severity === severity).map(renderFinding);
    return own.length === 0 ? '' : `\n${heading}\n${own.join('')}`;
  });
  if (!hosts) return `${headlineOf(report)}\n${coverage}${groups.join('')}`;
  return `${headlineOf(report)}\n${hosts.map(({ sentence }) => `  ${sentence}\n`).join('')}${groups.join('')}\n${coverage}`;
}

function headlineOf({ subject, findings, checked, hosts = [] }: LintReport): string {
  const either = (some: readonly HostLoss[]): string =>
    new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(some.map(({ host }) => host));
  const fatal = hosts.filter(({ survives }) => survives === false);
  const gone = hosts.filter(({ comesBack }) => comesBack === false);
  if (fatal.length > 0) return `${subject} would not survive the loss of ${either(fatal)}`;
  if (gone.length > 0) return `${subject} would not recover from a reboot of ${either(gone)}`;
  const isSound =
    hosts.length > 0 &&
    hosts.every(({ survives }) => survives) &&
    findings.every(({ severity }) => severity === 'note');
  if (isSound) return `${subject} would survive the loss of any one host, as far as it was checked`;
  if (findings.length > 0) return `${subject}: ${count(findings.length, 'finding')}`;
  return `${subject}: ${checked.length === 0 ? 'nothing could be checked' : 'no findings'}`;
}

function renderFinding({ id, where, what, consequence, remedy, proof, seenIn = [] }: LintFinding): string {
  const seen = seenIn.length === 0 ? '' : `    seen in ${seenIn.join(' ')}\n`;
  return `  ${id}  (${where})\n    ${what}:\n    ${consequence}\n${proof ? `    proof: ${proof}\n` : ''}    → ${remedy}\n${seen}`;
}

/** For other commands; no lines without defects. */
export function defectLines(cluster: string, defects: readonly Defect[] = []): readonly string[] {
  if (defects.length === 0) return [];
  const shown = defects.slice(0, MOST_SHOWN).map(({ what }) => `  - ${printable(what)}`);
  return [
    `${count(defects.length, 'hidden defect')} (holdfast lint --cluster ${cluster} has all, with remedies):`,
    ...shown,
  ];
}

/** A test case for each host, finding, and part that was or was not checked. */
export function lintJunit(reports: readonly LintReport[]): string {
  const suites = reports.map(
    ({ subject, hosts = [], findings, checked, notChecked, needsAccess = [], unrelated }) => {
      const isIncomplete = hosts.length > 0 || unrelated !== undefined || checked.length === 0;
      const ofParts = (texts: readonly string[], outcome: PlainCase['outcome']): PlainCase[] =>
        texts.map((message) => ({
          name: `${outcome === 'passed' ? '' : 'not '}checked: ${message.split(': ', 1)[0] ?? ''}`,
          outcome,
          message,
        }));
      const cases: PlainCase[] = [
        ...hosts.map(({ host, survives, comesBack, sentence }): PlainCase => ({
          name: `loss of ${host}`,
          outcome: survives === false || comesBack === false ? 'failure' : survives ? 'passed' : 'skipped',
          message: sentence,
        })),
        ...findings.map((one): PlainCase => ({
          name: `${one.id} (${one.where})`,
          outcome: one.severity === 'note' ? 'passed' : 'failure',
          message: renderFinding(one).trim(),
        })),
        ...ofParts(checked, 'passed'),
        ...ofParts(notChecked, isIncomplete ? 'error' : 'skipped'),
        ...ofParts(needsAccess, 'skipped'),
      ];
      return [subject, cases] as const;
    },
  );
  return plainJunitXml('holdfast lint', suites);
}
