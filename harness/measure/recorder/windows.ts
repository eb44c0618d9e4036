// Divides a continuous measurement into scenarios. Between two windows, events are kept back; when a window opens, it begins with
// the state of the cluster at that moment.
import type { JournalEvent, JournalWriter } from '../../record/events.ts';

export class Windows implements JournalWriter {
  readonly #journal: JournalWriter;
  /** By subject, the last event that describes something which lasts. */
  readonly #states = new Map<string, JournalEvent>();
  #kept: JournalEvent[] = [];
  #hasOpened = false;
  /** Events from then on belong to the next window; -Infinity without a window, Infinity while one is open. */
  #endMs = -Infinity;
  /** End of the last window; -Infinity before. */
  endedMs = -Infinity;
  /** Since when nothing has failed or moved; -Infinity if nothing ever did. */
  calmSinceMs = -Infinity;
  /** The probes on the observer have ended, so the measurement has to start again. */
  hasEnded = false;

  constructor(journal: JournalWriter) {
    this.#journal = journal;
  }

  append(event: JournalEvent): void {
    if (this.#endMs > -Infinity && isReportAbout(event, this.#endMs))
      this.#write({ ...event, atMs: Math.min(event.atMs, this.#endMs) });
    else if (event.atMs < this.#endMs) this.#write(event);
    else this.#kept.push(event);
    if (isTrouble(event)) this.calmSinceMs = Math.max(this.calmSinceMs, event.atMs + 1);
    // Probes on nodes start again by themselves, those on the observer do not.
    if (event.type === 'probes.stopped' && event.from === undefined) this.hasEnded = true;
  }

  open(fromMs: number): void {
    const kept = this.#kept;
    this.#kept = [];
    this.#endMs = Infinity;
    for (const event of kept) if (event.atMs < fromMs) this.#remember(event);
    for (const event of this.#states.values()) this.#journal.append(stateAt(fromMs, event));
    for (const event of kept) if (event.atMs >= fromMs) this.#write(event);
    this.#hasOpened = true;
  }

  /** Events from before `atMs` may still arrive, and belong to the window until `close`. */
  end(atMs: number): void {
    this.#endMs = Math.min(this.#endMs, atMs);
  }

  /** @param nowMs the end of the window, unless `end` has set it */
  close(nowMs: number): void {
    const atMs = Math.min(this.#endMs, nowMs);
    const end = { ordered: true, reason: 'the scenario has ended' };
    for (const event of this.#states.values()) {
      if (event.type !== 'probes.started') continue;
      const from = placeOf(event);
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
    // Notes from the start say what is not measured; later ones tell of a moment.
    if (event.type === 'note' && this.#hasOpened) return;
    const [subject, isOver] = stateOf(event) ?? [];
    if (subject === undefined) return;
    if (isOver) this.#states.delete(subject);
    else this.#states.set(subject, event);
  }
}

/** Whether a part of the measurement reports about the time before `endMs`, which it can only do afterwards. */
function isReportAbout(event: JournalEvent, endMs: number): boolean {
  // Dropped packets are counted when the capture has stopped, which can take seconds. Of that time the window has no packets.
  if (event.type === 'capture') return event.state === 'stopped';
  return event.type === 'noise' && event.atMs - event.windowMs / 2 < endMs;
}

/** A scenario must not begin while this happens. */
function isTrouble(event: JournalEvent): boolean {
  return (
    (event.type === 'sample' && !event.ok) || (event.type === 'vip.address' && event.source !== 'snapshot')
  );
}

/** What an event describes that lasts, and whether it has ended. undefined for a moment that passes, such as a sample. */
function stateOf(event: JournalEvent): readonly [subject: string, isOver: boolean] | undefined {
  switch (event.type) {
    case 'probes.started':
      return [`probes ${placeOf(event) ?? ''}`, false];
    case 'probes.stopped':
      return [`probes ${event.from ?? ''}`, true];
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

function placeOf({ probes }: Extract<JournalEvent, { type: 'probes.started' }>): string | undefined {
  return probes[0]?.from;
}

function stateAt(atMs: number, event: JournalEvent): JournalEvent {
  if (event.type === 'vip.address' || event.type === 'arp.entry')
    return { ...event, atMs, source: 'snapshot' };
  return { ...event, atMs };
}
