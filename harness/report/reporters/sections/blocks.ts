// Defines the building blocks of a report. Sections are plain data, so the terminal, Markdown and HTML all render the same content.
import type { Cleanliness, Verdict } from '../../../judge/result/verdict.ts';
import type { Chart } from '../../chart.ts';
import type { Overview } from '../overview/overview.ts';

export type ReportText = string | StyledText;

export interface StyledText {
  readonly text: string;
  /** Highlights the text in the colour of this verdict or cleanliness. */
  readonly badge?: Verdict | Cleanliness;
  /** The style of the text. `soft` is subdued. `cost`, `none` and `unmeasured` style the outages in the tolerance matrix. */
  readonly tone?: 'soft' | 'cost' | 'none' | 'unmeasured';
  /** The link target in the HTML report: a file of the run, or the section of a scenario. */
  readonly href?: string;
  /** A less prominent remark, shown in brackets or below the text. */
  readonly note?: string | undefined;
}

export type LabelledFact = readonly [label: string, text: string, ...more: string[]];

export interface TableBlock {
  readonly kind: 'table';
  readonly head: readonly string[];
  readonly rows: readonly (readonly ReportText[])[];
  /** Whether the last column explains each row. The terminal shows that column only for rows with a badge other than "pass". */
  readonly isExplained?: boolean;
}

/** A block of log lines, which only the HTML report shows. */
export interface LogBlock {
  readonly kind: 'log';
  /** The file in the run folder from which the lines were taken. */
  readonly file?: string;
  readonly text: string;
}

/** One segment of a stacked bar. Its length is proportional to `ms`. */
export interface BarSegment {
  readonly name: string;
  readonly ms: number;
}

export interface SectionBlock {
  readonly kind: 'section';
  readonly title: string;
  /** What links to the section use in place of its title. */
  readonly anchor?: string;
  /** Labels after the title: the verdict, the cleanliness and a short phrase. The terminal omits labels with the tone "soft". */
  readonly marks?: readonly StyledText[];
  readonly blocks: readonly ReportBlock[];
  /** Whether the section is collapsed in Markdown and HTML. */
  readonly isFolded?: boolean;
  /** Whether the terminal omits the section. */
  readonly isExtra?: boolean;
}

export type ReportBlock =
  | { readonly kind: 'paragraph'; readonly texts: readonly ReportText[] }
  | { readonly kind: 'list'; readonly items: readonly (readonly ReportText[])[] }
  | { readonly kind: 'code'; readonly text: string }
  | { readonly kind: 'facts'; readonly facts: readonly LabelledFact[] }
  /** Stacked bars on a common scale, which only the HTML report shows. */
  | { readonly kind: 'bars'; readonly bars: Readonly<Record<string, readonly BarSegment[]>> }
  | LogBlock
  /** A figure, which is an interactive chart in HTML and a Mermaid diagram in Markdown. */
  | { readonly kind: 'figure'; readonly title: string; readonly chart?: Chart; readonly diagram: string }
  | TableBlock
  | SectionBlock;

export interface ReportSections {
  readonly overview: Overview;
  /** What follows the overview in the full report. The terminal prints both last, where they stay on screen. */
  readonly summary: readonly ReportBlock[];
  /** What follows the overview in the terminal, instead of all other blocks, unless --verbose is given. */
  readonly brief: readonly ReportBlock[];
  readonly scenarios: readonly SectionBlock[];
  readonly run: readonly SectionBlock[];
}

/** The parts of a report that differ between a run with holdfast's own faults and a watch of changes made by others. */
export interface ReportOpening extends Pick<ReportSections, 'overview' | 'summary' | 'brief'> {
  /** The random seed of the run. */
  readonly seed?: string;
  readonly appendices?: readonly SectionBlock[];
}

/** Renderers leave out empty blocks, and sections without content. */
export function isEmptyBlock(block: ReportBlock): boolean {
  switch (block.kind) {
    case 'paragraph':
      return block.texts.length === 0;
    case 'list':
      return block.items.length === 0;
    case 'code':
    case 'log':
      return block.text === '';
    case 'facts':
      return block.facts.length === 0;
    case 'table':
      return block.rows.length === 0;
    default:
      return false;
  }
}

export function sectionBlock(title: string, ...blocks: readonly ReportBlock[]): SectionBlock {
  return { kind: 'section', title, blocks };
}

export function foldedSection(title: string, ...blocks: readonly ReportBlock[]): SectionBlock {
  return { ...sectionBlock(title, ...blocks), isFolded: true };
}

/** Creates a collapsed section with detailed data, which the terminal omits. */
export function appendixSection(title: string, ...blocks: readonly ReportBlock[]): SectionBlock {
  return { ...sectionBlock(title, ...blocks), isFolded: true, isExtra: true };
}

/** Creates a table block, and drops the columns that have no values. */
export function tableBlock(
  head: readonly string[],
  rows: TableBlock['rows'],
  isExplained = false,
): TableBlock {
  const isKept = head.map((_, column) => rows.some((cells) => cellHasValue(cells[column])));
  const kept = <Cell>(cells: readonly Cell[]): Cell[] => cells.filter((_, column) => isKept[column]);
  return {
    kind: 'table',
    head: kept(head),
    rows: rows.map(kept),
    isExplained: isExplained && isKept.at(-1) === true,
  };
}

function cellHasValue(cell: ReportText = ''): boolean {
  if (typeof cell === 'string') return cell !== '' && cell !== '–';
  return cell.tone !== 'unmeasured' && cellHasValue(cell.text);
}

/** Creates a block of labelled facts, and drops the facts that have no text. */
export function factsBlock(...list: readonly (readonly (string | undefined)[])[]): ReportBlock {
  const known = list.filter(([, text]) => text !== undefined);
  return {
    kind: 'facts',
    facts: known.map((one) => one.filter((text) => text !== undefined) as [string, string]),
  };
}

/** Creates a preformatted block, for program output or shell commands. */
export function codeBlock(text = ''): ReportBlock {
  return { kind: 'code', text };
}

export function paragraphBlock(...texts: readonly ReportText[]): ReportBlock {
  return { kind: 'paragraph', texts };
}

export function toPlainText(text: ReportText): string {
  if (typeof text === 'string') return text;
  return text.note === undefined ? text.text : `${text.text} [${text.note}]`;
}

/** Converts a name to an HTML element id that links can refer to. */
export function toElementId(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-|-$/g, '');
}
