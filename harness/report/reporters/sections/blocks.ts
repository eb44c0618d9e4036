// What a report consists of. Sections are data; the terminal, Markdown and the page each render the same ones.
import type { Cleanliness, Verdict } from '../../../judge/verdict.ts';
import { readableTime } from '../../../util/text.ts';
import type { Chart } from '../../chart.ts';

export type Text = string | MarkedText;

export interface MarkedText {
  readonly text: string;
  /** Stands out, in the colour of the verdict. */
  readonly badge?: Verdict | Cleanliness;
  /** cost, none and unmeasured: of an outage in the tolerance matrix. */
  readonly tone?: 'soft' | 'cost' | 'none' | 'unmeasured';
  /** Address on the page: a file of the run, or the section of a scenario. */
  readonly href?: string;
  /** Less prominent, in brackets or below the text. */
  readonly note?: string | undefined;
  /** On the page only. */
  readonly tooltip?: string;
}

export type Fact = readonly [label: string, text: string, ...more: string[]];

export interface Table {
  readonly kind: 'table';
  readonly head: readonly string[];
  readonly rows: readonly (readonly Text[])[];
  /** The last column explains each row. The terminal shows it only for rows with a badge other than "pass". */
  readonly isExplained?: boolean;
}

/** Lines from logs. Shown on the page only. */
export interface HostLog {
  readonly kind: 'log';
  /** The file in the run folder that they are from. */
  readonly file?: string;
  readonly text: string;
}

/** One part of a bar; its length is in proportion to `ms`. */
export interface BarPart {
  readonly name: string;
  readonly ms: number;
  readonly overran?: boolean;
}

/** The table of the first screen. */
export interface Costs {
  readonly kind: 'costs';
  /** Above the labels, then above each kind of client. */
  readonly head: readonly [string, ...string[]];
  readonly rows: readonly CostRow[];
}

export interface CostRow {
  readonly label: string;
  /** The label of each fault, if the row is about a combination. */
  readonly parts?: readonly string[] | undefined;
  /** Leads to its timeline. */
  readonly href?: string | undefined;
  readonly answer?: MarkedText | undefined;
  /** The reason, or the circumstances; one line each. */
  readonly notes?: readonly string[];
  /** undefined: not measured. */
  readonly cells: readonly (CostCell | undefined)[];
}

export interface CostCell {
  readonly text: string;
  /** Length of the bar. Absent if the outage has no length to compare, or if there was no attempt. */
  readonly ms?: number | undefined;
  /** The outage lasted as long as the fault. */
  readonly isOpen?: boolean;
  readonly limitMs?: number | undefined;
  readonly previous?: string | undefined;
  /** Much worse than in the previous run. */
  readonly isWorse?: boolean;
}

export interface Section {
  readonly kind: 'section';
  readonly title: string;
  /** Follow the title: verdict, cleanliness and a phrase. The terminal leaves out soft ones. */
  readonly marks?: readonly MarkedText[];
  readonly blocks: readonly Block[];
  /** Collapsed in Markdown and on the page. */
  readonly isFolded?: boolean;
  /** Left out on the terminal. */
  readonly isExtra?: boolean;
}

export type Block =
  | { readonly kind: 'paragraph'; readonly texts: readonly Text[] }
  | { readonly kind: 'list'; readonly items: readonly (readonly Text[])[] }
  | { readonly kind: 'code'; readonly text: string }
  | { readonly kind: 'facts'; readonly facts: readonly Fact[] }
  /** Bars on one scale, on the page only. */
  | { readonly kind: 'bars'; readonly bars: Readonly<Record<string, readonly BarPart[]>> }
  | Costs
  | HostLog
  /** A chart on the page, a Mermaid diagram in Markdown. */
  | { readonly kind: 'figure'; readonly title: string; readonly chart?: Chart; readonly diagram: string }
  | Table
  | Section;

export interface Action {
  readonly why: string;
  readonly what: string;
}

export interface ReportSections {
  /** watched: nothing was judged. */
  readonly verdict: Verdict | 'watched';
  readonly headline: string;
  /** Directly below the headline. */
  readonly about: readonly Text[];
  /** The one thing to do first, and why. */
  readonly action?: Action | undefined;
  /** What a reader should see first; on the terminal, last. */
  readonly summary: readonly Block[];
  /** Instead of everything else, on a terminal. */
  readonly brief: readonly Block[];
  readonly scenarios: readonly Section[];
  readonly run: readonly Section[];
}

/** What depends on whose actions a report is about. */
export interface Opening extends Pick<
  ReportSections,
  'verdict' | 'headline' | 'action' | 'summary' | 'brief'
> {
  readonly about?: readonly Text[];
  /** Of random choices. */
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

/** A collapsed section for readers who want all data. */
export function appendix(title: string, ...blocks: readonly Block[]): Section {
  return { ...section(title, ...blocks), isFolded: true, isExtra: true };
}

/** Leaves out columns without any value. */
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

/** The columns of the table that have any value: of each kind of client, its figure, the limit and the previous run. */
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
  /** Index of the cell in a row. */
  readonly client: number;
  readonly isFigure?: true;
  readonly textOf: (cell: CostCell) => string | undefined;
}

/** The same without bars. The last column has the notes. */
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

/** Leaves out facts without a text. */
export function facts(...list: readonly (readonly (string | undefined)[])[]): Block {
  const known = list.filter(([, text]) => text !== undefined);
  return {
    kind: 'facts',
    facts: known.map((one) => one.filter((text) => text !== undefined) as [string, string]),
  };
}

/** Text from programs, or for a shell. */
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

/** A name as an element id, for links. */
export function slug(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-|-$/g, '');
}
