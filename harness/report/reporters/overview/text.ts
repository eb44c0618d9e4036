// Words the parts of an overview as lines of plain text, for the terminal, notifications and JUnit.
import { allTrials, worstOfEachFailure } from '../../../judge/account/trials.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { isAccepted } from '../../../judge/verdict/violations/violations.ts';
import { type Advice, type Answer, type Overview, type OverviewRow, RESULT_WORDS } from './overview.ts';
import { describeViolation, rowOfTrial } from './rows.ts';
import { describeLoss } from './words.ts';

export const DO_FIRST = 'Do first';

export function answerLines({ lead, lines }: Answer): string[] {
  const [first = '', ...others] = lines;
  return [`${lead}. ${first}`.trim(), ...others];
}

export function adviceLines({ why, what, places = [] }: Advice): string[] {
  return [
    `${why}.`,
    ...(what === '' ? [] : [`→ ${what}`]),
    ...places.flatMap(({ name, line }) => (line === undefined ? name : [name, `  ${line}`])),
  ];
}

export function rowName({ label, remark }: OverviewRow): string {
  return remark === undefined ? label : `${label} [${remark}]`;
}

export function rowResultText({ result, isWorse }: OverviewRow): string {
  const word = result ? RESULT_WORDS[result] : '';
  return isWorse && result !== 'fails' ? `${word}, but worse` : word;
}

/** Returns a text such as "Fails – Active node: power off (API down for 19 s; your limit is 15 s)". */
export function rowLine(row: OverviewRow): string {
  const details = [row.figure, row.limit?.text, ...row.notes].filter(Boolean).join('; ');
  return `${[rowResultText(row), rowName(row)].filter(Boolean).join(' – ')}${details === '' ? '' : ` (${details})`}`;
}

export function scenarioRowLines(result: ScenarioResult): string[] {
  return worstOfEachFailure(allTrials([result])).map((trial) => rowLine(rowOfTrial(trial)));
}

/** Returns the gravest harm that an outage does not express, and the figure of the scenario's first row. */
export function describeWorstNews(result: ScenarioResult): string[] {
  return allTrials([result])
    .slice(0, 1)
    .flatMap((trial) => {
      const { violations, loss } = trial;
      const grave = violations.find((one) => one.summary !== undefined && !isAccepted(one));
      return [
        ...(grave ? [describeViolation(grave, trial)] : []),
        ...(loss ? [describeLoss(loss.client, loss.cost)] : []),
      ];
    });
}

/** Returns everything below the headline, for a medium without tables. */
export function overviewLines({ answers, action, groups, folded }: Overview): string[] {
  const inOneLine = (advice: Advice): string =>
    adviceLines(advice)
      .map((line) => line.trim())
      .join(' ');
  return [
    ...answers.map((answer) => `${answer.question}: ${answerLines(answer).join(' ')}`),
    `${DO_FIRST}: ${inOneLine(action)}`,
    ...groups.flatMap(({ heading, causes, rows }) => [
      ...(heading === undefined ? [] : [`${heading}:`]),
      ...causes.map(inOneLine),
      ...rows.map((row) => `• ${rowLine(row)}`),
    ]),
    ...(folded.rows.length > 0 ? [`${folded.title}.`] : []),
  ];
}
