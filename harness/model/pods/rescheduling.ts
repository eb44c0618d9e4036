// Simulates the possible ways in which the controllers and the scheduler replace the pods of lost nodes.
import {
  type ClusterPods,
  CORDON_TAINT,
  namespaceOf,
  type PodFacts,
  type PodNode,
  type PodSpec,
  type PodWebhook,
  UNREACHABLE_TAINT_KEY,
  type PodVolume,
  type WorkloadFacts,
} from '../../domain/workloads/pods.ts';
import { matchesSelector } from '../../domain/workloads/selectors.ts';
import { valueIfRead } from '../../domain/snapshot.ts';
import { POD_START_MS } from '../timers.ts';
import {
  SchedulerState,
  type PodToSchedule,
  type SchedulingObstacle,
  type AffinityMatchCache,
  type PlacedPod,
} from './scheduler.ts';
import { type PodFate, predictAdmission } from './admission.ts';
import { COMPETES, podsThatCompete } from './competition.ts';
import { evictionDelays, hasCustomController, unreachableTolerationMs, whyNotReplaced } from './eviction.ts';

export interface ReschedulingInput {
  readonly pods: ClusterPods;
  readonly relations: AffinityMatchCache;
  /** The lost nodes, including the nodes that were already down. */
  readonly lost: ReadonlySet<string>;
  /** The lost nodes that are drained first, so that their pods are evicted and terminate properly. */
  readonly drained: ReadonlySet<string>;
  /** The pods that a disruption budget keeps running until others have replaced them. */
  readonly paced: ReadonlySet<PodFacts>;
}

/**
 * One set of assumptions about what cannot be predicted: the order in which pods reach the scheduler, and which fitting node it chooses.
 */
interface SchedulingVariant {
  readonly isReversed: boolean;
  readonly packs: boolean;
}

const SCHEDULING_VARIANTS: readonly SchedulingVariant[] = [false, true].flatMap((packs) =>
  [false, true].map((isReversed) => ({ packs, isReversed })),
);

/** The simulated result for one pod on a lost node. */
export interface PodReplacement extends PodFate {
  /** Set if the pod's replacement may preempt pods on other nodes. */
  readonly preempts?: true;
  /** Set if the replacement would fit on a node that had more room. */
  readonly lacksRoom?: true;
}

interface DisplacedPod extends PodToSchedule {
  readonly pod: PodFacts;
  readonly workload: WorkloadFacts;
  readonly resident: PlacedPod;
  readonly isDrained: boolean;
  readonly evictedMs: number;
}

const OBSTACLE_TEXTS: Readonly<Record<SchedulingObstacle, string>> = {
  nodes: 'no other node is left',
  volume: 'its volume is local',
  selector: 'no other node matches its selector',
  taints: 'the other nodes are tainted or cordoned',
  'anti-affinity': 'an anti-affinity rules out the other nodes',
  affinity: 'its affinity rules out the other nodes',
  spread: 'its spread constraint rules out the other nodes',
  ports: 'its host port is taken on the other nodes',
  room: 'no other node has room for it',
};

/** Returns one result for each variant. */
export function simulateRescheduling(
  loss: ReschedulingInput,
): readonly ReadonlyMap<PodFacts, PodReplacement>[] {
  const mayStay = new Map<PodFacts, boolean>();
  return SCHEDULING_VARIANTS.map((variant) => new ReschedulingSimulation(loss, variant, mayStay).play());
}

class ReschedulingSimulation {
  readonly #input: ReschedulingInput;
  readonly #variant: SchedulingVariant;
  readonly #scheduler: SchedulerState;
  /**
   * A scheduler state that offers only the lost nodes, without their pods. It shows whether a pod could be scheduled back to a lost node.
   */
  readonly #lostNodesScheduler: SchedulerState;
  /** Caches its answers, which are the same in all variants. */
  readonly #mayStay: Map<PodFacts, boolean>;
  readonly #displaced: DisplacedPod[] = [];
  readonly #replacements = new Map<PodFacts, PodReplacement>();
  readonly #placements = new Map<DisplacedPod, PlacedPod>();
  /** Maps each webhook to the displaced pods that serve it. A webhook has no entry if one of its pods keeps running. */
  readonly #displacedBackends = new Map<PodWebhook, readonly PodFacts[]>();

