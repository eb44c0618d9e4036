// Divides a continuous measurement into one window per scenario. Between two windows, events are buffered. Each window begins with events
// that describe the state of the cluster at that moment.
import type { JournalEvent, JournalWriter } from '../../record/events.ts';

export class ScenarioWindows implements JournalWriter {
  readonly #journal: JournalWriter;
  /** The last event for each piece of lasting state, such as a pod or a lease. */
  readonly #states = new Map<string, JournalEvent>();
  #buffered: JournalEvent[] = [];
  #hasOpened = false;
  /** Events from this time on belong to the next window. The value is -Infinity without a window, and Infinity while a window is open. */
  #endMs = -Infinity;
  /** The end of the last window, or -Infinity before any window has ended. */
  endedMs = -Infinity;
  /** The time since which no sample has failed and the VIP has not moved, or -Infinity if neither has ever happened. */
  quietSinceMs = -Infinity;
  /** Set when the observer's prober has ended, so that the measurement must be restarted. */
  hasEnded = false;

  constructor(journal: JournalWriter) {
    this.#journal = journal;
  }

  append(event: JournalEvent): void {
    if (this.#endMs > -Infinity && describesTimeBefore(event, this.#endMs))
      this.#write({ ...event, atMs: Math.min(event.atMs, this.#endMs) });
    else if (event.atMs < this.#endMs) this.#write(event);
    else this.#buffered.push(event);
    if (disturbsBaseline(event)) this.quietSinceMs = Math.max(this.quietSinceMs, event.atMs + 1);
    // Probers on nodes are restarted automatically, but the observer's prober is not.
    if (event.type === 'probes.stopped' && event.from === undefined) this.hasEnded = true;
  }

  open(fromMs: number): void {
    const buffered = this.#buffered;
    this.#buffered = [];
    this.#endMs = Infinity;
    for (const event of buffered) if (event.atMs < fromMs) this.#remember(event);
    for (const event of this.#states.values()) this.#journal.append(restampAsInitialState(fromMs, event));
    for (const event of buffered) if (event.atMs >= fromMs) this.#write(event);
    this.#hasOpened = true;
  }

  /** Sets the end of the window. Events from before `atMs` may still arrive, and are added to the window until `close`. */
  end(atMs: number): void {
    this.#endMs = Math.min(this.#endMs, atMs);
  }

  /** @param nowMs the end of the window, unless `end` has set an earlier time */
  close(nowMs: number): void {
    const atMs = Math.min(this.#endMs, nowMs);
    const end = { ordered: true, reason: 'the scenario has ended' };
    for (const event of this.#states.values()) {
      if (event.type !== 'probes.started') continue;
      const from = proberHostOf(event);
      this.#journal.append({ type: 'probes.stopped', atMs, ...(from !== undefined && { from }), ...end });
    }
    this.#endMs = -Infinity;
    this.endedMs = atMs;
  }

  #write(event: JournalEvent): void {
    this.#journal.append(event);
    this.#remember(event);
  }

  #remember(event: JournalEvent): void {
    // Notes from before the first window say what is not measured, so every window repeats them. Later notes describe only one moment.
    if (event.type === 'note' && this.#hasOpened) return;
    const [subject, isOver] = lastingStateKey(event) ?? [];
    if (subject === undefined) return;
    if (isOver) this.#states.delete(subject);
    else this.#states.set(subject, event);
  }
}

/** Returns whether an event describes the time before `endMs`, although it could only be written afterwards. */
function describesTimeBefore(event: JournalEvent, endMs: number): boolean {
  // Dropped packets are counted only when the capture has stopped, which can take seconds. Packets from those seconds are not part of the
  // window.
  if (event.type === 'capture') return event.state === 'stopped';
  return event.type === 'noise' && event.atMs - event.windowMs / 2 < endMs;
}

/** Returns whether an event is a failed sample or a move of the VIP. A scenario must not begin while such events occur. */
function disturbsBaseline(event: JournalEvent): boolean {
  return (
    (event.type === 'sample' && !event.ok) || (event.type === 'vip.address' && event.source !== 'snapshot')
  );
}

/**
 * Returns a key for the lasting state that an event describes, and whether the event ends that state. Returns undefined for a momentary
 * event, such as a sample.
 */
function lastingStateKey(event: JournalEvent): readonly [subject: string, isOver: boolean] | undefined {
  switch (event.type) {
    case 'probes.started':
      return [proberKey(proberHostOf(event), event.probes[0]?.name), false];
    case 'probes.stopped':
      return [proberKey(event.from, event.probe), true];
    case 'vip.address':
      return [`address ${event.host}`, event.source === 'lost'];
    case 'arp.entry':
      return [event.type, event.source === 'lost'];
    case 'capture':
      return [event.type, event.state === 'stopped'];
    case 'cluster.watch':
      return [event.type, event.change === 'closed'];
    case 'watch':
      return [`watch ${event.probe}`, event.change === 'closed'];
    case 'pod':
      return [`pod ${event.pod}`, event.deleted === 'gone'];
    case 'node':
      return [`node ${event.node}`, event.deleted === true];
    case 'heartbeat':
      return [`heartbeat ${event.node}`, false];
    case 'lease':
    case 'lease.held':
      return [`lease ${event.lease}`, false];
    case 'replicas':
      return [`replicas ${event.workload}`, false];
    case 'etcd.member':
    case 'clock.measured':
      return [`${event.type} ${event.host}`, false];
    case 'note':
      return [`note ${event.text}`, false];
    case 'link.addresses':
      return [event.type, false];
    default:
      return undefined;
  }
}

/** A worker can have a prober in a pod and one on the host. The observer has only one, whose series change. */
function proberKey(host: string | undefined, firstSeries: string | undefined): string {
  return host === undefined ? 'probes' : `probes ${host} ${firstSeries}`;
}

function proberHostOf({ probes }: Extract<JournalEvent, { type: 'probes.started' }>): string | undefined {
  return probes[0]?.from;
}

function restampAsInitialState(atMs: number, event: JournalEvent): JournalEvent {
  if (event.type === 'vip.address' || event.type === 'arp.entry')
    return { ...event, atMs, source: 'snapshot' };
  return event.type === 'heartbeat' ? { ...event, atMs, gapMs: undefined } : { ...event, atMs };
}
