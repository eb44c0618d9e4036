// Injects and heals the faults of a scenario. Every fault is in the journal before it is injected, so that any process can heal
// it.
import { randomBytes } from 'node:crypto';
import type { Fault, FaultCall, FaultParams } from '../faults/fault.ts';
import { faultByName } from '../faults/index.ts';
import { resolveFaultParams } from '../faults/parameters.ts';
import type { Testbed } from '../hosts/provider.ts';
import { hostsDownOrFrozen } from '../model/damage.ts';
import type { MaintenanceOperation } from '../maintenance/operation.ts';
import type { FaultEffect, FaultPrepared, JournalWriter } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError, EnvironmentError, HoldfastError } from '../util/errors.ts';
import { CleanupStack } from '../util/scope.ts';
import { sleepFor } from '../util/wait.ts';
import { FaultAdmission, type AdmissionOptions } from './admission.ts';
import { delayedApiserverExitMs } from './lost-lease.ts';
import { maintenanceRefusalsOf, throwIfRefused, requireUndoable, testPowerOnCommands } from './safeguard.ts';
import { conflictWithActiveFaults } from './safety/conflicts.ts';
import { type PlannedFault, planFault, planMaintenanceStep } from './safety/refusals.ts';

const HEAL_TIMEOUT_MS = 90_000;

export interface Injection {
  readonly id: string;
  /** The names of the target hosts. */
  readonly targets: readonly string[];
  /** The time from the call of `inject` until the fault took effect. */
  readonly leadMs: number;
  /** How much longer the fault took to be complete, for example for a clean shutdown. */
  readonly completionMs: number;
  /** Ends the fault. A second call does nothing. */
  heal(): Promise<void>;
}

export interface FaultToInject {
  readonly kind: string;
  /** The names of the target hosts. */
  readonly targets: readonly string[];
  readonly params: FaultParams;
  /** After this time the hosts undo the fault by themselves. */
  readonly limitMs: number;
}

/** Thrown if the cluster or its machine does not support a fault. Nothing has been changed in that case. */
export class UnavailableFaultError extends EnvironmentError {}

export interface TrackedInjection {
  readonly fault: Fault;
  readonly call: FaultCall;
  readonly effect: FaultEffect;
  /** The time at which the injection was complete. */
  readonly sinceMs: number;
}

export class FaultInjector {
  readonly #testbed: Testbed;
  readonly #recorder: JournalWriter;
  readonly #clock: RunClock;
  readonly #admission: FaultAdmission;
  readonly #scope = new CleanupStack();
  readonly #pendingInjections = new Set<Promise<unknown>>();
  /** All faults in the order of their injection, including those that are healed. */
  readonly #injected: TrackedInjection[] = [];
  /** The ids of the faults whose healing has begun. */
  readonly #healingStarted = new Set<string>();
  #isClosed = false;
  #settledAtMs = 0;

  constructor(testbed: Testbed, recorder: JournalWriter, clock: RunClock, safety: AdmissionOptions) {
    this.#testbed = testbed;
    this.#recorder = recorder;
    this.#clock = clock;
    this.#admission = new FaultAdmission(testbed, recorder, clock, safety);
  }

  /**
   * Injects a fault. If one of the following errors is thrown, nothing has been changed.
   * @throws UsageError for an unknown fault or parameter, or a fault that needs a flag; EnvironmentError if the fault is unavailable or
   * unsafe on this cluster
   */
  async inject(wanted: FaultToInject): Promise<Injection> {
    const injecting = this.#inject(wanted);
    this.#pendingInjections.add(injecting);
    try {
      return await injecting;
    } finally {
      this.#pendingInjections.delete(injecting);
    }
  }

