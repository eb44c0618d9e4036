// Renders the summary that is printed at the end of a run. The verdict comes last, because a terminal user reads the last lines first.
import { unexplainedIn } from '../../judge/violations/violations.ts';
import { oneLine, printable } from '../../util/escape.ts';
import type { RunReport, ScenarioReport } from '../report.ts';
import {
  type Block,
  type CostRow,
  type Costs,
  costsAsTable,
  isEmpty,
  type MarkedText,
  paragraph,
  plain as plainText,
  type Table,
  type Text,
  verdictMark,
} from './sections/blocks.ts';
import { designChangeSection } from './sections/design-change.ts';
import { sectionsOf } from './sections/run.ts';

type Paint = (text: Text) => string;

const plain: Paint = (text) => oneLine(plainText(text));

const COLORS: Readonly<Record<NonNullable<MarkedText['badge']>, number>> = {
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
  const { verdict, headline, about, action, summary, brief, scenarios, run } = sectionsOf(report);
  const paint: Paint = (text) =>
    options.colors && typeof text === 'object' && text.badge
      ? `\u001B[${COLORS[text.badge]}m${plain(text.text)}\u001B[0m`
      : plain(text);
  const { change } = report.result;
  // If a run that tried a design change passed, show only the gain. The details are in the HTML report.
  const isShort = change !== undefined && verdict === 'pass';
  const below = (blocks: readonly Block[]): string[] => [
    titleLine(headline, [verdictMark(verdict)], paint),
    ...blockLines(
      [
        paragraph(...about),
        { kind: 'list', items: action && !isShort ? [[`${action.why}.`], [`→ ${action.what}`]] : [] },
        ...blocks,
      ],
      paint,
    ),
  ];
  if (options.isBrief) return ['', ...below(brief)].join('\n');
  const shown = scenarios.flatMap((section, index) => {
    const scenario = report.scenarios[index];
    if (scenarios.length > 1 && !isOpen(scenario)) return [];
    // For an unavailable scenario, the title already gives the reason, and the checks would only repeat that nothing was injected.
    const isUnavailable = scenario?.result.unavailable !== undefined;
    return isUnavailable ? { ...section, blocks: section.blocks.slice(0, 1) } : section;
  });
  return [
    '',
    ...(isShort ? [] : blockLines([...shown, ...run], paint)),
    ...below(isShort ? [designChangeSection(report.result)] : summary),
  ].join('\n');
}

/** Whether a scenario needs attention: it did not pass, did not fail for a known cause, and was not retried. */
function isOpen(scenario: ScenarioReport | undefined): boolean {
  const { verdict, violations, superseded } = scenario?.result ?? {};
  return (
    verdict !== 'pass' &&
    (verdict !== 'fail' || unexplainedIn({ violations }).length > 0) &&
    superseded !== true
  );
}

/** Renders blocks as text without colours. The text ends with a newline. */
export function blocksText(blocks: readonly Block[]): string {
  return blockLines(blocks, plain).join('\n');
}

/** Renders blocks as lines, with an empty line after each block. Blocks without content are left out. */
function blockLines(blocks: readonly Block[], paint: Paint): string[] {
  return blocks.flatMap((block) => {
    const lines = isEmpty(block) ? [] : linesOf(block, paint);
    return lines.length === 0 ? [] : [...lines, ''];
  });
}

function linesOf(block: Block, paint: Paint): string[] {
  switch (block.kind) {
    case 'paragraph':
      return [block.texts.map(paint).join(' ')];
    case 'list':
      return block.items.map((texts) => texts.map(paint).join(' '));
    case 'code':
      return printable(block.text).split('\n');
    case 'facts':
      return aligned(
        block.facts.flatMap(([label, text, ...more]) => [[label, text], ...more.map((line) => ['', line])]),
        paint,
      );
    case 'table':
      return tableLines(block, paint);
    case 'section': {
      const lines = block.isExtra ? [] : blockLines(block.blocks, paint).slice(0, -1);
      if (lines.length === 0) return [];
      return [
        titleLine(block.title, block.marks, paint),
        ...lines.map((line) => (line === '' ? '' : `  ${line}`)),
      ];
    }
    case 'costs':
      return costLines(block, paint);
    case 'bars':
    case 'log':
    case 'figure':
      return [];
  }
}

/** Renders the summary table. The notes of each row appear on separate lines below that row. */
function costLines(costs: Costs, paint: Paint): string[] {
  const rows = costs.rows.flatMap(faultByFault);
  const [title = '', ...lines] = tableLines(
    costsAsTable({ ...costs, rows: rows.map((row) => ({ ...row, notes: [] })) }),
    paint,
  );
  return [
    title,
    ...lines.flatMap((line, index) => [
      line,
      ...(rows[index]?.notes ?? []).map((note) => `  ${plain(note)}`),
    ]),
  ];
}

/** Splits a row for a combination of faults into one row for each fault, because one long label would widen the whole table. */
function faultByFault({ notes = [], ...row }: CostRow): CostRow[] {
  return (row.parts ?? [row.label]).map((label, index, { length }) => ({
    ...(index === 0
      ? { ...row, label }
      : { label: `+ ${label}`, cells: row.cells.map(() => ({ text: '' })) }),
    notes: index === length - 1 ? notes : [],
  }));
}

/** Returns a line such as "PASS power-off-vip-holder, clean". */
function titleLine(title: string, [first, ...others]: readonly MarkedText[] = [], paint: Paint): string {
  const rest = [plain(title), ...others.filter(({ tone }) => tone !== 'soft').map(paint)].join(', ');
  return first ? `${paint({ ...first, text: first.text.toUpperCase() })} ${rest}` : rest;
}

function tableLines({ head, rows, isExplained }: Table, paint: Paint): string[] {
  if (!isExplained) return aligned([head, ...rows], paint);
  const [title = '', ...lines] = aligned(
    [head, ...rows].map((cells) => cells.slice(0, -1)),
    paint,
  );
  const isWrong = (cell: Text): boolean => typeof cell === 'object' && (cell.badge ?? 'pass') !== 'pass';
  return [
    title,
    ...lines.flatMap((line, index) => {
      const cells = rows[index] ?? [];
      const explanation = plain(cells.at(-1) ?? '');
      return cells.some(isWrong) && explanation !== '' ? [line, `  ${explanation}`] : [line];
    }),
  ];
}

/** Pads the cells so that the columns line up. Colour codes do not count towards the width. */
function aligned(rows: readonly (readonly Text[])[], paint: Paint): string[] {
  const widths: number[] = [];
  for (const cells of rows)
    cells.forEach((cell, column) => (widths[column] = Math.max(widths[column] ?? 0, plain(cell).length)));
  return rows.map((cells) =>
    cells
      .map((cell, column) => paint(cell) + ' '.repeat((widths[column] ?? 0) - plain(cell).length))
      .join('  ')
      .trimEnd(),
  );
}
