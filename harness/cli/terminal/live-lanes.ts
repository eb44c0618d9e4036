// Draws a live view of the running scenario in the terminal, from its journal: the VIP holder, API availability and active faults over the
// last minute. During `holdfast watch`, it shows one line for each probe series instead.
import type { JournalEvent, Sample } from '../../record/events.ts';
import type { LiveFault, LiveSeries, LiveState } from '../../record/live-state.ts';
import { formatDuration } from '../../util/text.ts';

const LANE_CELL_DURATION_MS = 1000;
const LANE_LABEL_WIDTH = 24;
const MAX_CELLS_PER_LANE = 60;

type LaneCellState = 'good' | 'bad' | 'unknown';
const CELL_SYMBOLS: Readonly<Record<LaneCellState, string>> = { good: '█', bad: '·', unknown: ' ' };

/** The state changes of one line of the live view, oldest first. */
type LaneStateChanges = { atMs: number; cell: LaneCellState }[];

export class TerminalLiveView {
  readonly #live: LiveState;
  readonly #holders = new Map<string, LaneStateChanges>();
  readonly #api: LaneStateChanges = [];
  /**
   * The state changes of each probe series. They are tracked only if someone other than holdfast changes the cluster, as during a watch.
   */
  #series: Map<string, LaneStateChanges> | undefined;

  constructor(live: LiveState) {
    this.#live = live;
  }

  /** Updates the lanes with a journal event. The `LiveState` must have processed the event first. */
  see(event: JournalEvent): void {
    if (event.type === 'scenario.started' && event.changedByOthers) this.#series = new Map();
    if (event.type === 'vip.address') {
      const changes = this.#holders.get(event.host) ?? [];
      this.#holders.set(event.host, changes);
      recordStateChange(
        changes,
        event.atMs,
        event.present ? 'good' : event.source === 'lost' ? 'unknown' : 'bad',
      );
    } else if (event.type === 'sample') {
      const isFailing = this.#live.failingSinceMs() !== undefined;
      const isKnown = isFailing || this.#live.latencyMs() !== undefined;
      if (isKnown) recordStateChange(this.#api, event.atMs, isFailing ? 'bad' : 'good');
      if (this.#series) this.#recordSample(this.#series, event);
    }
  }

  #recordSample(all: Map<string, LaneStateChanges>, { probe, atMs }: Sample): void {
    const state = this.#live.series.get(probe);
    if (!state || state.capability === 'control') return;
    const changes = all.get(probe) ?? [];
    all.set(probe, changes);
    recordStateChange(changes, atMs, state.failingSinceMs === undefined ? 'good' : 'bad');
  }

  /** @param nowMs time since the start of the run @param columns width of the terminal */
  render(nowMs: number, columns: number): string[] {
    const cells = Math.max(10, Math.min(MAX_CELLS_PER_LANE, columns - LANE_LABEL_WIDTH - 28));
    const lane = (name: string, changes: LaneStateChanges, state: string): string =>
      `${name.slice(0, LANE_LABEL_WIDTH - 1).padEnd(LANE_LABEL_WIDTH)}${renderLaneCells(changes, nowMs, cells)}  ${state}`.slice(
        0,
        columns,
      );
    if (this.#series) {
      return [...this.#series].map(([name, changes]) =>
        lane(name, changes, describeSeriesState(nowMs, this.#live.series.get(name))),
      );
    }
    const [failingSinceMs, latencyMs] = [this.#live.failingSinceMs(), this.#live.latencyMs()];
    return [
      ...[...this.#holders]
        .toSorted(([one], [other]) => one.localeCompare(other))
        .map(([host, changes]) =>
          lane(`VIP ${host}`, changes, this.#live.vipHolders.includes(host) ? 'holder' : ''),
        ),
      lane('API through the VIP', this.#api, describeSeriesState(nowMs, { failingSinceMs, latencyMs })),
      ...[...this.#live.faults.values()].map((fault) => describeActiveFault(fault, nowMs).slice(0, columns)),
    ];
  }
}

function describeSeriesState(nowMs: number, { failingSinceMs, latencyMs }: Partial<LiveSeries> = {}): string {
  if (failingSinceMs !== undefined) return `DOWN for ${formatDuration(nowMs - failingSinceMs)}`;
  return latencyMs === undefined ? 'no data yet' : `responds in ${latencyMs.toFixed(0)} ms`;
}

function describeActiveFault({ kind, target, limitMs, injectedMs }: LiveFault, nowMs: number): string {
  const what = `fault: ${kind} on ${target}`;
  if (injectedMs === undefined) return `${what}, injecting`;
  const forMs = nowMs - injectedMs;
  const left = limitMs === undefined ? '' : `, deadline in ${formatDuration(Math.max(0, limitMs - forMs))}`;
  return `${what} for ${formatDuration(forMs)}${left}`;
}

function recordStateChange(changes: LaneStateChanges, atMs: number, cell: LaneCellState): void {
  if (changes.at(-1)?.cell !== cell) changes.push({ atMs, cell });
}

/** Draws one character for each second up to now. A second with any failure is drawn as bad. */
function renderLaneCells(changes: LaneStateChanges, nowMs: number, cells: number): string {
  return Array.from({ length: cells }, (_, index) => {
    const fromMs = nowMs - (cells - index) * LANE_CELL_DURATION_MS;
    const before = changes.findLast(({ atMs }) => atMs <= fromMs)?.cell ?? 'unknown';
    const within = changes
      .filter(({ atMs }) => atMs > fromMs && atMs <= fromMs + LANE_CELL_DURATION_MS)
      .map(({ cell }) => cell);
    const all = [before, ...within];
    return CELL_SYMBOLS[all.includes('bad') ? 'bad' : all.includes('good') ? 'good' : 'unknown'];
  }).join('');
}
