// The chart of one scenario: a timeline with zoom controls, and the latency of one probe.
import type { Chart, LatencySeries, ChartRow, SpanKind } from '../chart.ts';
import { describeLatencyAt, spanAt } from './rows.ts';
import { type TimelineLayout, layOutTimeline, timelineSvg } from './timeline-svg.ts';
import { rangeBetween, formatSignedSeconds, panRange, type VisibleTimeRange, zoomRange } from './view.ts';

const ZOOM_IN_FACTOR = 0.5;
const PAN_STEP_FRACTION = 0.25;
/** The margin on each side when the chart zooms to the faults, as a fraction of their duration. */
const FAULT_MARGIN_FRACTION = 0.25;
/** A drag over fewer pixels than this counts as a click. */
const MIN_DRAG_PX = 4;

export class ChartView {
  #chart: Chart;
  readonly #timelineElement = createElementWithClass('div', 'timeline');
  readonly #readout = createElementWithClass('output', 'readout');
  /** The button that shows or hides the lanes that are not part of the overview. */
  readonly #toggleLanesButton = createElementWithClass('button', 'others');
  readonly #selection = createElementWithClass('div', 'selection');
  readonly #probeChoice = document.createElement('label');
  #rows: readonly ChartRow[] = [];
  #showsAll = false;
  /** The visible time range. While the whole scenario is visible, this is the chart object itself. */
  #view: VisibleTimeRange;
  #layout: TimelineLayout;
  #dragFromMs: number | undefined;
  /** The name of the probe whose latency is plotted. */
  #probe: string | undefined;

  constructor(container: Element, chart: Chart) {
    this.#chart = chart;
    this.#view = chart;
    this.#layout = layOutTimeline([], 0);
    this.#probe = chart.series[0]?.name;
    this.#timelineElement.tabIndex = 0;
    this.#timelineElement.setAttribute('role', 'application');
    this.#timelineElement.setAttribute(
      'aria-label',
      `timeline of ${chart.name}: plus and minus zoom, arrows move, 0 shows all, f the fault`,
    );
    const below = createElementWithClass('div', 'below');
    below.append(this.#toggleLanesButton, this.#tools(), this.#legend());
    this.#buildProbeSelector();
    container.replaceChildren(this.#timelineElement, this.#probeChoice, below, this.#readout);
    this.#addEventListeners();
    new ResizeObserver(() => matchMedia('print').matches || this.draw()).observe(container);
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
    this.#toggleLanesButton.textContent = this.#showsAll
      ? 'hide the other lanes'
      : `show ${rows.length} more lanes`;
    this.#toggleLanesButton.ariaExpanded = String(this.#showsAll);
    this.#layout = layOutTimeline(this.#rows, Math.max(280, this.#timelineElement.clientWidth));
    this.#timelineElement.innerHTML = timelineSvg(
      { rows: this.#rows, faults },
      this.#view,
      this.#layout,
      this.#series,
    );
  }

  get #series(): LatencySeries | undefined {
    return this.#showsAll ? this.#chart.series.find(({ name }) => name === this.#probe) : undefined;
  }

  #buildProbeSelector(): void {
    const select = document.createElement('select');
    select.append(...this.#chart.series.map(({ name }) => new Option(name)));
    select.addEventListener('change', () => {
      this.#probe = select.value;
      this.draw();
    });
    this.#probeChoice.append('Latency of ', select);
  }

