// Renders the summary that is printed at the end of a run. The verdict comes last, because a terminal user reads the last lines first.
import { unexplainedViolations } from '../../judge/verdict/violations/violations.ts';
import { toSingleLine, stripControlCharacters } from '../../util/escape.ts';
import { pluralize } from '../../util/text.ts';
import type { RunReport, ScenarioReport } from '../report.ts';
import {
  type Overview,
  type OverviewRow,
  type Tone,
  TONE_BY_RESULT,
  TONE_BY_STATUS,
} from './overview/overview.ts';
import { adviceLines, answerLines, DO_FIRST, rowName, rowResultText } from './overview/text.ts';
import {
  type ReportBlock,
  factsBlock,
  isEmptyBlock,
  type StyledText,
  toPlainText as plainText,
  type TableBlock,
  type ReportText,
} from './sections/blocks.ts';
import { designChangeSection } from './sections/design-change.ts';
import { getReportSections } from './sections/run.ts';

type TerminalTextStyler = (text: ReportText) => string;

const withoutColours: TerminalTextStyler = (text) => toSingleLine(plainText(text));

const ANSI_COLOUR_BY_BADGE: Readonly<Record<NonNullable<StyledText['badge']>, number>> = {
  pass: 32,
  clean: 32,
  inconclusive: 33,
  unknown: 33,
  invalid: 35,
  fail: 31,
  dirty: 31,
};

const BADGE_BY_TONE = { good: 'pass', bad: 'fail', unsure: 'inconclusive', plain: undefined } as const;

/** The short report fits this window. Two of its 40 lines are left for the path of the report and the prompt. */
const SCREEN = { columns: 120, lines: 38 };
const MIN_TABLE_LINES = 8;

/**
 * Renders the report for the terminal, ending with a newline. If the run has several scenarios, only those that need attention are
 * described.
 * @param options `colors` enables ANSI colours, and `isBrief` selects the short report
 */
export function renderTerminal(
  report: RunReport,
  options: { readonly colors?: boolean; readonly isBrief?: boolean } = {},
): string {
  const { overview, summary, brief, scenarios, run } = getReportSections(report);
  const paint: TerminalTextStyler = (text) =>
    options.colors && typeof text === 'object' && text.badge
      ? `\u001B[${ANSI_COLOUR_BY_BADGE[text.badge]}m${withoutColours(text.text)}\u001B[0m`
      : withoutColours(text);
  const { change } = report.result;
  // If a run that tried a design change passed, show only the gain. The details are in the HTML report.
  const isShort = change !== undefined && overview.status === 'pass';
  const below = (blocks: readonly ReportBlock[]): string[] => [
    ...(isShort
      ? bannerLines(overview, paint)
      : overviewToLines(
          overview,
          paint,
          options.isBrief ? SCREEN.lines - heightOf(blocksToLines(blocks, paint)) : Infinity,
        )),
    ...blocksToLines(blocks, paint),
  ];
  if (options.isBrief) return ['', ...below(brief)].join('\n');
  const shown = scenarios.flatMap((section, index) => {
    const scenario = report.scenarios[index];
    if (scenarios.length > 1 && !needsAttention(scenario)) return [];
    // For an unavailable scenario, the title already gives the reason, and the checks would only repeat that nothing was injected.
    const isUnavailable = scenario?.result.unavailable !== undefined;
    return isUnavailable ? { ...section, blocks: section.blocks.slice(0, 1) } : section;
  });
  return [
    '',
    ...(isShort ? [] : blocksToLines([...shown, ...run], paint)),
    ...below(isShort ? [designChangeSection(report.result)] : summary),
  ].join('\n');
}

/** Whether a scenario needs attention: it did not pass, did not fail for a known cause, and was not retried. */
function needsAttention(scenario: ScenarioReport | undefined): boolean {
  const { verdict, violations, superseded } = scenario?.result ?? {};
  return (
    verdict !== 'pass' &&
    (verdict !== 'fail' || unexplainedViolations({ violations }).length > 0) &&
    superseded !== true
  );
}

/** Renders blocks as text without colours. The text ends with a newline. */
export function renderBlocksAsText(blocks: readonly ReportBlock[]): string {
  return blocksToLines(blocks, withoutColours).join('\n');
}

/** Renders blocks as lines, with an empty line after each block. Blocks without content are left out. */
function blocksToLines(blocks: readonly ReportBlock[], paint: TerminalTextStyler): string[] {
  return blocks.flatMap((block) => {
    const lines = isEmptyBlock(block) ? [] : blockToLines(block, paint);
    return lines.length === 0 ? [] : [...lines, ''];
  });
}

function blockToLines(block: ReportBlock, paint: TerminalTextStyler): string[] {
  switch (block.kind) {
    case 'paragraph':
      return [block.texts.map(paint).join(' ')];
    case 'list':
      return block.items.map((texts) => texts.map(paint).join(' '));
    case 'code':
      return stripControlCharacters(block.text).split('\n');
    case 'facts':
      return alignStyledColumns(
        block.facts.flatMap(([label, text, ...more]) => [[label, text], ...more.map((line) => ['', line])]),
        paint,
      );
    case 'table':
      return tableLines(block, paint);
    case 'section': {
      const lines = block.isExtra ? [] : blocksToLines(block.blocks, paint).slice(0, -1);
      if (lines.length === 0) return [];
      return [
        titleLine(block.title, block.marks, paint),
        ...lines.map((line) => (line === '' ? '' : `  ${line}`)),
      ];
    }
    case 'bars':
    case 'log':
    case 'figure':
      return [];
  }
}

