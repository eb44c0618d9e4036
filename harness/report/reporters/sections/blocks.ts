// Defines the building blocks of a report. Sections are plain data, so the terminal, Markdown and HTML all render the same content.
import type { Cleanliness, Verdict } from '../../../judge/verdict.ts';
import { readableTime } from '../../../util/text.ts';
import type { Chart } from '../../chart.ts';

export type Text = string | MarkedText;

export interface MarkedText {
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

export type Fact = readonly [label: string, text: string, ...more: string[]];

export interface Table {
  readonly kind: 'table';
  readonly head: readonly string[];
  readonly rows: readonly (readonly Text[])[];
  /** Whether the last column explains each row. The terminal shows that column only for rows with a badge other than "pass". */
  readonly isExplained?: boolean;
}

/** A block of log lines, which only the HTML report shows. */
export interface HostLog {
  readonly kind: 'log';
  /** The file in the run folder from which the lines were taken. */
  readonly file?: string;
  readonly text: string;
}

/** One segment of a stacked bar. Its length is proportional to `ms`. */
export interface BarPart {
  readonly name: string;
  readonly ms: number;
  readonly overran?: boolean;
}

/** The summary table at the top of a report, which lists the outages that clients saw. */
export interface Costs {
  readonly kind: 'costs';
  /** The column headings: first the heading of the labels, then one for each kind of client. */
  readonly head: readonly [string, ...string[]];
  readonly rows: readonly CostRow[];
}

export interface CostRow {
  readonly label: string;
  /** The label of each fault, if the row is about a combination. */
  readonly parts?: readonly string[] | undefined;
  /** A link to the timeline of the scenario. */
  readonly href?: string | undefined;
  readonly answer?: MarkedText | undefined;
  /** Lines below the row that give the reason or the circumstances. */
  readonly notes?: readonly string[];
  /** One cell for each kind of client. A cell is undefined if that client was not measured. */
  readonly cells: readonly (CostCell | undefined)[];
}

export interface CostCell {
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

export interface Section {
  readonly kind: 'section';
  readonly title: string;
  /** Labels after the title: the verdict, the cleanliness and a short phrase. The terminal omits labels with the tone "soft". */
  readonly marks?: readonly MarkedText[];
  readonly blocks: readonly Block[];
  /** Whether the section is collapsed in Markdown and HTML. */
  readonly isFolded?: boolean;
  /** Whether the terminal omits the section. */
  readonly isExtra?: boolean;
}

export type Block =
  | { readonly kind: 'paragraph'; readonly texts: readonly Text[] }
  | { readonly kind: 'list'; readonly items: readonly (readonly Text[])[] }
  | { readonly kind: 'code'; readonly text: string }
  | { readonly kind: 'facts'; readonly facts: readonly Fact[] }
  /** Stacked bars on a common scale, which only the HTML report shows. */
  | { readonly kind: 'bars'; readonly bars: Readonly<Record<string, readonly BarPart[]>> }
  | Costs
  | HostLog
  /** A figure, which is an interactive chart in HTML and a Mermaid diagram in Markdown. */
  | { readonly kind: 'figure'; readonly title: string; readonly chart?: Chart; readonly diagram: string }
  | Table
  | Section;

export interface Action {
  readonly why: string;
  readonly what: string;
}

export interface ReportSections {
  /** The verdict of the run, or "watched" if a watch judged nothing. */
  readonly verdict: Verdict | 'watched';
  readonly headline: string;
  /** The line directly below the headline, with facts such as the cluster and the date. */
  readonly about: readonly Text[];
  /** The one thing to do first, and why. */
  readonly action?: Action | undefined;
  /** The blocks that a reader should see first. The terminal prints them last, where they stay on screen. */
  readonly summary: readonly Block[];
  /** The short form of the report, which the terminal prints instead of all other blocks unless --verbose is given. */
  readonly brief: readonly Block[];
  readonly scenarios: readonly Section[];
  readonly run: readonly Section[];
}

/** The parts of a report that differ between a run with holdfast's own faults and a watch of changes made by others. */
export interface Opening extends Pick<
  ReportSections,
  'verdict' | 'headline' | 'action' | 'summary' | 'brief'
> {
  readonly about?: readonly Text[];
  /** The random seed of the run. */
  readonly seed?: string;
  readonly appendices?: readonly Section[];
}

export function verdictMark(verdict: ReportSections['verdict']): MarkedText {
  return verdict === 'watched' ? { text: verdict } : { text: verdict, badge: verdict };
}

/** Renderers leave out empty blocks, and sections without content. */
export function isEmpty(block: Block): boolean {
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

export function section(title: string, ...blocks: readonly Block[]): Section {
  return { kind: 'section', title, blocks };
}

/** Creates a collapsed section with detailed data, which the terminal omits. */
export function appendix(title: string, ...blocks: readonly Block[]): Section {
  return { ...section(title, ...blocks), isFolded: true, isExtra: true };
}

/** Creates a table block, and drops the columns that have no values. */
export function table(head: readonly string[], rows: Table['rows'], isExplained = false): Table {
  const isKept = head.map((_, column) => rows.some((cells) => hasValue(cells[column])));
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
export function costColumns({ head: [, ...clients], rows }: Costs): CostColumn[] {
  const columns = clients.flatMap((client, index): CostColumn[] => [
    { title: client, client: index, isFigure: true, textOf: ({ text }) => text },
    {
      title: 'limit',
      client: index,
      textOf: ({ limitMs }) => (limitMs === undefined ? undefined : readableTime(limitMs)),
    },
    { title: 'last run', client: index, textOf: ({ previous }) => previous },
  ]);
  return columns.filter(({ client, textOf }) =>
    rows.some(({ cells: { [client]: cell } }) => cell && textOf(cell) !== undefined),
  );
}

export interface CostColumn {
  readonly title: string;
  /** The index of this column's client in the `cells` of a row. */
  readonly client: number;
  readonly isFigure?: true;
  readonly textOf: (cell: CostCell) => string | undefined;
}

/** Converts the summary table to a plain table without bars. The notes go into the last column. */
export function costsAsTable(costs: Costs): Table {
  const columns = costColumns(costs);
  return table(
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

function hasValue(cell: Text = ''): boolean {
  if (typeof cell === 'string') return cell !== '' && cell !== '–';
  return cell.tone !== 'unmeasured' && hasValue(cell.text);
}

/** Creates a block of labelled facts, and drops the facts that have no text. */
export function facts(...list: readonly (readonly (string | undefined)[])[]): Block {
  const known = list.filter(([, text]) => text !== undefined);
  return {
    kind: 'facts',
    facts: known.map((one) => one.filter((text) => text !== undefined) as [string, string]),
  };
}

/** Creates a preformatted block, for program output or shell commands. */
export function code(text = ''): Block {
  return { kind: 'code', text };
}

export function paragraph(...texts: readonly Text[]): Block {
  return { kind: 'paragraph', texts };
}

export function plain(text: Text): string {
  if (typeof text === 'string') return text;
  return text.note === undefined ? text.text : `${text.text} [${text.note}]`;
}

/** Converts a name to an HTML element id that links can refer to. */
export function slug(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-|-$/g, '');
}
