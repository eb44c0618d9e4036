// Builds what a report says about the user's files: findings, slow settings, and the files that have changed since the last good run.
import type { RunResultFile } from '../../../judge/result/result.ts';
import type { SlowSetting, UserFinding } from '../../../judge/result/user-files.ts';
import { openFindingsOf } from '../../../judge/verdict/user-files/user-files.ts';
import { capitalize, formatNameList, formatRoundedTime } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { describeChangedFiles } from '../../trend/file-changes.ts';
import { checkRunForRegressions } from '../../trend/last-time.ts';
import { toTrendRun } from '../../trend/measures.ts';
import type { Advice } from '../overview/overview.ts';
import { codeBlock, factsBlock, foldedSection, type SectionBlock, sectionBlock } from './blocks.ts';

/** Returns one sentence for a run that did not pass or is worse than earlier runs, if an earlier run of the topology was good. */
export function changedFilesLines({ result, changedFiles, earlier, baseline }: RunReport): string[] {
  if (!changedFiles) return [];
  const isGood =
    result.verdict === 'pass' &&
    checkRunForRegressions(toTrendRun(result), earlier, baseline).regressions.length === 0;
  return isGood ? [] : [describeChangedFiles(changedFiles)];
}

export function adviceForFinding({ files, where, what, remedy }: UserFinding): Advice {
  return { why: `${files ? formatNameList(files) : where}: ${what}`, what: `${capitalize(remedy)}.` };
}

export function adviceForSlowSetting({
  setting,
  values,
  files,
  scenario,
  ms,
  promisedMs,
}: SlowSetting): Advice {
  const share = `${formatRoundedTime(ms)} of the ${formatRoundedTime(promisedMs)} that the design allows in ${scenario}`;
  const place = values.length > 0 && files.length > 0 ? `${formatNameList(files)}: ` : '';
  const written = values.length > 0 ? values.join(', ') : 'default';
  const name = written.startsWith(setting) ? written : `${setting} (${written})`;
  const change =
    values.length > 0 || files.length === 0 ? 'Shorten it' : `Set a shorter time in ${formatNameList(files)}`;
  return { why: `${place}${name} accounts for ${share}`, what: `${change}, or raise your limit.` };
}

export function adviceAsLine({ why, what }: Advice): string {
  return `${why}. ${what}`;
}

/** Appends the user's files to the remedy of a cause, which names only files on the hosts. */
export function remedyWithUserFiles(
  { name, remedy }: { readonly name: string; readonly remedy: string },
  { userFiles }: Pick<RunResultFile, 'userFiles'>,
): string {
  const files = userFiles?.causes[name];
  return files ? `${remedy} In your files: ${formatNameList(files)}.` : remedy;
}

/** Returns one line for each slow setting, finding and gap, for reports without sections. */
export function userFilesProblemLines({ userFiles }: RunResultFile): string[] {
  return [
    ...[
      ...(userFiles?.slowSettings ?? []).map(adviceForSlowSetting),
      ...openFindingsOf(userFiles).map(adviceForFinding),
    ].map(adviceAsLine),
    ...(userFiles?.notChecked ?? []).map((text) => `Not checked: ${text}`),
  ];
}

export function userFilesSection({ userFiles }: RunResultFile): SectionBlock {
  const open = openFindingsOf(userFiles);
  const others = userFiles?.findings.filter((one) => !open.includes(one)) ?? [];
  const named = Object.entries(userFiles?.causes ?? {}).map(([cause, files]) => [cause, files.join(', ')]);
  return foldedSection(
    'Your files',
    factsBlock(...open.map(findingFact), ...named),
    sectionBlock(
      'To accept the findings: holdfast judge --accept adds this to holdfast.yaml',
      codeBlock(acceptanceYaml(open)),
    ),
    sectionBlock(`Notes and accepted findings (${others.length})`, factsBlock(...others.map(findingFact))),
  );
}

function findingFact(finding: UserFinding): string[] {
  const { id, consequence, remedy, refuted, accepted } = finding;
  if (refuted !== undefined)
    return [id, adviceForFinding(finding).why, `the run contradicts this: ${refuted}`];
  return [
    id,
    adviceForFinding(finding).why,
    consequence,
    accepted === undefined ? `→ ${remedy}` : `accepted: ${accepted}`,
  ];
}

function acceptanceYaml(findings: readonly UserFinding[]): string {
  // Without line numbers, an entry survives edits elsewhere in the file.
  const entries = findings.map(({ id, where, files }) => {
    const place = files ? [...new Set(files.map((file) => file.replace(/:\d+$/, '')))].join(', ') : where;
    return `  - { id: ${id}, where: ${JSON.stringify(place)}, reason: "" }`;
  });
  return entries.length === 0 ? '' : ['accept:', ...new Set(entries)].join('\n');
}
