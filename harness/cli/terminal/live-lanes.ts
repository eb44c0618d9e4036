// Draws a live view of the running scenario in the terminal, from its journal: the VIP holder, API availability and active faults over the
// last minute. During `holdfast watch`, it shows one line for each probe series instead.
import type { JournalEvent, Sample } from '../../record/events.ts';
import type { LiveFault, LiveSeries, LiveState } from '../../record/live-state.ts';
import { formatDuration } from '../../util/text.ts';

const CELL_MS = 1000;
const NAME_WIDTH = 24;
const CELLS_MAX = 60;

type Cell = 'good' | 'bad' | 'unknown';
const SIGNS: Readonly<Record<Cell, string>> = { good: '█', bad: '·', unknown: ' ' };

/** The state changes of one line of the live view, oldest first. */
type Changes = { atMs: number; cell: Cell }[];

export class LiveLanes {
  readonly #live: LiveState;
  readonly #holders = new Map<string, Changes>();
  readonly #api: Changes = [];
  /**
   * The state changes of each probe series. They are tracked only if someone other than holdfast changes the cluster, as during a watch.
   */
  #series: Map<string, Changes> | undefined;

  constructor(live: LiveState) {
    this.#live = live;
  }

  /** Updates the lanes with a journal event. The `LiveState` must have processed the event first. */
  see(event: JournalEvent): void {
    if (event.type === 'scenario.started' && event.changedByOthers) this.#series = new Map();
    if (event.type === 'vip.address') {
      const changes = this.#holders.get(event.host) ?? [];
      this.#holders.set(event.host, changes);
      change(changes, event.atMs, event.present ? 'good' : event.source === 'lost' ? 'unknown' : 'bad');
    } else if (event.type === 'sample') {
      const isFailing = this.#live.failingSinceMs() !== undefined;
      const isKnown = isFailing || this.#live.latencyMs() !== undefined;
      if (isKnown) change(this.#api, event.atMs, isFailing ? 'bad' : 'good');
      if (this.#series) this.#seeSeries(this.#series, event);
    }
  }

  #seeSeries(all: Map<string, Changes>, { probe, atMs }: Sample): void {
    const state = this.#live.series.get(probe);
    if (!state || state.capability === 'control') return;
    const changes = all.get(probe) ?? [];
    all.set(probe, changes);
    change(changes, atMs, state.failingSinceMs === undefined ? 'good' : 'bad');
  }

  /** @param nowMs time since the start of the run @param columns width of the terminal */
  render(nowMs: number, columns: number): string[] {
    const cells = Math.max(10, Math.min(CELLS_MAX, columns - NAME_WIDTH - 28));
    const lane = (name: string, changes: Changes, state: string): string =>
      `${name.slice(0, NAME_WIDTH - 1).padEnd(NAME_WIDTH)}${strip(changes, nowMs, cells)}  ${state}`.slice(
        0,
        columns,
      );
    if (this.#series) {
      return [...this.#series].map(([name, changes]) =>
        lane(name, changes, stateOf(nowMs, this.#live.series.get(name))),
      );
    }
    const [failingSinceMs, latencyMs] = [this.#live.failingSinceMs(), this.#live.latencyMs()];
    return [
      ...[...this.#holders]
        .toSorted(([one], [other]) => one.localeCompare(other))
        .map(([host, changes]) =>
          lane(`VIP ${host}`, changes, this.#live.vipHolders.includes(host) ? 'holder' : ''),
        ),
      lane('API through the VIP', this.#api, stateOf(nowMs, { failingSinceMs, latencyMs })),
      ...[...this.#live.faults.values()].map((fault) => faultLine(fault, nowMs).slice(0, columns)),
    ];
  }
}

function stateOf(nowMs: number, { failingSinceMs, latencyMs }: Partial<LiveSeries> = {}): string {
  if (failingSinceMs !== undefined) return `DOWN for ${formatDuration(nowMs - failingSinceMs)}`;
  return latencyMs === undefined ? 'no data yet' : `responds in ${latencyMs.toFixed(0)} ms`;
}

function faultLine({ kind, target, limitMs, injectedMs }: LiveFault, nowMs: number): string {
  const what = `fault: ${kind} on ${target}`;
  if (injectedMs === undefined) return `${what}, injecting`;
  const forMs = nowMs - injectedMs;
  const left = limitMs === undefined ? '' : `, time limit in ${formatDuration(Math.max(0, limitMs - forMs))}`;
  return `${what} for ${formatDuration(forMs)}${left}`;
}

function change(changes: Changes, atMs: number, cell: Cell): void {
  if (changes.at(-1)?.cell !== cell) changes.push({ atMs, cell });
}

/** Draws one character for each second up to now. A second with any failure is drawn as bad. */
function strip(changes: Changes, nowMs: number, cells: number): string {
  return Array.from({ length: cells }, (_, index) => {
    const fromMs = nowMs - (cells - index) * CELL_MS;
    const before = changes.findLast(({ atMs }) => atMs <= fromMs)?.cell ?? 'unknown';
    const within = changes
      .filter(({ atMs }) => atMs > fromMs && atMs <= fromMs + CELL_MS)
      .map(({ cell }) => cell);
    const all = [before, ...within];
    return SIGNS[all.includes('bad') ? 'bad' : all.includes('good') ? 'good' : 'unknown'];
  }).join('');
}
