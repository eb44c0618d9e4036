// Injects and heals the faults of a scenario. Every fault is in the journal before it is injected, so that any process can heal
// it.
import { randomBytes } from 'node:crypto';
import type { Fault, FaultCall, FaultParams } from '../faults/fault.ts';
import { faultNamed } from '../faults/index.ts';
import { completeParams } from '../faults/parameters.ts';
import type { Testbed } from '../hosts/provider.ts';
import { hostsAway } from '../model/damage.ts';
import type { Operation } from '../maintenance/operation.ts';
import type { FaultEffect, FaultPrepared, JournalWriter } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError, EnvironmentError, HoldfastError } from '../util/errors.ts';
import { Scope } from '../util/scope.ts';
import { letTimePass } from '../util/wait.ts';
import { Admission, type Safety } from './admission.ts';
import { lateExitMs } from './lost-lease.ts';
import { obstaclesOf, refuse, requireUndoable, tryPower } from './safeguard.ts';
import { conflictOf } from './safety/conflicts.ts';
import { type PlannedFault, plannedFault, plannedStep } from './safety/refusals.ts';

const HEAL_TIMEOUT_MS = 90_000;

export interface Injection {
  readonly id: string;
  /** The names of the target hosts. */
  readonly targets: readonly string[];
  /** The time from the call of `inject` until the fault took effect. */
  readonly leadMs: number;
  /** Ends the fault. A second call does nothing. */
  heal(): Promise<void>;
}

export interface Wanted {
  readonly kind: string;
  /** The names of the target hosts. */
  readonly targets: readonly string[];
  readonly params: FaultParams;
  /** After this time the hosts undo the fault by themselves. */
  readonly limitMs: number;
}

/** Thrown if the cluster or its machine does not support a fault. Nothing has been changed in that case. */
export class UnavailableFaultError extends EnvironmentError {}

export interface Injected {
  readonly fault: Fault;
  readonly call: FaultCall;
  readonly effect: FaultEffect;
  /** The time at which the injection was complete. */
  readonly sinceMs: number;
}

export class Injections {
  readonly #testbed: Testbed;
  readonly #recorder: JournalWriter;
  readonly #clock: RunClock;
  readonly #admission: Admission;
  readonly #scope = new Scope();
  readonly #underWay = new Set<Promise<unknown>>();
  /** All faults in the order of their injection, including those that are healed. */
  readonly #injected: Injected[] = [];
  /** The ids of the faults whose healing has begun. */
  readonly #ended = new Set<string>();
  #isClosed = false;
  #settledAtMs = 0;

  constructor(testbed: Testbed, recorder: JournalWriter, clock: RunClock, safety: Safety) {
    this.#testbed = testbed;
    this.#recorder = recorder;
    this.#clock = clock;
    this.#admission = new Admission(testbed, recorder, clock, safety);
  }

  /**
   * Injects a fault. If one of the following errors is thrown, nothing has been changed.
   * @throws UsageError for an unknown fault or parameter, or a fault that needs a flag; EnvironmentError if the fault is unavailable or
   * unsafe on this cluster
   */
  async inject(wanted: Wanted): Promise<Injection> {
    const injecting = this.#inject(wanted);
    this.#underWay.add(injecting);
    try {
      return await injecting;
    } finally {
      this.#underWay.delete(injecting);
    }
  }