  #show(view: VisibleTimeRange): void {
    this.#view = view;
    this.draw();
  }

  #tools(): HTMLElement {
    const tools = createElementWithClass('div', 'tools');
    const add = (label: string, hint: string, key: string): void => {
      const button = createElementWithClass('button', '');
      button.type = 'button';
      button.textContent = label;
      button.title = hint;
      // The arrow buttons need a label, because screen readers do not read arrow characters.
      if (key.startsWith('Arrow')) button.ariaLabel = hint;
      button.addEventListener('click', () => this.#handleKey(key));
      tools.append(button);
    };
    add('zoom in', 'key +, or drag over the timeline', '+');
    add('zoom out', 'key −', '-');
    add('←', 'earlier', 'ArrowLeft');
    add('→', 'later', 'ArrowRight');
    add('all', `the whole scenario, up to ${formatSignedSeconds(this.#chart.toMs, 0)}`, '0');
    if (this.#chart.faults.length > 0) add('fault', 'the time of the faults', 'f');
    return tools;
  }

  #legend(): HTMLElement {
    const line = createElementWithClass('div', 'legend');
    for (const [kind, meaning] of CHART_LEGEND) {
      const item = document.createElement('span');
      item.append(createElementWithClass('i', kind), meaning);
      line.append(item);
    }
    return line;
  }

  /**
   * Zooms or pans the chart for a key.
   * @returns whether the key is one of the chart's shortcuts
   */
  #handleKey(key: string): boolean {
    const keys: Readonly<Record<string, () => VisibleTimeRange>> = {
      '+': () => zoomRange(this.#view, this.#chart, ZOOM_IN_FACTOR),
      '=': () => zoomRange(this.#view, this.#chart, ZOOM_IN_FACTOR),
      '-': () => zoomRange(this.#view, this.#chart, 1 / ZOOM_IN_FACTOR),
      ArrowLeft: () => panRange(this.#view, this.#chart, -PAN_STEP_FRACTION),
      ArrowRight: () => panRange(this.#view, this.#chart, PAN_STEP_FRACTION),
      '0': () => this.#chart,
      f: () => this.#faultView(),
    };
    const view = keys[key]?.();
    if (view) this.#show(view);
    return view !== undefined;
  }

  #faultView(): VisibleTimeRange {
    const { faults } = this.#chart;
    const fromMs = Math.min(...faults.map(([from]) => from));
    const toMs = Math.max(...faults.map(([, to]) => to));
    const roomMs = (toMs - fromMs) * FAULT_MARGIN_FRACTION;
    return rangeBetween(fromMs - roomMs, toMs + roomMs, this.#chart);
  }

  #addEventListeners(): void {
    const picture = this.#timelineElement;
    this.#toggleLanesButton.addEventListener('click', () => {
      this.#showsAll = !this.#showsAll;
      this.draw();
    });
    picture.addEventListener('keydown', (event) => {
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      if (this.#handleKey(event.key)) event.preventDefault();
    });
    picture.addEventListener('wheel', (event) => {
      // The wheel zooms only with Ctrl or Cmd. Otherwise it scrolls the page as usual.
      if (!event.ctrlKey && !event.metaKey) return;
      event.preventDefault();
      this.#show(
        zoomRange(
          this.#view,
          this.#chart,
          event.deltaY > 0 ? 1 / ZOOM_IN_FACTOR : ZOOM_IN_FACTOR,
          this.#atMs(event),
        ),
      );
    });
    picture.addEventListener('pointerdown', (event) => {
      if (event.pointerType !== 'mouse' || event.button !== 0) return;
      this.#dragFromMs = this.#atMs(event);
      // The drag then also ends outside the chart.
      picture.setPointerCapture(event.pointerId);
    });
    picture.addEventListener('pointermove', (event) => {
      this.#updateReadout(event);
      this.#showSelection(event);
    });
    picture.addEventListener('pointerup', (event) => this.#endDrag(event));
    picture.addEventListener('dblclick', () => this.#show(this.#chart));
  }

  #showSelection(event: PointerEvent): void {
    if (this.#dragFromMs === undefined) return;
    const [fromMs, toMs] = [this.#dragFromMs, this.#atMs(event)];
    const { style } = this.#timelineElement.appendChild(this.#selection);
    style.left = `${this.#layout.left + (Math.min(fromMs, toMs) - this.#view.fromMs) / this.#msPerPx()}px`;
    style.width = `${Math.abs(toMs - fromMs) / this.#msPerPx()}px`;
  }

  #endDrag(event: PointerEvent): void {
    this.#selection.remove();
    const fromMs = this.#dragFromMs;
    this.#dragFromMs = undefined;
    if (fromMs === undefined) return;
    const toMs = this.#atMs(event);
    if (Math.abs(toMs - fromMs) > MIN_DRAG_PX * this.#msPerPx())
      this.#show(rangeBetween(fromMs, toMs, this.#chart));
  }

  /** Updates the readout with the time and the span under the pointer. */
  #updateReadout(event: PointerEvent): void {
    const atMs = this.#atMs(event);
    const y = event.clientY - this.#timelineElement.getBoundingClientRect().top;
    this.#readout.textContent = [formatSignedSeconds(atMs), ...this.#describe(atMs, y)].join(' · ');
  }

  #describe(atMs: number, y: number): string[] {
    if (this.#series && y > this.#layout.height)
      return [`latency of ${this.#series.name}: ${describeLatencyAt(this.#series, atMs)}`];
    const row = this.#rows[this.#layout.tops.findLastIndex((top) => top <= y)];
    if (!row) return [];
    const found = spanAt(row, atMs, 3 * this.#msPerPx());
    return [`${row.name}${found ? `: ${found[3]}` : ''}`];
  }

  #atMs(event: MouseEvent): number {
    const x = event.clientX - this.#timelineElement.getBoundingClientRect().left - this.#layout.left;
    return this.#view.fromMs + Math.max(0, x) * this.#msPerPx();
  }

  #msPerPx(): number {
    const { left, width } = this.#layout;
    return (this.#view.toMs - this.#view.fromMs) / Math.max(1, width - left);
  }
}

const CHART_LEGEND: readonly (readonly [kind: SpanKind, meaning: string])[] = [
  ['good', 'works'],
  ['bad', 'fails'],
  ['unsure', 'partly, or not observed'],
  ['fault', 'fault'],
  ['info', 'state or event'],
];

function createElementWithClass<Name extends 'div' | 'button' | 'output' | 'i'>(
  name: Name,
  className: string,
): HTMLElementTagNameMap[Name] {
  const made = document.createElement(name);
  if (className !== '') made.className = className;
  return made;
}
