// Decides just before each fault or maintenance step whether the safety rules allow it now, and tracks which faults are active.
import type { Cluster } from '../cluster/cluster.ts';
import { requireLock } from '../cluster/lock/cluster-lock.ts';
import { recordPods } from '../cluster/pods/read.ts';
import { readState } from '../cluster/snapshot/state.ts';
import type { Testbed } from '../hosts/provider.ts';
import { hostsAway } from '../model/damage.ts';
import { effectOnPods } from '../model/pods/nodes.ts';
import { type ClusterState, unreadState } from '../domain/snapshot.ts';
import type { JournalWriter } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError } from '../util/errors.ts';
import { stretched } from '../util/patience.ts';
import { letTimePass } from '../util/wait.ts';
import { requireAllowed } from './safeguard.ts';
import { needsConsent, requireConsent } from './safety/policy.ts';
import { type Circumstances, type PlannedFault, refusalsOf } from './safety/refusals.ts';

/**
 * A refusal caused by the cluster's state is retried for this long, because the cluster may still be electing a leader after the previous
 * fault, or its health checks may lag behind.
 */
const SETTLING_MS = 15_000;
const SETTLING_INTERVAL_MS = 1_000;
/** If testing the undo takes longer than this, the cluster's state is read and checked again. */
const FRESH_MS = 2_000;

export interface Safety extends Pick<
  Circumstances,
  'policy' | 'losesQuorum' | 'hasLastingChanges' | 'isUnjudged'
> {
  /** The client with which the cluster's state is read. Without it, the state is unknown. */
  readonly cluster?: Cluster | undefined;
  /** The ID of the cluster lock that this run holds. */
  readonly lock?: string | undefined;
}

export class Admission {
  readonly #testbed: Testbed;
  readonly #recorder: JournalWriter;
  readonly #clock: RunClock;
  readonly #safety: Safety;
  /** The faults that are active or are being injected, by id. */
  readonly #standing = new Map<string, PlannedFault>();

  constructor(testbed: Testbed, recorder: JournalWriter, clock: RunClock, safety: Safety) {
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
    tryWayBack: (standing: readonly PlannedFault[]) => Promise<void>,
  ): Promise<void> {
    const { descriptor } = this.#testbed;
    const { policy, lock } = this.#safety;
    const [kind, target] = [intended.kind, intended.targets.join(',')];
    try {
      requireConsent(descriptor, policy, `${kind} on ${intended.targets.join(', ')}`);
      await this.#recordPods(id, intended);
      await this.#requireAffordable(id, intended);
      const checkedMs = this.#clock.now();
      await tryWayBack(this.#others(id));
      if (!needsConsent(descriptor)) return;
      if (this.#clock.now() - checkedMs > FRESH_MS) await this.#requireAffordable(id, intended);
      if (lock !== undefined) await requireLock(this.#testbed, lock);
    } catch (thrown) {
      this.end(id);
      const reason = asError(thrown).message;
      this.#recorder.append({ type: 'fault.refused', atMs: this.#clock.now(), kind, target, reason });
      throw thrown;
    }
  }

  end(id: string): void {
    this.#standing.delete(id);
  }

  /**
   * The pods are recorded only if no other fault is active. Otherwise the API may be down, and the pods were already recorded before that
   * fault.
   */
  async #recordPods(id: string, intended: PlannedFault): Promise<void> {
    const { cluster, isUnjudged } = this.#safety;
    if (cluster && !isUnjudged && effectOnPods(intended) && this.#others(id).length === 0)
      await recordPods(cluster.patient, this.#recorder, this.#clock);
  }

  async #requireAffordable(id: string, intended: PlannedFault): Promise<void> {
    const untilMs = this.#clock.now() + stretched(SETTLING_MS);
    for (;;) {
      const snapshot = await this.#look(id);
      // Nothing is awaited between here and the admission, so that if two faults arrive at once, the second sees the first.
      const circumstances = {
        ...this.#safety,
        clusterRecord: this.#testbed.descriptor,
        standing: this.#others(id),
        snapshot,
      };
      const refusals = refusalsOf(intended, circumstances);
      const maySettle = refusals.length > 0 && refusals.every(({ isOfState }) => isOfState);
      if (!maySettle || this.#clock.now() >= untilMs || !this.#safety.cluster) {
        if (snapshot) this.#recorder.append({ type: 'snapshot', atMs: this.#clock.now(), snapshot });
        requireAllowed(intended, circumstances);
        this.#standing.set(id, intended);
        return;
      }
      await letTimePass(SETTLING_INTERVAL_MS);
    }
  }

  /**
   * In a lab, the state is not read while another fault is active. No safety rule for labs needs it, and reading would wait for hosts that
   * the first fault has cut off.
   */
  async #look(id: string): Promise<ClusterState | undefined> {
    const { cluster } = this.#safety;
    const others = this.#others(id);
    const isAttached = needsConsent(this.#testbed.descriptor);
    if (!cluster) return isAttached ? unreadState('holdfast is not connected to the API') : undefined;
    if (!isAttached && others.length > 0) return undefined;
    const away = others.flatMap(({ effect }) => hostsAway(effect));
    return readState(cluster, away);
  }

  #others(id: string): readonly PlannedFault[] {
    return [...this.#standing].flatMap(([other, fault]) => (other === id ? [] : fault));
  }
}
