// What a report consists of. Sections are data; the terminal, Markdown and the page each render the same ones.
import type { Cleanliness, Verdict } from '../../../judge/verdict.ts';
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

/** What happened, and what that cost clients, beside the promise. */
export interface CostRow {
  readonly event: string;
  readonly answer?: MarkedText | undefined;
  readonly cost: string;
  readonly ms: number;
  readonly promise?: { readonly text: string; readonly ms?: number } | undefined;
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
  /** The page leaves out the first `pictured` items, because its picture has them. */
  | { readonly kind: 'list'; readonly items: readonly (readonly Text[])[]; readonly pictured?: number }
  | { readonly kind: 'code'; readonly text: string }
  | { readonly kind: 'facts'; readonly facts: readonly Fact[] }
  /** Bars on one scale, on the page only. */
  | { readonly kind: 'bars'; readonly bars: Readonly<Record<string, readonly BarPart[]>> }
  /** The picture of the first screen, on the page only. */
  | { readonly kind: 'costs'; readonly rows: readonly CostRow[] }
  | HostLog
  /** A chart on the page, a Mermaid diagram in Markdown. */
  | { readonly kind: 'figure'; readonly title: string; readonly chart?: Chart; readonly diagram: string }
  | Table
  | Section;

export interface ReportSections {
  /** watched: nothing was judged. */
  readonly verdict: Verdict | 'watched';
  readonly headline: string;
  /** Directly below the headline. */
  readonly about: readonly Text[];
  /** What a reader should see first; on the terminal, last. */
  readonly summary: readonly Block[];
  /** Instead of everything else, on a terminal. */
  readonly brief: readonly Block[];
  readonly scenarios: readonly Section[];
  readonly run: readonly Section[];
}

/** What depends on whose actions a report is about. */
export interface Opening extends Pick<ReportSections, 'verdict' | 'headline' | 'summary' | 'brief'> {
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