  constructor(loss: ReschedulingInput, variant: SchedulingVariant, mayStay: Map<PodFacts, boolean>) {
    const { pods, relations, lost, drained } = loss;
    [this.#input, this.#variant, this.#mayStay] = [loss, variant, mayStay];
    const nodes = new Map(pods.nodes.map((node) => [node.name, withLossTaints(node, loss)]));
    const delays = evictionDelays(pods.nodes, lost);
    const residents: PlacedPod[] = [];
    for (const workload of pods.workloads)
      for (const pod of workload.pods) {
        const [node, spec] = [nodes.get(pod.node ?? ''), pods.specs[pod.spec]];
        if (!node || !spec) continue;
        const resident = { spec, node, isEnding: pod.isEnding === true };
        const isDrained = drained.has(node.name);
        if (!isDrained) residents.push(resident);
        if (!lost.has(node.name) || pod.isEnding) continue;
        const evictedMs = isDrained ? 0 : (delays.get(node.name) ?? 0) + unreachableTolerationMs(spec);
        const { nodeName } = workload;
        this.#displaced.push({
          pod,
          workload,
          spec,
          nodeName,
          volumes: pod.volumes,
          resident,
          isDrained,
          evictedMs,
        });
      }
    const all = [...nodes.values()];
    const byLoss = Map.groupBy(all, ({ name }) => lost.has(name));
    this.#scheduler = new SchedulerState(all, relations, residents, byLoss.get(false) ?? []);
    this.#lostNodesScheduler = new SchedulerState(all, relations, [], byLoss.get(true) ?? []);
    for (const webhook of valueIfRead(pods.webhooks) ?? []) this.#recordDisplacedBackends(webhook);
  }

  #recordDisplacedBackends(webhook: PodWebhook): void {
    const { backends } = webhook;
    const own = this.#displaced.filter(({ workload, pod }) =>
      backends?.includes(`${namespaceOf(workload.name)}/${pod.name}`),
    );
    if (own.length === backends?.length && !own.some(({ pod }) => this.#input.paced.has(pod)))
      this.#displacedBackends.set(
        webhook,
        own.map(({ pod }) => pod),
      );
  }

  play(): ReadonlyMap<PodFacts, PodReplacement> {
    const ordered = this.#variant.isReversed ? this.#displaced.toReversed() : this.#displaced;
    const waves = [...Map.groupBy(ordered, ({ evictedMs }) => evictedMs)].sort(
      ([one], [other]) => one - other,
    );
    let waiting: readonly DisplacedPod[] = [];
    let competing: readonly DisplacedPod[] = [];
    for (const [atMs, wave] of waves) {
      for (const { resident } of wave) resident.isEnding = atMs < Infinity;
      waiting = [...waiting, ...wave.filter((one) => this.#willBeReplaced(one))];
      // Repeat until no further pod can be placed, because a placed pod may satisfy another pod's affinity or serve the webhook that admits
      // it.
      for (let before = Infinity; waiting.length < before && atMs < Infinity;) {
        before = waiting.length;
        waiting = waiting.filter((one) => !this.#place(one, atMs));
      }
      competing = [...competing, ...this.#competingIn(wave)];
    }
    this.#recordCompetition(competing);
    const byRejection = Map.groupBy(waiting, (one) => this.#isRejected(one));
    this.#recordPreemptions(byRejection.get(false) ?? []);
    // The pod of a webhook may now return by preemption, which makes its rejections uncertain.
    for (const one of byRejection.get(true) ?? []) this.#place(one, Infinity);
    return this.#replacements;
  }

  /** A drain is left out, because it fails for lack of room whichever pod loses. */
  #competingIn(wave: readonly DisplacedPod[]): readonly DisplacedPod[] {
    const sudden = new Set(wave.filter(({ isDrained }) => !isDrained));
    return podsThatCompete(
      this.#scheduler,
      new Map([...this.#placements].filter(([one]) => sudden.has(one))),
      [...sudden].filter(({ pod }) => this.#replacements.get(pod)?.lacksRoom),
    );
  }

  #recordCompetition(competing: readonly DisplacedPod[]): void {
    if (competing.length === 0) return;
    const addDoubt = (pod: PodFacts, doubt: string | undefined): void => {
      const known = this.#replacements.get(pod);
      this.#replacements.set(pod, { ...known, doubt: known?.doubt ?? doubt });
    };
    for (const { pod } of competing) addDoubt(pod, COMPETES);
    // The pod of a webhook may be among them.
    for (const { pod, spec } of this.#placements.keys()) addDoubt(pod, this.#predictAdmission(spec, 0).doubt);
  }

  /** Whether the API is certain to reject the replacement, so that it never reaches the scheduler. */
  #isRejected({ pod, spec }: DisplacedPod): boolean {
    const { because, doubt } = this.#predictAdmission(spec, 0);
    return pod.admission?.outcome === 'refused' || (because !== undefined && doubt === undefined);
  }

  #willBeReplaced(one: DisplacedPod): boolean {
    const { pod, workload, spec, volumes = [], isDrained, evictedMs } = one;
    const neverEvicted =
      unreachableTolerationMs(spec) === Infinity
        ? 'it tolerates a dead node for ever'
        : 'Kubernetes evicts nothing while most nodes of a zone are down';
    const because =
      whyNotReplaced(workload, isDrained) ??
      (evictedMs === Infinity ? neverEvicted : undefined) ??
      (!isDrained && volumes.some(({ isExclusive }) => isExclusive)
        ? 'its volume stays attached to the dead node'
        : undefined);
    if (because !== undefined)
      this.#replacements.set(pod, {
        because,
        doubt: customControllerCaveat(workload) ?? this.#cloudCaveat(one),
      });
    return because === undefined;
  }

  /** The deletion of a Node frees its pods as a drain does. That does not help a pod whose volume no other node can use. */
  #cloudCaveat(one: DisplacedPod): string | undefined {
    if (!one.resident.node.isInCloud || whyNotReplaced(one.workload, true) !== undefined) return undefined;
    return this.#scheduler.nodesFor(one) === 'volume'
      ? undefined
      : 'it is replaced only if the cloud deletes the Node';
  }

  /** @returns whether the pod's replacement was placed on a node */
  #place(one: DisplacedPod, atMs: number): boolean {
    const { pod, spec, volumes = [] } = one;
    if (pod.admission?.outcome === 'refused') {
      this.#replacements.set(pod, { because: pod.admission.because });
      return false;
    }
    const admission = this.#predictAdmission(spec, atMs);
    const doubt = this.#uncertaintyAbout(one) ?? admission.doubt ?? admissionCaveat(one);
    if (admission.because !== undefined) {
      this.#replacements.set(pod, admission);
      return false;
    }
    const nodes = this.#scheduler.nodesFor(one);
    if (typeof nodes === 'string') {
      const isZonal = nodes === 'volume' && volumes.some(isZonalVolume);
      const because = isZonal ? 'its volume is bound to that zone' : OBSTACLE_TEXTS[nodes];
      // A volume obstacle is certain, because neither another scheduler nor an operator can move a volume.
      this.#replacements.set(pod, {
        because,
        ...(nodes === 'room' && { lacksRoom: true }),
        doubt: nodes === 'volume' ? undefined : (spec.unsupported ?? customControllerCaveat(one.workload)),
      });
      return false;
    }
    const scores = nodes.map((node) => (this.#variant.packs ? 1 : -1) * this.#scheduler.loadOf(node));
    const best = scores.indexOf(Math.max(...scores));
    const node = nodes.reduce((first, other, index) => (index === best ? other : first));
    const placed = { spec, node, isEnding: false };
    this.#scheduler.add(placed);
    this.#placements.set(one, placed);
    this.#replacements.set(pod, {
      readyMs: (admission.readyMs ?? atMs) + POD_START_MS + spec.delayMs,
      doubt,
    });
    return true;
  }

  #uncertaintyAbout(one: DisplacedPod): string | undefined {
    const { pod, workload, spec, volumes = [] } = one;
    const mayStay =
      this.#mayStay.get(pod) ?? typeof this.#lostNodesScheduler.nodesFor(one, 'affinity') !== 'string';
    this.#mayStay.set(pod, mayStay);
    const folder = volumes.find(({ hostPath }) => hostPath)?.hostPath;
    return (
      (folder && `its data stay behind in the hostPath ${folder}`) ??
      customControllerCaveat(workload) ??
      workload.unreadTemplate ??
      spec.unsupported ??
      volumes.find(({ unread }) => unread)?.unread ??
      (mayStay ? 'it tolerates so much that it may be scheduled to the same node again' : undefined) ??
      (this.#isTiedToKeptPods(one) ? 'its affinity may tie it to the pods that the budget keeps' : undefined)
    );
  }

  /** The simulation evicts all pods at once. Under a budget, the replicas that wait for their turn attract the new pod to the drained nodes. */
  #isTiedToKeptPods({ pod, workload, spec, resident }: DisplacedPod): boolean {
    const { pods, paced, lost } = this.#input;
    if (!paced.has(pod) || !workload.pods.some((other) => other !== pod && paced.has(other))) return false;
    return spec.affinity.some(
      ({ selector, topologyKey: key }) =>
        selector !== undefined &&
        matchesSelector(selector, spec.labels) &&
        pods.nodes.every(({ name, labels }) => lost.has(name) || labels[key] !== resident.node.labels[key]),
    );
  }

  #predictAdmission(spec: PodSpec, atMs: number): PodFate {
    return predictAdmission(this.#input.pods.webhooks, spec, atMs, (webhook) =>
      this.#displacedBackends.get(webhook)?.map((pod) => this.#replacements.get(pod) ?? {}),
    );
  }

  #recordPreemptions(waiting: readonly DisplacedPod[]): void {
    const lowest = this.#input.pods.specs.reduce(
      (least, { priority }) => Math.min(least, priority),
      Infinity,
    );
    const able = waiting.filter(({ spec }) => spec.preempts && spec.priority > lowest);
    for (const [priority, same] of Map.groupBy(able, ({ spec }) => spec.priority)) {
      const emptied = this.#scheduler.from(priority);
      for (const one of same) {
        const isBlocked = typeof this.#scheduler.nodesFor(one) === 'string';
        if (isBlocked && typeof emptied.nodesFor(one, 'affinity') !== 'string')
          this.#replacements.set(one.pod, {
            doubt: 'it may preempt pods with a lower priority',
            preempts: true,
          });
      }
    }
  }
}

/** Each storage driver has its own label for the zone, such as topology.ebs.csi.aws.com/zone. */
function isZonalVolume({ nodeTerms = [] }: PodVolume): boolean {
  return nodeTerms.some(({ matchExpressions = [] }) =>
    matchExpressions.some(({ key }) => key.endsWith('zone')),
  );
}

function admissionCaveat({ pod: { admission }, isDrained }: DisplacedPod): string | undefined {
  if (admission?.outcome === 'doubtful') return admission.because;
  return admission?.outcome === 'admitted' && admission.needsFreedQuota && !isDrained
    ? 'its quota is full while the pod on the dead node counts'
    : undefined;
}

function customControllerCaveat(workload: WorkloadFacts): string | undefined {
  return hasCustomController(workload) ? `the controller of ${workload.kind} decides` : undefined;
}

function withLossTaints(node: PodNode, { lost, drained }: ReschedulingInput): PodNode {
  if (!lost.has(node.name)) return node;
  const added = drained.has(node.name)
    ? [CORDON_TAINT]
    : ['NoSchedule', 'NoExecute'].map((effect) => ({ key: UNREACHABLE_TAINT_KEY, effect }));
  return { ...node, taints: [...node.taints, ...added] };
}
