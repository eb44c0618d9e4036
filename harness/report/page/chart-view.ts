// The chart of one scenario: a timeline with zoom controls, and the latency of one probe.
import type { Chart, LatencySeries, Row, SpanKind } from '../chart.ts';
import { latencyAt, spanAt } from './rows.ts';
import { type Layout, layoutOf, timelineSvg } from './timeline-svg.ts';
import { between, moment, moved, type View, zoomed } from './view.ts';

const ZOOM = 0.5;
const STEP = 0.25;
/** The margin on each side when the chart zooms to the faults, as a fraction of their duration. */
const ROOM = 0.25;
/** A drag over fewer pixels than this counts as a click. */
const DRAG_PX = 4;

export class ChartView {
  #chart: Chart;
  readonly #picture = element('div', 'timeline');
  readonly #readout = element('output', 'readout');
  /** The button that shows or hides the lanes that are not part of the overview. */
  readonly #others = element('button', 'others');
  readonly #probeChoice = document.createElement('label');
  #rows: readonly Row[] = [];
  #showsAll = false;
  /** The visible time range. While the whole scenario is visible, this is the chart object itself. */
  #view: View;
  #layout: Layout;
  #dragFromMs: number | undefined;
  /** The name of the probe whose latency is plotted. */
  #probe: string | undefined;

  constructor(place: Element, chart: Chart) {
    this.#chart = chart;
    this.#view = chart;
    this.#layout = layoutOf([], 0);
    this.#probe = chart.series[0]?.name;
    this.#picture.tabIndex = 0;
    this.#picture.setAttribute('role', 'application');
    this.#picture.setAttribute(
      'aria-label',
      `timeline of ${chart.name}: plus and minus zoom, arrows move, 0 shows all, f the fault`,
    );
    const below = element('div', 'below');
    below.append(this.#others, this.#tools(), this.#legend());
    this.#fillChoice();
    place.replaceChildren(this.#picture, this.#probeChoice, below, this.#readout);
    this.#listen();
    new ResizeObserver(() => this.draw()).observe(place);
  }

  get name(): string {
    return this.#chart.name;
  }

  /** Redraws the chart with new data for the same scenario, and keeps the zoom. */
  update(chart: Chart): void {
    if (this.#view === this.#chart) this.#view = chart;
    this.#chart = chart;
    this.draw();
  }

  draw(): void {
    const { overview = [], rows, faults } = this.#chart;
    this.#rows = [...overview.map((lane) => ({ ...lane, group: '' })), ...(this.#showsAll ? rows : [])];
    this.#probeChoice.hidden = this.#series === undefined;
    this.#others.textContent = this.#showsAll ? 'hide the other lanes' : `show ${rows.length} more lanes`;
    this.#others.ariaExpanded = String(this.#showsAll);
    this.#layout = layoutOf(this.#rows, Math.max(280, this.#picture.clientWidth));
    this.#picture.innerHTML = timelineSvg(
      { rows: this.#rows, faults },
      this.#view,
      this.#layout,
      this.#series,
    );
  }

  get #series(): LatencySeries | undefined {
    return this.#showsAll ? this.#chart.series.find(({ name }) => name === this.#probe) : undefined;
  }

  #fillChoice(): void {
    const select = document.createElement('select');
    select.append(...this.#chart.series.map(({ name }) => new Option(name)));
    select.addEventListener('change', () => {
      this.#probe = select.value;
      this.draw();
    });
    this.#probeChoice.append('Latency of ', select);
  }

  #show(view: View): void {
    this.#view = view;
    this.draw();
  }

  #tools(): HTMLElement {
    const tools = element('div', 'tools');
    const add = (label: string, hint: string, key: string): void => {
      const button = element('button', '');
      button.type = 'button';
      button.textContent = label;
      button.title = hint;
      // The arrow buttons need a label, because screen readers do not read arrow characters.
      if (key.startsWith('Arrow')) button.ariaLabel = hint;
      button.addEventListener('click', () => this.#press(key));
      tools.append(button);
    };
    add('zoom in', 'key +, or drag over the timeline', '+');
    add('zoom out', 'key −', '-');
    add('←', 'earlier', 'ArrowLeft');
    add('→', 'later', 'ArrowRight');
    add('all', `the whole scenario, up to ${moment(this.#chart.toMs, 0)}`, '0');
    if (this.#chart.faults.length > 0) add('fault', 'the time of the faults', 'f');
    return tools;
  }

  #legend(): HTMLElement {
    const line = element('div', 'legend');
    for (const [kind, meaning] of LEGEND) {
      const item = document.createElement('span');
      item.append(element('i', kind), meaning);
      line.append(item);
    }
    return line;
  }

