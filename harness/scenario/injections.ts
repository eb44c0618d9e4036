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
  /** Host names. */
  readonly targets: readonly string[];
  /** From the call of `inject` until the fault took effect. */
  readonly leadMs: number;
  /** Idempotent. */
  heal(): Promise<void>;
}

export interface Wanted {
  readonly kind: string;
  /** Host names. */
  readonly targets: readonly string[];
  readonly params: FaultParams;
  /** After this time the hosts undo the fault by themselves. */
  readonly limitMs: number;
}

/** This cluster or its machine does not support the fault. Nothing was changed. */
export class UnavailableFaultError extends EnvironmentError {}

export interface Injected {
  readonly fault: Fault;
  readonly call: FaultCall;
  readonly effect: FaultEffect;
  /** When its injection was complete. */
  readonly sinceMs: number;
}

export class Injections {
  readonly #testbed: Testbed;
  readonly #recorder: JournalWriter;
  readonly #clock: RunClock;
  readonly #admission: Admission;
  readonly #scope = new Scope();
  readonly #underWay = new Set<Promise<unknown>>();
  /** In the order of their injection, healed ones too. */
  readonly #injected: Injected[] = [];
  /** IDs of those whose healing has begun. */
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
   * @throws UsageError for an unknown or not yet allowed fault or parameter, EnvironmentError if the fault is unavailable or
   * unsafe on this cluster; in all these cases nothing was changed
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

  /** In the order of their injection. */
  get inForce(): readonly Injected[] {
    return this.#injected.filter(({ call }) => !this.#ended.has(call.id));
  }

  /** Whether any fault was injected. */
  get hasInjected(): boolean {
    return this.#injected.length > 0;
  }

  /** Records whether a fault is still in force. Call it just before the healing. Never rejects. */
  async confirm(one: Injected): Promise<void> {
    const { fault, call } = one;
    // A host that a later fault has switched off or frozen cannot be asked, and has undone this fault if it has booted since.
    const later = this.#injected.slice(this.#injected.indexOf(one) + 1);
    const away = later.flatMap(({ effect }) => hostsAway(effect));
    const hosts = fault.scripts?.(call).map(({ host }) => host) ?? call.targets;
    if (!fault.remains || hosts.some((host) => away.includes(host))) return;
    const found = await fault.remains(call).then(
      (evidence) => ({ evidence }),
      (thrown: unknown) => ({ evidence: [], unread: asError(thrown).message }),
    );
    // If the scenario has ended early and healed the fault meanwhile, the evidence shows only that healing.
    if (this.#ended.has(call.id)) return;
    this.#recorder.append({ type: 'fault.remained', atMs: this.#clock.now(), id: call.id, ...found });
  }

  /**
   * Like a fault, but it is completed instead of healed.
   * @throws like `inject`, or if it fails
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

  /** Checks a step that is to be performed later, so that a scenario does not stop halfway. @throws like `perform` */
  async requirePerformable(step: Operation): Promise<void> {
    await this.#admitStep(step.kind, step);
    this.#admission.end(step.kind);
  }

  /** Heals all faults at once and returns the errors. Afterwards no more faults can be injected. */
  async healAll(): Promise<readonly Error[]> {
    this.#isClosed = true;
    const errors = await this.#scope.close();
    // Faults that were still being injected heal themselves in #undoLate.
    await Promise.allSettled(this.#underWay);
    return errors;
  }

  /** Waits until the healed faults can have no further consequences that a steady state would not show. */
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

  /** `healAll` ran before the fault took effect, so it is healed again here. */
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
        // Allows a retry, at the latest at the end of the scenario, when the host may be reachable again.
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

/** Needs nothing but the journal entry, so that any process can heal the fault. */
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