  async #inject({ kind, targets, params: given, limitMs }: Wanted): Promise<Injection> {
    const askedMs = this.#clock.now();
    const fault = faultNamed(kind);
    const params = completeParams(fault, given);
    const id = `${kind}-${randomBytes(4).toString('hex')}`;
    const { topology } = this.#testbed.descriptor;
    const call: FaultCall = { testbed: this.#testbed, topology, id, targets, params, limitMs };
    const target = targets.join(',');
    const planned = plannedFault(fault, call);
    await this.#admit(fault, call, planned);
    const prepared = { id, kind, target, params, limitMs };
    this.#recorder.append({
      type: 'fault.prepared',
      atMs: this.#clock.now(),
      ...prepared,
      effect: planned.effect,
    });
    const heal = this.#healOnce(prepared, planned.effect);
    this.#scope.push({ name: `healing ${kind} on ${target}`, timeoutMs: HEAL_TIMEOUT_MS, undo: heal });

    const injected = await fault.inject(call);
    if (this.#isClosed) await this.#undoLate(prepared);
    const effectMs = this.#clock.fromMonotonicNs(injected.fromNs);
    this.#recorder.append({
      type: 'fault.injected',
      atMs: this.#clock.now(),
      id,
      fromMs: effectMs,
      toMs: this.#clock.fromMonotonicNs(injected.toNs),
    });
    const evidence = await fault.evidence(call);
    this.#recorder.append({ type: 'fault.evidence', atMs: this.#clock.now(), id, evidence });
    const sinceMs = this.#clock.fromMonotonicNs(injected.toNs);
    this.#injected.push({ fault, call, effect: planned.effect, sinceMs });
    return { id, targets, leadMs: effectMs - askedMs, heal };
  }

  /** The active faults, in the order of their injection. */
  get inForce(): readonly Injected[] {
    return this.#injected.filter(({ call }) => !this.#ended.has(call.id));
  }

  /** Whether at least one fault has been injected. */
  get hasInjected(): boolean {
    return this.#injected.length > 0;
  }

  /** Checks that a fault is still active, and records the evidence. Call this just before healing. It never rejects. */
  async confirm(one: Injected): Promise<void> {
    const { fault, call } = one;
    // The check is skipped if a later fault switched off or froze one of the hosts. That host cannot answer, or has undone this fault when
    // it booted.
    const later = this.#injected.slice(this.#injected.indexOf(one) + 1);
    const away = later.flatMap(({ effect }) => hostsAway(effect));
    const hosts = fault.scripts?.(call).map(({ host }) => host) ?? call.targets;
    if (!fault.remains || hosts.some((host) => away.includes(host))) return;
    const found = await fault.remains(call).then(
      (evidence) => ({ evidence }),
      (thrown: unknown) => ({ evidence: [], unread: asError(thrown).message }),
    );
    // If the scenario ended early and healed the fault during the check, the evidence is meaningless and is not recorded.
    if (this.#ended.has(call.id)) return;
    this.#recorder.append({ type: 'fault.remained', atMs: this.#clock.now(), id: call.id, ...found });
  }

  /**
   * Performs a maintenance step. It is recorded like a fault, but is completed instead of healed.
   * @throws the errors of `inject`, or the error of the step itself
   */
  async perform(step: Operation): Promise<void> {
    const { kind, effect, changes, begin, finish } = step;
    const { targets } = plannedStep(step);
    const id = `${kind}-${randomBytes(4).toString('hex')}`;
    await this.#admitStep(id, step);
    const parts = targets.flatMap((one) => changes.map((aspect) => `${one} ${aspect}`));
    const prepared = { id, kind, target: targets.join(','), params: {}, effect, changes: parts };
    this.#recorder.append({ type: 'fault.prepared', atMs: this.#clock.now(), ...prepared });
    try {
      const { fromNs, toNs } = await begin();
      this.#requireOpen(kind);
      this.#recorder.append({
        type: 'fault.injected',
        atMs: this.#clock.now(),
        id,
        fromMs: this.#clock.fromMonotonicNs(fromNs),
        toMs: this.#clock.fromMonotonicNs(toNs),
      });
      const evidence = await finish();
      this.#requireOpen(kind);
      this.#recorder.append({ type: 'fault.evidence', atMs: this.#clock.now(), id, evidence });
      const atMs = this.#clock.now();
      this.#recorder.append({ type: 'fault.healed', fromMs: atMs, atMs, id, by: 'scenario' });
    } finally {
      this.#admission.end(id);
    }
  }

  /**
   * Checks a maintenance step in advance, so that a scenario does not stop halfway.
   * @throws the errors with which `perform` would refuse the step
   */
  async requirePerformable(step: Operation): Promise<void> {
    await this.#admitStep(step.kind, step);
    this.#admission.end(step.kind);
  }

  /** Heals all active faults, and returns the errors. After this call, no more faults can be injected. */
  async healAll(): Promise<readonly Error[]> {
    this.#isClosed = true;
    const errors = await this.#scope.close();
    // Faults whose injection was still in progress are healed by #healLateInjection.
    await Promise.allSettled(this.#underWay);
    return errors;
  }

  /** Waits until the healed faults can have no more delayed effects, which the check for steady state would miss. */
  async settle(signal: AbortSignal): Promise<void> {
    const leftMs = this.#settledAtMs - this.#clock.now();
    if (leftMs > 0) await letTimePass(leftMs, signal).catch(() => signal.throwIfAborted());
  }

  async #admit(fault: Fault, call: FaultCall, intended: PlannedFault): Promise<void> {
    this.#requireOpen(intended.kind);
    await this.#admission.admit(call.id, intended, async (standing) => {
      const conflict = conflictOf(intended, standing);
      if (conflict !== undefined) throw new HoldfastError(`${fault.name} cannot be injected: ${conflict}`);
      const reason = await fault.unavailable?.(call);
      if (reason !== undefined)
        throw new UnavailableFaultError(`${fault.name} cannot be injected here: ${reason}`);
      await requireUndoable(intended, this.#testbed, standing);
      for (const text of await tryPower(intended, this.#testbed))
        this.#recorder.append({ type: 'note', atMs: this.#clock.now(), text });
    });
    this.#requireOpen(intended.kind);
  }

  async #admitStep(id: string, step: Operation): Promise<void> {
    const intended = plannedStep(step);
    this.#requireOpen(step.kind);
    await this.#admission.admit(id, intended, async () => refuse(intended, await obstaclesOf(step)));
    this.#requireOpen(step.kind);
  }

  #requireOpen(kind: string): void {
    if (this.#isClosed)
      throw new HoldfastError(`cannot inject ${kind}: the scenario has already been healed`);
  }

  /** Heals a fault a second time, because `healAll` ran before its injection had finished. */
  async #undoLate(fault: Prepared): Promise<void> {
    await healFault(this.#testbed, this.#recorder, this.#clock, fault, 'scenario');
    this.#requireOpen(fault.kind);
  }

  #healOnce(fault: Prepared, effect: FaultEffect): () => Promise<void> {
    let healed: Promise<void> | undefined;
    const heal = async (): Promise<void> => {
      const fromMs = this.#clock.now();
      this.#ended.add(fault.id);
      try {
        await healFault(this.#testbed, this.#recorder, this.#clock, fault, 'scenario');
        const lateMs = lateExitMs(this.#testbed.descriptor.topology, effect);
        this.#settledAtMs = Math.max(this.#settledAtMs, this.#clock.now() + lateMs);
        this.#admission.end(fault.id);
      } catch (thrown) {
        // Forgetting the failed attempt allows a retry, at the latest when the scenario ends. The host may be reachable again by then.
        healed = undefined;
        const failure = { fromMs, id: fault.id, reason: asError(thrown).message };
        this.#recorder.append({ type: 'healing.failed', atMs: this.#clock.now(), ...failure });
        throw thrown;
      }
    };
    return () => (healed ??= heal());
  }
}

type Prepared = Pick<FaultPrepared, 'id' | 'kind' | 'target' | 'params' | 'limitMs'>;

/** Healing needs only the fault's journal entry, so any process can call this. */
export async function healFault(
  testbed: Testbed,
  recorder: JournalWriter,
  clock: RunClock,
  { id, kind, target, params, limitMs = 0 }: Prepared,
  by: 'scenario' | 'harness',
): Promise<void> {
  const { topology } = testbed.descriptor;
  const fromMs = clock.now();
  await faultNamed(kind).heal({ testbed, topology, id, targets: target.split(','), params, limitMs });
  recorder.append({ type: 'fault.healed', fromMs, atMs: clock.now(), id, by });
}
