// Turns the journal of a running scenario into progress lines for the terminal and the live page.
import { describeCommandEnd } from '../judge/timeline/drill-view.ts';
import { isMaintenanceStep } from '../judge/timeline/fault-labels.ts';
import { UNMEASURED_REASON_TEXTS } from '../judge/timeline/unmeasured.ts';
import { ClusterChangeDetector } from '../record/cluster-changes.ts';
import type { DrillCommandStarted } from '../record/drill-events.ts';
import type { JournalEvent } from '../record/events.ts';
import { describeSampleFailure, isApiserverDraining } from '../record/failures.ts';
import { LiveState } from '../record/live-state.ts';
import type { Sample } from '../record/observations.ts';
import { formatVerdictTime } from '../util/text.ts';
import { describeClusterChange, describeCommandEvent } from './reporters/cluster-change-text.ts';
import { isForGood } from './reporters/story.ts';

const STATUS_REPEAT_AFTER_MS = 10_000;
const BRIEF_EVENT_TYPES: readonly JournalEvent['type'][] = [
  'fault.injected',
  'drill.command.ended',
  'scenario.finished',
];

/** Converts the events of one scenario to progress lines. Create a new instance for each scenario. */
export class ProgressLineFormatter {
  readonly live = new LiveState();
  #startedAtMs = 0;
  #apiLabel = 'API through the VIP';
  /** Tracks changes to the cluster. It is set only if someone other than holdfast changes the cluster, as during a watch. */
  #changes: ClusterChangeDetector | undefined;

  /** Whether the last failures began with HTTP status 429. */
  #isThrottled = false;
  /** The time at which each HTTP status was last seen, so that the status is not reported repeatedly. */
  readonly #statusLastSeenMs = new Map<number | undefined, number>();

  /** The command of a drill that was started last. */
  #command: DrillCommandStarted | undefined;

  readonly #isBrief: boolean;

  /** @param isBrief whether to report only injected faults, the steps of a runbook and the early end of a scenario */
  constructor(isBrief = false) {
    this.#isBrief = isBrief;
  }

  /** Returns the progress line for an event, or undefined if the event needs no line. */
  tell(event: JournalEvent): string | undefined {
    if (event.type === 'scenario.started') {
      this.#startedAtMs = event.atMs;
      if (event.changedByOthers) {
        this.#apiLabel = 'API';
        this.#changes = new ClusterChangeDetector();
      }
    }
    const text = this.#describe(event) ?? this.#describeRunbook(event);
    if (this.#isBrief && !BRIEF_EVENT_TYPES.includes(event.type)) return undefined;
    // Like the reports, date a fault from the earliest time at which it may have been active.
    const atMs = event.type === 'fault.injected' ? event.fromMs : event.atMs;
    const seconds = (atMs - this.#startedAtMs) / 1000;
    return text && `${seconds < 0 ? '-' : '+'}${Math.abs(seconds).toFixed(2).padStart(6)} s ${text}`;
  }

  #describeRunbook(event: JournalEvent): string | undefined {
    if (event.type === 'drill.command') {
      this.#command = event;
      return `${event.name} starts${event.host === undefined ? '' : ` on ${event.host}`}`;
    }
    if (event.type !== 'drill.command.ended' || !this.#command) return undefined;
    return describeCommandEnd({ ...this.#command, ...event, fromMs: this.#command.atMs, toMs: event.atMs });
  }

  /** Describes a sample that shows draining, throttling or rejected credentials. Each condition is reported only once while it lasts. */
  #describeNewStatus(sample: Sample): string | undefined {
    const { status, atMs, probe } = sample;
    if (status !== 401 && status !== 429 && !isApiserverDraining(sample)) return undefined;
    const isNew = atMs - (this.#statusLastSeenMs.get(status) ?? -Infinity) > STATUS_REPEAT_AFTER_MS;
    this.#statusLastSeenMs.set(status, atMs);
    return isNew ? `${probe}: ${describeSampleFailure(sample, 0)}` : undefined;
  }

  #describe(event: JournalEvent): string | undefined {
    const fault = 'id' in event ? this.live.faults.get(event.id) : undefined;
    const remark = event.type === 'sample' ? this.#describeNewStatus(event) : undefined;
    const wasFailingSinceMs = this.live.failingSinceMs();
    this.live.see(event);
    const changes = this.#changes?.see(event) ?? [];
    if (changes.length > 0) return changes.map(describeClusterChange).join('; ');
    const what = fault ? `${fault.kind} on ${fault.target}` : 'id' in event && event.id;
    const isStep = fault !== undefined && (fault.changes !== undefined || isMaintenanceStep(fault.kind));
    switch (event.type) {
      case 'fault.prepared':
        return event.changes && `next step, which cannot be undone: ${event.kind} on ${event.target}`;
      case 'steady':
        return `steady state (${event.when}): ${event.ok ? 'ok' : event.findings.join('; ')}`;
      case 'fault.injected':
        return `${isStep ? 'step' : 'fault'}: ${what}`;
      case 'fault.evidence':
        return `the ${isStep ? 'step' : 'fault'} ${event.evidence.every(({ holds }) => holds) ? 'took' : 'did NOT take'} effect`;
      case 'fault.remained':
        return event.evidence.every(({ holds }) => holds) ? undefined : 'the fault has ended too early';
      case 'fault.healed':
        if (this.#command?.stage === 'repair')
          return fault && isForGood(fault.kind) ? undefined : `the hosts return: ${what}`;
        return `${isStep ? 'done' : 'healed'}: ${what}`;
      case 'vip.address':
        if (event.source !== 'event') return undefined;
        return `VIP ${event.present ? 'added to' : 'removed from'} ${event.host}`;
      case 'sample': {
        const isFailing = this.live.failingSinceMs() !== undefined;
        if (isFailing === (wasFailingSinceMs !== undefined)) return remark;
        if (isFailing) this.#isThrottled = event.status === 429;
        if (this.#isThrottled) return remark;
        return `${this.#apiLabel}: ${isFailing ? (event.status === undefined ? (event.failure ?? 'failing') : describeSampleFailure(event, 0)) : `back after about ${formatVerdictTime(event.atMs - (wasFailingSinceMs ?? 0))}`}`;
      }
      case 'command':
        return describeCommandEvent(event);
      case 'away':
        return `not measured: ${UNMEASURED_REASON_TEXTS[event.why]}`;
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
