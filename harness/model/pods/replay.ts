// Simulates one possible way in which the controllers and the scheduler replace the pods of lost nodes.
import {
  type ClusterPods,
  CORDONED,
  namespaceOf,
  type PodFacts,
  type PodNode,
  type PodSpec,
  type PodWebhook,
  UNREACHABLE,
  type Volume,
  type WorkloadFacts,
} from '../../domain/pods.ts';
import { matches } from '../../domain/selectors.ts';
import { ifRead, isUnread } from '../../domain/snapshot.ts';
import { groupedBy } from '../../util/grouped.ts';
import { POD_START_MS } from '../timers.ts';
import { Board, type Newcomer, type Obstacle, type Relations, type Resident } from './board.ts';
import { evictionDelays, hasOwnController, tolerationMs, whyNotReplaced } from './eviction.ts';

export interface Loss {
  readonly pods: ClusterPods;
  readonly relations: Relations;
  /** The lost nodes, including the nodes that were already down. */
  readonly lost: ReadonlySet<string>;
  /** The lost nodes that are drained first, so that their pods are evicted and terminate properly. */
  readonly drained: ReadonlySet<string>;
}

/**
 * One set of assumptions about what cannot be predicted: the order in which pods reach the scheduler, and which fitting node it chooses.
 */
export interface Chance {
  readonly isReversed: boolean;
  readonly packs: boolean;
}

/** The simulated result for one pod on a lost node. */
export interface Fate {
  /** The time from the first taint until the pod's replacement is ready. Absent if the pod gets no replacement. */
  readonly readyMs?: number;
  readonly because?: string;
  /** If the result is uncertain, the reason why the opposite may happen. */
  readonly doubt?: string | undefined;
  /** Set if the pod's replacement may preempt pods on other nodes. */
  readonly preempts?: true;
}

interface Displaced extends Newcomer {
  readonly pod: PodFacts;
  readonly workload: WorkloadFacts;
  readonly resident: Resident;
  readonly isDrained: boolean;
  readonly evictedMs: number;
}

