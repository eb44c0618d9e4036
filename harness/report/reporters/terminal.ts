// Renders the summary that is printed at the end of a run. The verdict comes last, because a terminal user reads the last lines first.
import { unexplainedViolations } from '../../judge/violations/violations.ts';
import { toSingleLine, stripControlCharacters } from '../../util/escape.ts';
import type { RunReport, ScenarioReport } from '../report.ts';
import {
  type ReportBlock,
  type OutageTableRow,
  type OutageTable,
  toPlainOutageTable,
  isEmptyBlock,
  type StyledText,
  paragraphBlock,
  toPlainText as plainText,
  type TableBlock,
  type ReportText,
  verdictBadge,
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

/**
 * Renders the report for the terminal, ending with a newline. If the run has several scenarios, only those that need attention are
 * described.
 * @param options `colors` enables ANSI colours, and `isBrief` selects the short report
 */
export function renderTerminal(
  report: RunReport,
  options: { readonly colors?: boolean; readonly isBrief?: boolean } = {},
): string {
  const { verdict, headline, about, action, summary, brief, scenarios, run } = getReportSections(report);
  const paint: TerminalTextStyler = (text) =>
    options.colors && typeof text === 'object' && text.badge
      ? `\u001B[${ANSI_COLOUR_BY_BADGE[text.badge]}m${withoutColours(text.text)}\u001B[0m`
      : withoutColours(text);
  const { change } = report.result;
  // If a run that tried a design change passed, show only the gain. The details are in the HTML report.
  const isShort = change !== undefined && verdict === 'pass';
  const below = (blocks: readonly ReportBlock[]): string[] => [
    titleLine(headline, [verdictBadge(verdict)], paint),
    ...blocksToLines(
      [
        paragraphBlock(...about),
        { kind: 'list', items: action && !isShort ? [[`${action.why}.`], [`→ ${action.what}`]] : [] },
        ...blocks,
      ],
      paint,
    ),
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
    case 'costs':
      return outageTableLines(block, paint);
    case 'bars':
    case 'log':
    case 'figure':
      return [];
  }
}

/** Renders the summary table. The notes of each row appear on separate lines below that row. */
function outageTableLines(costs: OutageTable, paint: TerminalTextStyler): string[] {
  const rows = costs.rows.flatMap(splitCombinedFaultRow);
  const [title = '', ...lines] = tableLines(
    toPlainOutageTable({ ...costs, rows: rows.map((row) => ({ ...row, notes: [] })) }),
    paint,
  );
  return [
    title,
    ...lines.flatMap((line, index) => [
      line,
      ...(rows[index]?.notes ?? []).map((note) => `  ${withoutColours(note)}`),
    ]),
  ];
}

/** Splits a row for a combination of faults into one row for each fault, because one long label would widen the whole table. */
function splitCombinedFaultRow({ notes = [], ...row }: OutageTableRow): OutageTableRow[] {
  return (row.parts ?? [row.label]).map((label, index, { length }) => ({
    ...(index === 0
      ? { ...row, label }
      : { label: `+ ${label}`, cells: row.cells.map(() => ({ text: '' })) }),
    notes: index === length - 1 ? notes : [],
  }));
}

/** Returns a line such as "PASS power-off-vip-holder, clean". */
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
