// Decides just before each fault or maintenance step whether the safety rules allow it now, and tracks which faults are active.
import type { Cluster } from '../cluster/cluster.ts';
import { requireLock } from '../cluster/lock/cluster-lock.ts';
import { recordPods } from '../cluster/pods/read.ts';
import { readControlPlaneState } from '../cluster/snapshot/state.ts';
import type { Testbed } from '../hosts/provider.ts';
import { hostsDownOrFrozen } from '../model/damage.ts';
import { effectOnPods } from '../model/pods/nodes.ts';
import { type ClusterState, unreadClusterState } from '../domain/snapshot.ts';
import type { JournalWriter } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError } from '../util/errors.ts';
import { scaleTimeout } from '../util/timeout-scale.ts';
import { sleepFor } from '../util/wait.ts';
import { requireAllowed } from './safeguard.ts';
import { needsConsent, requireConsent } from './safety/policy.ts';
import { type SafetyContext, type PlannedFault, applySafetyRules } from './safety/refusals.ts';

/**
 * A refusal caused by the cluster's state is retried for this long, because the cluster may still be electing a leader after the previous
 * fault, or its health checks may lag behind.
 */
const STATE_RETRY_TIMEOUT_MS = 15_000;
const STATE_RETRY_INTERVAL_MS = 1_000;
/** If testing the undo takes longer than this, the cluster's state is read and checked again. */
const MAX_SNAPSHOT_AGE_MS = 2_000;

export interface AdmissionOptions extends Pick<
  SafetyContext,
  'policy' | 'losesQuorum' | 'hasLastingChanges' | 'hasRunbook' | 'isUnjudged'
> {
  /** The client with which the cluster's state is read. Without it, the state is unknown. */
  readonly cluster?: Cluster | undefined;
  /** The ID of the cluster lock that this run holds. */
  readonly lock?: string | undefined;
}

export class FaultAdmission {
  readonly #testbed: Testbed;
  readonly #recorder: JournalWriter;
  readonly #clock: RunClock;
  readonly #safety: AdmissionOptions;
  /** The faults that are active or are being injected, by id. */
  readonly #activeFaults = new Map<string, PlannedFault>();
  #firstState: ClusterState | undefined;

  constructor(testbed: Testbed, recorder: JournalWriter, clock: RunClock, safety: AdmissionOptions) {
    this.#testbed = testbed;
    this.#recorder = recorder;
    this.#clock = clock;
    this.#safety = safety;
  }

  /**
   * Checks everything that may prevent the fault, without changing the cluster. An admitted fault counts as active until `end` is called.
   * @param checkOnHosts tests the fault's support and undo; it receives the other active faults, and throws to refuse this fault
   */
  async admit(
    id: string,
    intended: PlannedFault,
    checkOnHosts: (standing: readonly PlannedFault[]) => Promise<void>,
  ): Promise<void> {
    const { descriptor } = this.#testbed;
    const { policy, lock } = this.#safety;
    const [kind, target] = [intended.kind, intended.targets.join(',')];
    try {
      requireConsent(descriptor, policy, `${kind} on ${intended.targets.join(', ')}`);
      await this.#recordPods(id, intended);
      await this.#requireSafeNow(id, intended);
      const checkedMs = this.#clock.now();
      await checkOnHosts(this.#otherActiveFaults(id));
      if (!needsConsent(descriptor)) return;
      if (this.#clock.now() - checkedMs > MAX_SNAPSHOT_AGE_MS) await this.#requireSafeNow(id, intended);
      if (lock !== undefined) await requireLock(this.#testbed, lock);
    } catch (thrown) {
      this.end(id);
      const reason = asError(thrown).message;
      this.#recorder.append({ type: 'fault.refused', atMs: this.#clock.now(), kind, target, reason });
      throw thrown;
    }
  }

  /** The state of the cluster before the first fault, as the judge finds it in the journal. */
  get firstState(): ClusterState | undefined {
    return this.#firstState;
  }

  end(id: string): void {
    this.#activeFaults.delete(id);
  }

  /**
   * The pods are recorded only if no other fault is active. Otherwise the API may be down, and the pods were already recorded before that
   * fault.
   */
  async #recordPods(id: string, intended: PlannedFault): Promise<void> {
    const { cluster, isUnjudged } = this.#safety;
    if (cluster && !isUnjudged && effectOnPods(intended) && this.#otherActiveFaults(id).length === 0)
      await recordPods(cluster.patient, this.#recorder, this.#clock);
  }

  async #requireSafeNow(id: string, intended: PlannedFault): Promise<void> {
    const untilMs = this.#clock.now() + scaleTimeout(STATE_RETRY_TIMEOUT_MS);
    for (;;) {
      const snapshot = await this.#readClusterState(id);
      // Nothing is awaited between here and the admission, so that if two faults arrive at once, the second sees the first.
      const circumstances = {
        ...this.#safety,
        clusterRecord: this.#testbed.descriptor,
        standing: this.#otherActiveFaults(id),
        snapshot,
      };
      const refusals = applySafetyRules(intended, circumstances);
      const maySettle = refusals.length > 0 && refusals.every(({ isOfState }) => isOfState);
      if (!maySettle || this.#clock.now() >= untilMs || !this.#safety.cluster) {
        if (snapshot) this.#recorder.append({ type: 'snapshot', atMs: this.#clock.now(), snapshot });
        this.#firstState ??= snapshot;
        requireAllowed(intended, circumstances);
        this.#activeFaults.set(id, intended);
        return;
      }
      await sleepFor(STATE_RETRY_INTERVAL_MS);
    }
  }

  /**
   * In a lab, the state is not read while another fault is active. No safety rule for labs needs it, and reading would wait for hosts that
   * the first fault has cut off.
   */
  async #readClusterState(id: string): Promise<ClusterState | undefined> {
    const { cluster } = this.#safety;
    const others = this.#otherActiveFaults(id);
    const isAttached = needsConsent(this.#testbed.descriptor);
    if (!cluster) return isAttached ? unreadClusterState('holdfast is not connected to the API') : undefined;
    if (!isAttached && others.length > 0) return undefined;
    const away = others.flatMap(({ effect }) => hostsDownOrFrozen(effect));
    return readControlPlaneState(cluster, away);
  }

  #otherActiveFaults(id: string): readonly PlannedFault[] {
    return [...this.#activeFaults].flatMap(([other, fault]) => (other === id ? [] : fault));
  }
}
