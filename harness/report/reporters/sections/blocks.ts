// Defines the building blocks of a report. Sections are plain data, so the terminal, Markdown and HTML all render the same content.
import type { Cleanliness, Verdict } from '../../../judge/verdict.ts';
import { formatRoundedTime } from '../../../util/text.ts';
import type { Chart } from '../../chart.ts';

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
  /** A tooltip, which only the HTML report shows. */
  readonly tooltip?: string;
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
  readonly overran?: boolean;
}

/** The summary table at the top of a report, which lists the outages that clients saw. */
export interface OutageTable {
  readonly kind: 'costs';
  /** The column headings: first the heading of the labels, then one for each kind of client. */
  readonly head: readonly [string, ...string[]];
  readonly rows: readonly OutageTableRow[];
}

export interface OutageTableRow {
  readonly label: string;
  /** The label of each fault, if the row is about a combination. */
  readonly parts?: readonly string[] | undefined;
  /** A link to the timeline of the scenario. */
  readonly href?: string | undefined;
  readonly answer?: StyledText | undefined;
  /** Lines below the row that give the reason or the circumstances. */
  readonly notes?: readonly string[];
  /** One cell for each kind of client. A cell is undefined if that client was not measured. */
  readonly cells: readonly (OutageTableCell | undefined)[];
}

export interface OutageTableCell {
  readonly text: string;
  /** The length of the bar. Absent if the outage has no comparable length, or if the failure was not tested. */
  readonly ms?: number | undefined;
  /** Whether the outage lasted as long as the fault. */
  readonly isOpen?: boolean;
  readonly limitMs?: number | undefined;
  readonly previous?: string | undefined;
  /** Whether the outage is a regression compared with earlier runs. */
  readonly isWorse?: boolean;
}

export interface SectionBlock {
  readonly kind: 'section';
  readonly title: string;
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
  | OutageTable
  | LogBlock
  /** A figure, which is an interactive chart in HTML and a Mermaid diagram in Markdown. */
  | { readonly kind: 'figure'; readonly title: string; readonly chart?: Chart; readonly diagram: string }
  | TableBlock
  | SectionBlock;

export interface RecommendedAction {
  readonly why: string;
  readonly what: string;
}

export interface ReportSections {
  /** The verdict of the run, or "watched" if a watch judged nothing. */
  readonly verdict: Verdict | 'watched';
  readonly headline: string;
  /** The line directly below the headline, with facts such as the cluster and the date. */
  readonly about: readonly ReportText[];
  /** The one thing to do first, and why. */
  readonly action?: RecommendedAction | undefined;
  /** The blocks that a reader should see first. The terminal prints them last, where they stay on screen. */
  readonly summary: readonly ReportBlock[];
  /** The short form of the report, which the terminal prints instead of all other blocks unless --verbose is given. */
  readonly brief: readonly ReportBlock[];
  readonly scenarios: readonly SectionBlock[];
  readonly run: readonly SectionBlock[];
}

/** The parts of a report that differ between a run with holdfast's own faults and a watch of changes made by others. */
export interface ReportOpening extends Pick<
  ReportSections,
  'verdict' | 'headline' | 'action' | 'summary' | 'brief'
> {
  readonly about?: readonly ReportText[];
  /** The random seed of the run. */
  readonly seed?: string;
  readonly appendices?: readonly SectionBlock[];
}

export function verdictBadge(verdict: ReportSections['verdict']): StyledText {
  return verdict === 'watched' ? { text: verdict } : { text: verdict, badge: verdict };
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
    case 'costs':
      return block.rows.length === 0;
    default:
      return false;
  }
}

export function sectionBlock(title: string, ...blocks: readonly ReportBlock[]): SectionBlock {
  return { kind: 'section', title, blocks };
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

/**
 * Returns the columns of the summary table that have any value. Each kind of client can have three: its outage, the limit, and the previous
 * run.
 */
export function outageTableColumns({ head: [, ...clients], rows }: OutageTable): OutageTableColumn[] {
  const columns = clients.flatMap((client, index): OutageTableColumn[] => [
    { title: client, client: index, isFigure: true, textOf: ({ text }) => text },
    {
      title: 'limit',
      client: index,
      textOf: ({ limitMs }) => (limitMs === undefined ? undefined : formatRoundedTime(limitMs)),
    },
    { title: 'last run', client: index, textOf: ({ previous }) => previous },
  ]);
  return columns.filter(({ client, textOf }) =>
    rows.some(({ cells: { [client]: cell } }) => cell && textOf(cell) !== undefined),
  );
}

export interface OutageTableColumn {
  readonly title: string;
  /** The index of this column's client in the `cells` of a row. */
  readonly client: number;
  readonly isFigure?: true;
  readonly textOf: (cell: OutageTableCell) => string | undefined;
}

/** Converts the summary table to a plain table without bars. The notes go into the last column. */
export function toPlainOutageTable(costs: OutageTable): TableBlock {
  const columns = outageTableColumns(costs);
  return tableBlock(
    ['result', costs.head[0], ...columns.map(({ title }) => title), 'note'],
    costs.rows.map(({ answer = '', label, notes = [], cells }) => [
      answer,
      label,
      ...columns.map(
        ({ client, textOf, isFigure }) => (cells[client] && textOf(cells[client])) ?? (isFigure ? '–' : ''),
      ),
      notes.join('. '),
    ]),
    true,
  );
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