  async #inject({ kind, targets, params: given, limitMs }: FaultToInject): Promise<Injection> {
    const askedMs = this.#clock.now();
    const fault = faultByName(kind);
    const params = resolveFaultParams(fault, given);
    const id = `${kind}-${randomBytes(4).toString('hex')}`;
    const { topology } = this.#testbed.descriptor;
    const call: FaultCall = { testbed: this.#testbed, topology, id, targets, params, limitMs };
    const target = targets.join(',');
    const planned = planFault(fault, call);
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
    if (this.#isClosed) await this.#healLateInjection(prepared);
    const effectMs = this.#clock.fromMonotonicNs(injected.fromNs);
    this.#recorder.append({
      type: 'fault.injected',
      atMs: this.#clock.now(),
      id,
      fromMs: effectMs,
      toMs: this.#clock.fromMonotonicNs(injected.toNs),
    });
    for (const text of injected.caveats ?? [])
      this.#recorder.append({ type: 'note', atMs: this.#clock.now(), text, isCaveat: true });
    const evidence = [...(injected.evidence ?? []), ...(await fault.evidence(call))];
    this.#recorder.append({ type: 'fault.evidence', atMs: this.#clock.now(), id, evidence });
    const sinceMs = this.#clock.fromMonotonicNs(injected.toNs);
    this.#injected.push({ fault, call, effect: planned.effect, sinceMs });
    return { id, targets, leadMs: effectMs - askedMs, completionMs: sinceMs - effectMs, heal };
  }

  get stateBeforeFaults(): FaultAdmission['firstState'] {
    return this.#admission.firstState;
  }

  /** The active faults, in the order of their injection. */
  get inForce(): readonly TrackedInjection[] {
    return this.#injected.filter(({ call }) => !this.#healingStarted.has(call.id));
  }

  /** Whether at least one fault has been injected. */
  get hasInjected(): boolean {
    return this.#injected.length > 0;
  }

  /** Checks that a fault is still active, and records the evidence. Call this just before healing. It never rejects. */
  async confirm(one: TrackedInjection): Promise<void> {
    const { fault, call } = one;
    // The check is skipped if a later fault switched off or froze one of the hosts. That host cannot answer, or has undone this fault when
    // it booted.
    const later = this.#injected.slice(this.#injected.indexOf(one) + 1);
    const away = later.flatMap(({ effect }) => hostsDownOrFrozen(effect));
    const hosts = fault.scripts?.(call).map(({ host }) => host) ?? call.targets;
    if (!fault.remains || hosts.some((host) => away.includes(host))) return;
    const found = await fault.remains(call).then(
      (evidence) => ({ evidence }),
      (thrown: unknown) => ({ evidence: [], unread: asError(thrown).message }),
    );
    // If the scenario ended early and healed the fault during the check, the evidence is meaningless and is not recorded.
    if (this.#healingStarted.has(call.id)) return;
    this.#recorder.append({ type: 'fault.remained', atMs: this.#clock.now(), id: call.id, ...found });
  }

  /**
   * Performs a maintenance step. It is recorded like a fault, but is completed instead of healed.
   * @throws the errors of `inject`, or the error of the step itself
   */
  async perform(step: MaintenanceOperation): Promise<void> {
    const { kind, effect, changes, begin, finish } = step;
    const { targets } = planMaintenanceStep(step);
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
  async requirePerformable(step: MaintenanceOperation): Promise<void> {
    await this.#admitStep(step.kind, step);
    this.#admission.end(step.kind);
  }

  /** Heals all active faults, and returns the errors. After this call, no more faults can be injected. */
  async healAll(): Promise<readonly Error[]> {
    this.#isClosed = true;
    const errors = await this.#scope.close();
    // Faults whose injection was still in progress are healed by #healLateInjection.
    await Promise.allSettled(this.#pendingInjections);
    return errors;
  }

  /** Waits until the healed faults can have no more delayed effects, which the check for steady state would miss. */
  async settle(signal: AbortSignal): Promise<void> {
    const leftMs = this.#settledAtMs - this.#clock.now();
    if (leftMs > 0) await sleepFor(leftMs, signal).catch(() => signal.throwIfAborted());
  }

  async #admit(fault: Fault, call: FaultCall, intended: PlannedFault): Promise<void> {
    this.#requireOpen(intended.kind);
    await this.#admission.admit(call.id, intended, async (standing) => {
      const conflict = conflictWithActiveFaults(intended, standing);
      if (conflict !== undefined) throw new HoldfastError(`${fault.name} cannot be injected: ${conflict}`);
      const reason = await fault.unavailable?.(call);
      if (reason !== undefined)
        throw new UnavailableFaultError(`${fault.name} cannot be injected here: ${reason}`);
      await requireUndoable(intended, this.#testbed, standing);
      for (const text of await testPowerOnCommands(intended, this.#testbed))
        this.#recorder.append({ type: 'note', atMs: this.#clock.now(), text });
    });
    this.#requireOpen(intended.kind);
  }

  async #admitStep(id: string, step: MaintenanceOperation): Promise<void> {
    const intended = planMaintenanceStep(step);
    this.#requireOpen(step.kind);
    await this.#admission.admit(id, intended, async () =>
      throwIfRefused(intended, await maintenanceRefusalsOf(step)),
    );
    this.#requireOpen(step.kind);
  }

  #requireOpen(kind: string): void {
    if (this.#isClosed)
      throw new HoldfastError(`cannot inject ${kind}: the scenario has already been healed`);
  }

  /** Heals a fault a second time, because `healAll` ran before its injection had finished. */
  async #healLateInjection(fault: RecordedFault): Promise<void> {
    await healFault(this.#testbed, this.#recorder, this.#clock, fault, 'scenario');
    this.#requireOpen(fault.kind);
  }

  #healOnce(fault: RecordedFault, effect: FaultEffect): () => Promise<void> {
    let healed: Promise<void> | undefined;
    const heal = async (): Promise<void> => {
      const fromMs = this.#clock.now();
      this.#healingStarted.add(fault.id);
      try {
        await healFault(this.#testbed, this.#recorder, this.#clock, fault, 'scenario');
        const lateMs = delayedApiserverExitMs(this.#testbed.descriptor.topology, effect);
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

type RecordedFault = Pick<FaultPrepared, 'id' | 'kind' | 'target' | 'params' | 'limitMs'>;

/** Healing needs only the fault's journal entry, so any process can call this. */
export async function healFault(
  testbed: Testbed,
  recorder: JournalWriter,
  clock: RunClock,
  { id, kind, target, params, limitMs = 0 }: RecordedFault,
  by: 'scenario' | 'harness',
): Promise<void> {
  const { topology } = testbed.descriptor;
  const fromMs = clock.now();
  await faultByName(kind).heal({ testbed, topology, id, targets: target.split(','), params, limitMs });
  recorder.append({ type: 'fault.healed', fromMs, atMs: clock.now(), id, by });
}