  /**
   * Zooms or pans the chart for a key.
   * @returns whether the key is one of the chart's shortcuts
   */
  #press(key: string): boolean {
    const keys: Readonly<Record<string, () => View>> = {
      '+': () => zoomed(this.#view, this.#chart, ZOOM),
      '=': () => zoomed(this.#view, this.#chart, ZOOM),
      '-': () => zoomed(this.#view, this.#chart, 1 / ZOOM),
      ArrowLeft: () => moved(this.#view, this.#chart, -STEP),
      ArrowRight: () => moved(this.#view, this.#chart, STEP),
      '0': () => this.#chart,
      f: () => this.#faultView(),
    };
    const view = keys[key]?.();
    if (view) this.#show(view);
    return view !== undefined;
  }

  #faultView(): View {
    const { faults } = this.#chart;
    const fromMs = Math.min(...faults.map(([from]) => from));
    const toMs = Math.max(...faults.map(([, to]) => to));
    const roomMs = (toMs - fromMs) * ROOM;
    return between(fromMs - roomMs, toMs + roomMs, this.#chart);
  }

  #listen(): void {
    const picture = this.#picture;
    this.#others.addEventListener('click', () => {
      this.#showsAll = !this.#showsAll;
      this.draw();
    });
    picture.addEventListener('keydown', (event) => {
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      if (this.#press(event.key)) event.preventDefault();
    });
    picture.addEventListener('wheel', (event) => {
      // The wheel zooms only with Ctrl or Cmd. Otherwise it scrolls the page as usual.
      if (!event.ctrlKey && !event.metaKey) return;
      event.preventDefault();
      this.#show(zoomed(this.#view, this.#chart, event.deltaY > 0 ? 1 / ZOOM : ZOOM, this.#atMs(event)));
    });
    picture.addEventListener('pointerdown', (event) => {
      if (event.pointerType === 'mouse' && event.button === 0) this.#dragFromMs = this.#atMs(event);
    });
    picture.addEventListener('pointermove', (event) => this.#read(event));
    picture.addEventListener('pointerup', (event) => this.#endDrag(event));
    picture.addEventListener('dblclick', () => this.#show(this.#chart));
  }

  #endDrag(event: PointerEvent): void {
    const fromMs = this.#dragFromMs;
    this.#dragFromMs = undefined;
    if (fromMs === undefined) return;
    const toMs = this.#atMs(event);
    if (Math.abs(toMs - fromMs) > DRAG_PX * this.#msPerPx()) this.#show(between(fromMs, toMs, this.#chart));
  }

  /** Updates the readout with the time and the span under the pointer. */
  #read(event: PointerEvent): void {
    const atMs = this.#atMs(event);
    const y = event.clientY - this.#picture.getBoundingClientRect().top;
    this.#readout.textContent = [moment(atMs), ...this.#describe(atMs, y)].join(' · ');
  }

  #describe(atMs: number, y: number): string[] {
    if (this.#series && y > this.#layout.height)
      return [`latency of ${this.#series.name}: ${latencyAt(this.#series, atMs)}`];
    const row = this.#rows[this.#layout.tops.findLastIndex((top) => top <= y)];
    if (!row) return [];
    const found = spanAt(row, atMs, 3 * this.#msPerPx());
    return [`${row.name}${found ? `: ${found[3]}` : ''}`];
  }

  #atMs(event: MouseEvent): number {
    const x = event.clientX - this.#picture.getBoundingClientRect().left - this.#layout.left;
    return this.#view.fromMs + Math.max(0, x) * this.#msPerPx();
  }

  #msPerPx(): number {
    const { left, width } = this.#layout;
    return (this.#view.toMs - this.#view.fromMs) / Math.max(1, width - left);
  }
}

const LEGEND: readonly (readonly [kind: SpanKind, meaning: string])[] = [
  ['good', 'works'],
  ['bad', 'fails'],
  ['unsure', 'partly, or not observed'],
  ['fault', 'fault'],
  ['info', 'state or event'],
];

function element<Name extends 'div' | 'button' | 'output' | 'i'>(
  name: Name,
  className: string,
): HTMLElementTagNameMap[Name] {
  const made = document.createElement(name);
  if (className !== '') made.className = className;
  return made;
}