const OBSTACLES: Readonly<Record<Obstacle, string>> = {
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

export function replay(loss: Loss, chance: Chance): ReadonlyMap<PodFacts, Fate> {
  return new Replay(loss, chance).play();
}

class Replay {
  readonly #loss: Loss;
  readonly #chance: Chance;
  readonly #board: Board;
  /**
   * A scheduler state that offers only the lost nodes, without their pods. It shows whether a pod could be scheduled back to a lost node.
   */
  readonly #ruins: Board;
  readonly #displaced: Displaced[] = [];
  readonly #fates = new Map<PodFacts, Fate>();
  /** Maps each webhook to the displaced pods that serve it. A webhook has no entry if one of its pods keeps running. */
  readonly #silenced = new Map<PodWebhook, readonly PodFacts[]>();

  constructor(loss: Loss, chance: Chance) {
    const { pods, relations, lost, drained } = loss;
    [this.#loss, this.#chance] = [loss, chance];
    const nodes = new Map(pods.nodes.map((node) => [node.name, tainted(node, loss)]));
    const delays = evictionDelays(pods.nodes, lost);
    const residents: Resident[] = [];
    for (const workload of pods.workloads)
      for (const pod of workload.pods) {
        const [node, spec] = [nodes.get(pod.node ?? ''), pods.specs[pod.spec]];
        if (!node || !spec) continue;
        const resident = { spec, node, isEnding: pod.isEnding === true };
        const isDrained = drained.has(node.name);
        if (!isDrained) residents.push(resident);
        if (!lost.has(node.name) || pod.isEnding) continue;
        const evictedMs = isDrained ? 0 : (delays.get(node.name) ?? 0) + tolerationMs(spec);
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
    this.#board = new Board(all, relations, residents, ({ name }) => !lost.has(name));
    this.#ruins = new Board(all, relations, [], ({ name }) => lost.has(name));
    for (const webhook of ifRead(pods.webhooks) ?? []) this.#findBackends(webhook);
  }

  #findBackends(webhook: PodWebhook): void {
    const { backends } = webhook;
    const own = this.#displaced.filter(({ workload, pod }) =>
      backends?.includes(`${namespaceOf(workload.name)}/${pod.name}`),
    );
    if (own.length === backends?.length)
      this.#silenced.set(
        webhook,
        own.map(({ pod }) => pod),
      );
  }

  play(): ReadonlyMap<PodFacts, Fate> {
    const ordered = this.#chance.isReversed ? this.#displaced.toReversed() : this.#displaced;
    const waves = [...groupedBy(ordered, ({ evictedMs }) => evictedMs)].sort(([one], [other]) => one - other);
    let waiting: readonly Displaced[] = [];
    for (const [atMs, wave] of waves) {
      for (const { resident } of wave) resident.isEnding = atMs < Infinity;
      waiting = [...waiting, ...wave.filter((one) => this.#getsSuccessor(one))];
      // Repeat until no further pod can be placed, because a placed pod may satisfy another pod's affinity or serve the webhook that admits
      // it.
      for (let before = Infinity; waiting.length < before && atMs < Infinity;) {
        before = waiting.length;
        waiting = waiting.filter((one) => !this.#place(one, atMs));
      }
    }
    this.#findPreemptions(waiting);
    return this.#fates;
  }

  #getsSuccessor(one: Displaced): boolean {
    const { pod, workload, spec, volumes = [], isDrained, evictedMs } = one;
    const neverEvicted =
      tolerationMs(spec) === Infinity
        ? 'it tolerates a dead node for ever'
        : 'Kubernetes evicts nothing while most nodes of a zone are down';
    const because =
      whyNotReplaced(workload, isDrained) ??
      (evictedMs === Infinity ? neverEvicted : undefined) ??
      (!isDrained && volumes.some(({ isExclusive }) => isExclusive)
        ? 'its volume stays attached to the dead node'
        : undefined);
    if (because !== undefined) this.#fates.set(pod, { because, doubt: controllerDoubt(workload) });
    return because === undefined;
  }

  /** @returns whether the pod's replacement was placed on a node */
  #place(one: Displaced, atMs: number): boolean {
    const { pod, spec, volumes = [] } = one;
    const admission = this.#admission(spec, atMs);
    const doubt = this.#doubtAbout(one) ?? admission.doubt;
    if (admission.because !== undefined) {
      this.#fates.set(pod, admission);
      return false;
    }
    const nodes = this.#board.nodesFor(one);
    if (typeof nodes === 'string') {
      const isZonal = nodes === 'volume' && volumes.some(isInZone);
      const because = isZonal ? 'its volume is bound to that zone' : OBSTACLES[nodes];
      // A volume obstacle is certain, because neither another scheduler nor an operator can move a volume.
      this.#fates.set(pod, {
        because,
        doubt: nodes === 'volume' ? undefined : (spec.unsupported ?? controllerDoubt(one.workload)),
      });
      return false;
    }
    const scores = nodes.map((node) => (this.#chance.packs ? 1 : -1) * this.#board.loadOf(node));
    const best = scores.indexOf(Math.max(...scores));
    const node = nodes.reduce((first, other, index) => (index === best ? other : first));
    this.#board.add({ spec, node, isEnding: false });
    this.#fates.set(pod, { readyMs: (admission.readyMs ?? atMs) + POD_START_MS + spec.delayMs, doubt });
    return true;
  }

  #doubtAbout(one: Displaced): string | undefined {
    const { workload, spec, volumes = [] } = one;
    const mayStay = typeof this.#ruins.nodesFor(one, 'affinity') !== 'string';
    return (
      controllerDoubt(workload) ??
      workload.unreadTemplate ??
      spec.unsupported ??
      volumes.find(({ unread }) => unread)?.unread ??
      (mayStay ? 'it tolerates so much that it may be scheduled to the same node again' : undefined)
    );
  }

  /**
   * Predicts whether the webhooks admit a pod. In the result, `readyMs` is when the pod is created. The wait for a webhook counts twice,
   * because a ReplicaSet doubles its back-off after each rejection.
   */
  #admission({ namespace, labels }: PodSpec, atMs: number): Fate {
    const { webhooks } = this.#loss.pods;
    if (isUnread(webhooks)) return { doubt: webhooks.unread };
    let fate: Fate = { readyMs: atMs };
    for (const webhook of webhooks) {
      const { name, namespaces, selector, isConditional, backends } = webhook;
      if (namespaces?.includes(namespace) === false || !matches(selector, labels)) continue;
      const silent = this.#silenced.get(webhook)?.map((pod) => this.#fates.get(pod) ?? {});
      if (!backends || (silent && (isConditional || !namespaces)))
        fate = { ...fate, doubt: `the webhook ${name} may reject it` };
      else if (silent) {
        const backMs = Math.min(...silent.map(({ readyMs = Infinity }) => readyMs));
        const doubt = silent.some((one) => one.doubt)
          ? `it needs the webhook ${name}, whose return is unknown`
          : fate.doubt;
        if (backMs === Infinity)
          return { because: `the webhook ${name} has no pod, so the API rejects its new pods`, doubt };
        fate = { readyMs: Math.max(fate.readyMs ?? 0, atMs + 2 * (backMs - atMs)), doubt };
      }
    }
    return fate;
  }

  #findPreemptions(waiting: readonly Displaced[]): void {
    const lowest = this.#loss.pods.specs.reduce((least, { priority }) => Math.min(least, priority), Infinity);
    const able = waiting.filter(({ spec }) => spec.preempts && spec.priority > lowest);
    for (const [priority, same] of groupedBy(able, ({ spec }) => spec.priority)) {
      const emptied = this.#board.from(priority);
      for (const one of same) {
        const isBlocked = typeof this.#board.nodesFor(one) === 'string';
        if (isBlocked && typeof emptied.nodesFor(one, 'affinity') !== 'string')
          this.#fates.set(one.pod, { doubt: 'it may preempt pods with a lower priority', preempts: true });
      }
    }
  }
}

/** Each storage driver has its own label for the zone, such as topology.ebs.csi.aws.com/zone. */
function isInZone({ nodeTerms = [] }: Volume): boolean {
  return nodeTerms.some(({ matchExpressions = [] }) =>
    matchExpressions.some(({ key }) => key.endsWith('zone')),
  );
}

function controllerDoubt(workload: WorkloadFacts): string | undefined {
  return hasOwnController(workload) ? `the controller of ${workload.kind} decides` : undefined;
}

function tainted(node: PodNode, { lost, drained }: Loss): PodNode {
  if (!lost.has(node.name)) return node;
  const added = drained.has(node.name)
    ? [CORDONED]
    : ['NoSchedule', 'NoExecute'].map((effect) => ({ key: UNREACHABLE, effect }));
  return { ...node, taints: [...node.taints, ...added] };
}