function heightOf(lines: readonly string[]): number {
  const wrapped = (line: string): number => Math.ceil(stripControlCharacters(line).length / SCREEN.columns);
  return lines.reduce((sum, line) => sum + Math.max(1, wrapped(line)), 0);
}

function bannerLines({ status, headline, about }: Overview, paint: TerminalTextStyler): string[] {
  return [titleLine(headline, [styled(status, TONE_BY_STATUS[status])], paint), withoutColours(about), ''];
}

/** @param room the number of lines that the overview may take; with Infinity, it also lists the folded rows */
function overviewToLines(overview: Overview, paint: TerminalTextStyler, room: number): string[] {
  const { answers, action } = overview;
  const facts = factsBlock(...answers.map((one) => [one.question, ...answerLines(one)]), [
    DO_FIRST,
    ...adviceLines(action),
  ]);
  const top = [...bannerLines(overview, paint), ...blocksToLines([facts], paint)];
  const table = rowTableLines(overview, paint, Math.max(MIN_TABLE_LINES, room - heightOf(top)));
  return [...top, ...(table.length > 0 ? [...table, ''] : [])];
}

function rowTableLines({ groups, folded }: Overview, paint: TerminalTextStyler, room: number): string[] {
  const isBrief = room !== Infinity;
  const all = isBrief ? groups : [...groups, { causes: [], rows: folded.rows }];
  const linesOf = rowLines(
    all.flatMap(({ rows }) => rows),
    paint,
  );
  // A heading stays with the first row or cause below it.
  const entries = all.flatMap(({ heading, causes, rows }) =>
    [...causes.map((cause) => adviceLines(cause).map(withoutColours)), ...rows.map(linesOf)].map(
      (lines, index) => (index === 0 && heading !== undefined ? [`${heading}:`, ...lines] : lines),
    ),
  );
  // The last line of the table and an empty line follow the entries.
  const shown = entries.filter(
    (_, index) => index === 0 || heightOf(entries.slice(0, index + 1).flat()) + 2 <= room,
  );
  const rest = [
    ...(shown.length < entries.length
      ? [`The report has ${pluralize(entries.length - shown.length, 'more row')}.`]
      : []),
    ...(isBrief && folded.rows.length > 0 ? [`${folded.title}.`] : []),
  ];
  return [...shown.flat(), ...(rest.length > 0 ? [rest.join(' ')] : [])];
}

function styled(text: string, tone: Tone): StyledText {
  const badge = BADGE_BY_TONE[tone];
  return badge ? { text, badge } : { text };
}

/** Returns a function that gives the lines of a row, in columns that line up with all the given rows. */
function rowLines(rows: readonly OverviewRow[], paint: TerminalTextStyler): (row: OverviewRow) => string[] {
  // Each fault of a combination has its own line, because one long label would widen the whole table.
  const partsOf = (row: OverviewRow): string[] => rowName(row).split(/ (?=\+ )/);
  const noResult = rows.some(({ result }) => result) ? [''] : [];
  const aligned = alignStyledColumns(
    rows.map((row) => [
      ...(row.result
        ? [styled(rowResultText(row), row.isWorse ? 'bad' : TONE_BY_RESULT[row.result])]
        : noResult),
      partsOf(row)[0] ?? '',
      [row.figure, row.limit?.text].filter(Boolean).join('; '),
    ]),
    paint,
  );
  return (row) => {
    const line = aligned[rows.indexOf(row)] ?? '';
    const notes = row.notes.join('. ');
    const below = [...partsOf(row).slice(1), ...(notes === '' ? [] : [notes])];
    const whole = `${line}${row.figure === '' ? '  ' : '. '}${withoutColours(notes)}`;
    if (below.length === 1 && notes !== '' && heightOf([whole]) === 1) return [whole];
    return [line, ...below.map((note) => `  ${withoutColours(note)}`)];
  };
}

/** Returns a line such as "FAIL power-off-vip-holder, not restored". */
function titleLine(
  title: string,
  [first, ...others]: readonly StyledText[] = [],
  paint: TerminalTextStyler,
): string {
  const rest = [withoutColours(title), ...others.filter(({ tone }) => tone !== 'soft').map(paint)].join(', ');
  return first ? `${paint({ ...first, text: first.text.toUpperCase() })} ${rest}` : rest;
}

function tableLines({ head, rows, isExplained }: TableBlock, paint: TerminalTextStyler): string[] {
  if (!isExplained) return alignStyledColumns([head, ...rows], paint);
  const [title = '', ...lines] = alignStyledColumns(
    [head, ...rows].map((cells) => cells.slice(0, -1)),
    paint,
  );
  const isWrong = (cell: ReportText): boolean =>
    typeof cell === 'object' && (cell.badge ?? 'pass') !== 'pass';
  return [
    title,
    ...lines.flatMap((line, index) => {
      const cells = rows[index] ?? [];
      const explanation = withoutColours(cells.at(-1) ?? '');
      return cells.some(isWrong) && explanation !== '' ? [line, `  ${explanation}`] : [line];
    }),
  ];
}

/** Pads the cells so that the columns line up. Colour codes do not count towards the width. */
function alignStyledColumns(rows: readonly (readonly ReportText[])[], paint: TerminalTextStyler): string[] {
  const widths: number[] = [];
  for (const cells of rows)
    cells.forEach(
      (cell, column) => (widths[column] = Math.max(widths[column] ?? 0, withoutColours(cell).length)),
    );
  return rows.map((cells) =>
    cells
      .map((cell, column) => paint(cell) + ' '.repeat((widths[column] ?? 0) - withoutColours(cell).length))
      .join('  ')
      .trimEnd(),
  );
}
