// Decides just before a fault or a step of maintenance whether the cluster can take it now, and keeps track of those in force.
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

/** For a cluster that is still electing a leader after the previous fault, or whose checks have yet to notice its end. */
const SETTLING_MS = 15_000;
const SETTLING_INTERVAL_MS = 1_000;
/** If trying the way back takes longer, the snapshot is taken again. */
const FRESH_MS = 2_000;

export interface Safety extends Pick<
  Circumstances,
  'policy' | 'losesQuorum' | 'hasLastingChanges' | 'isUnjudged'
> {
  /** Answers for the apiservers. Without it, the state of the cluster is unknown. */
  readonly cluster?: Cluster | undefined;
  /** The ID of the lock that this run holds. */
  readonly lock?: string | undefined;
}

export class Admission {
  readonly #testbed: Testbed;
  readonly #recorder: JournalWriter;
  readonly #clock: RunClock;
  readonly #safety: Safety;
  /** Faults in force or being injected, by id. */
  readonly #standing = new Map<string, PlannedFault>();

  constructor(testbed: Testbed, recorder: JournalWriter, clock: RunClock, safety: Safety) {
    this.#testbed = testbed;
    this.#recorder = recorder;
    this.#clock = clock;
    this.#safety = safety;
  }

  /**
   * Checks everything that may prevent the fault, before anything is changed, and counts it as in force until `end`.
   * @param tryWayBack gets the other faults in force; throws to refuse this one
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

  /** Under another fault the API may be away, and the pods are known from before that one. */
  async #recordPods(id: string, intended: PlannedFault): Promise<void> {
    const { cluster, isUnjudged } = this.#safety;
    if (cluster && !isUnjudged && effectOnPods(intended) && this.#others(id).length === 0)
      await recordPods(cluster.patient, this.#recorder, this.#clock);
  }

  async #requireAffordable(id: string, intended: PlannedFault): Promise<void> {
    const untilMs = this.#clock.now() + stretched(SETTLING_MS);
    for (;;) {
      const snapshot = await this.#look(id);
      // Nothing is awaited from here on, so that of two faults that come at once, the second sees the first.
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

  /** No rule for labs needs the snapshot, so a second fault does not wait for hosts that the first has silenced. */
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
