// Turns the journal of a running scenario into progress lines for the terminal and the live page.
import { UNMEASURED } from '../judge/timelines/unmeasured.ts';
import { ClusterChanges } from '../record/cluster-changes.ts';
import type { JournalEvent } from '../record/events.ts';
import { LiveState } from '../record/live-state.ts';
import { changeText, commandText } from './reporters/change-text.ts';

/** For one scenario. */
export class Narrator {
  readonly live = new LiveState();
  #startedAtMs = 0;
  #api = 'API through the VIP';
  /** Only of a cluster that others change. */
  #changes: ClusterChanges | undefined;

  /** A progress line, or undefined for events that are not worth one. */
  tell(event: JournalEvent): string | undefined {
    if (event.type === 'scenario.started') {
      this.#startedAtMs = event.atMs;
      if (event.changedByOthers) {
        this.#api = 'API';
        this.#changes = new ClusterChanges();
      }
    }
    const text = this.#describe(event);
    // The time from which the fault may have been active, as in the reports.
    const atMs = event.type === 'fault.injected' ? event.fromMs : event.atMs;
    return text && `+${((atMs - this.#startedAtMs) / 1000).toFixed(2).padStart(6)} s ${text}`;
  }

  #describe(event: JournalEvent): string | undefined {
    const fault = 'id' in event ? this.live.faults.get(event.id) : undefined;
    const wasFailingSinceMs = this.live.failingSinceMs();
    this.live.see(event);
    const changes = this.#changes?.see(event) ?? [];
    if (changes.length > 0) return changes.map(changeText).join('; ');
    const what = fault ? `${fault.kind} on ${fault.target}` : 'id' in event && event.id;
    const isStep = fault?.changes !== undefined;
    switch (event.type) {
      case 'fault.prepared':
        return event.changes && `next step, which cannot be undone: ${event.kind} on ${event.target}`;
      case 'steady':
        return `steady state (${event.when}): ${event.ok ? 'ok' : event.findings.join('; ')}`;
      case 'fault.injected':
        return `${isStep ? 'step' : 'fault'}: ${what}`;
      case 'fault.evidence':
        return `the ${isStep ? 'step' : 'fault'} ${event.evidence.every(({ holds }) => holds) ? 'took' : 'did NOT take'} effect`;
      case 'fault.healed':
        return `${isStep ? 'completed' : 'healed'}: ${what}`;
      case 'vip.address':
        if (event.source !== 'event') return undefined;
        return `VIP ${event.present ? 'added to' : 'removed from'} ${event.host}`;
      case 'sample': {
        const isFailing = this.live.failingSinceMs() !== undefined;
        if (isFailing === (wasFailingSinceMs !== undefined)) return undefined;
        return `${this.#api}: ${isFailing ? (event.failure ?? 'failing') : `back after about ${Math.round(event.atMs - (wasFailingSinceMs ?? 0))} ms`}`;
      }
      case 'command':
        return commandText(event);
      case 'away':
        return `not measured: ${UNMEASURED[event.why]}`;
      case 'note':
        return event.text;
      case 'scenario.finished':
        if (event.unavailable !== undefined) return `unavailable on this cluster: ${event.unavailable}`;
        return event.error === undefined ? undefined : `ended early: ${event.error.split('\n')[0] ?? ''}`;
      default:
        return undefined;
    }
  }
}
