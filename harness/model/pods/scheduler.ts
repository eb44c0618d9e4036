// Tracks which pods are on which nodes, and finds the nodes on which another pod fits. It implements kube-scheduler's filters, but not its
// scoring.
import {
  type PodNode,
  type PodSpec,
  type PodAffinityTerm,
  type SpreadConstraint,
  findToleration,
  type PodVolume,
} from '../../domain/workloads/pods.ts';
import { acceptsNode, matchesSelector } from '../../domain/workloads/selectors.ts';

export interface PlacedPod {
  readonly spec: PodSpec;
  readonly node: PodNode;
  /** A terminating pod still uses its resources and counts for affinities, but no longer counts for spread constraints. */
  isEnding: boolean;
}

export interface PodToSchedule {
  readonly spec: PodSpec;
  readonly nodeName?: string | undefined;
  readonly volumes?: readonly PodVolume[] | undefined;
}

export type SchedulingObstacle =
  'nodes' | 'volume' | 'selector' | 'taints' | 'anti-affinity' | 'affinity' | 'spread' | 'ports' | 'room';

type SpecWithAntiAffinity = readonly [PodSpec, PodAffinityTerm];
type NodeFilter = (node: PodNode) => boolean;

/** Caches which pod specs match which affinity terms. All simulations share one cache, because matching is the expensive part. */
export class AffinityMatchCache {
  readonly #specs: readonly PodSpec[];
  readonly #antiAffinities: readonly SpecWithAntiAffinity[];
  readonly #antiAffinitiesByTarget = new Map<PodSpec, readonly SpecWithAntiAffinity[]>();
  readonly #specsByTerm = new Map<PodAffinityTerm, readonly PodSpec[]>();

  constructor(specs: readonly PodSpec[]) {
    this.#specs = specs;
    this.#antiAffinities = specs.flatMap((spec) => spec.antiAffinity.map((term) => [spec, term] as const));
  }

  selectedBy(term: PodAffinityTerm): readonly PodSpec[] {
    const found = this.#specsByTerm.get(term) ?? this.#specs.filter((spec) => termSelectsSpec(term, spec));
    this.#specsByTerm.set(term, found);
    return found;
  }

  /** Returns the anti-affinity terms, each with its spec, that match this spec. */
  against(spec: PodSpec): readonly SpecWithAntiAffinity[] {
    const found =
      this.#antiAffinitiesByTarget.get(spec) ??
      this.#antiAffinities.filter(([, term]) => termSelectsSpec(term, spec));
    this.#antiAffinitiesByTarget.set(spec, found);
    return found;
  }
}

function termSelectsSpec({ selector, namespaces }: PodAffinityTerm, { namespace, labels }: PodSpec): boolean {
  return (
    selector !== undefined && (namespaces?.includes(namespace) ?? true) && matchesSelector(selector, labels)
  );
}

function toleratesNodeTaints(spec: PodSpec, { taints }: PodNode): boolean {
  return taints.length === 0 || taints.every((taint) => findToleration(spec, taint));
}

export class SchedulerState {
  readonly #nodes: readonly PodNode[];
  readonly #candidates: readonly PodNode[];
  readonly #relations: AffinityMatchCache;
  readonly #bySpec = new Map<PodSpec, PlacedPod[]>();
  readonly #used = new Map<PodNode, Record<string, number>>();

  /** @param candidates the nodes on which new pods may be placed. Other nodes still count for affinity and spread. */
  constructor(
    nodes: readonly PodNode[],
    relations: AffinityMatchCache,
    residents: readonly PlacedPod[],
    candidates: readonly PodNode[],
  ) {
    this.#candidates = candidates;
    this.#nodes = nodes;
    this.#relations = relations;
    for (const resident of residents) this.add(resident);
  }

  add(resident: PlacedPod): void {
    this.#bySpec.getOrInsert(resident.spec, []).push(resident);
    this.#count(resident, 1);
  }

  remove(resident: PlacedPod): void {
    const { spec } = resident;
    this.#bySpec.set(spec, this.#bySpec.get(spec)?.filter((other) => other !== resident) ?? []);
    this.#count(resident, -1);
  }

  #count({ spec, node }: PlacedPod, sign: 1 | -1): void {
    const used = this.#used.getOrInsert(node, {});
    for (const name in spec.requests) used[name] = (used[name] ?? 0) + sign * (spec.requests[name] ?? 0);
    for (const port of spec.hostPorts) used[port] = (used[port] ?? 0) + sign;
  }

  /** Whether the node has enough of what its resident requests, even with these further pods. */
  keepsRoom({ spec, node }: PlacedPod, further: IteratorObject<PodToSchedule>): boolean {
    const used = { ...this.#used.get(node) };
    const wanted = Object.keys(spec.requests).filter((name) => spec.requests[name]);
    return further.every(({ spec: { requests } }) =>
      wanted.every((name) => {
        used[name] = (used[name] ?? 0) + (requests[name] ?? 0);
        return used[name] <= (node.allocatable[name] ?? 0);
      }),
    );
  }

  /** Returns the nodes on which the pod fits. If there are none, returns the filter that ruled out the last nodes. */
  nodesFor(pod: PodToSchedule, ignored?: SchedulingObstacle): readonly PodNode[] | SchedulingObstacle {
    const { spec, nodeName, volumes = [] } = pod;
    const { nodeSelector, nodeTerms, affinity, hostPorts } = spec;
    const choice = { nodeName, nodeSelector, nodeTerms };
    const filters: readonly (readonly [SchedulingObstacle, applies: boolean, () => NodeFilter])[] = [
      ['volume', volumes.length > 0, () => (node) => volumes.every((volume) => acceptsNode(volume, node))],
      ['selector', Boolean(nodeName ?? nodeSelector ?? nodeTerms), () => (node) => acceptsNode(choice, node)],
      ['taints', true, () => (node) => toleratesNodeTaints(spec, node)],
      ['anti-affinity', true, () => this.#antiAffinityFilter(spec)],
      ['affinity', affinity.length > 0, () => this.#affinityFilter(spec)],
      ...spec.spread.map((one) => ['spread', true, () => this.#spreadFilter(spec, one)] as const),
      [
        'ports',
        hostPorts.length > 0,
        () => (node) => hostPorts.every((port) => !this.#used.get(node)?.[port]),
      ],
      ['room', true, () => this.#resourceFilter(spec)],
    ];
    let nodes = this.#candidates;
    if (nodes.length === 0) return 'nodes';
    for (const [obstacle, applies, filter] of filters) {
      if (applies && obstacle !== ignored) nodes = nodes.filter(filter());
      if (nodes.length === 0) return obstacle;
    }
    return nodes;
  }

  /** Returns the requested share of the node's CPU plus the requested share of its memory. */
  loadOf(node: PodNode): number {
    const { cpu = 0, memory = 0 } = this.#used.get(node) ?? {};
    return cpu / (node.allocatable['cpu'] ?? 1) + memory / (node.allocatable['memory'] ?? 1);
  }

  /** Returns a copy of this state in which all pods with a lower priority have been preempted. */
  from(priority: number): SchedulerState {
    const left = [...this.#bySpec].flatMap(([spec, residents]) =>
      spec.priority < priority ? [] : residents,
    );
    return new SchedulerState(this.#nodes, this.#relations, left, this.#candidates);
  }

  #resourceFilter({ requests }: PodSpec): NodeFilter {
    const wanted = Object.entries(requests).filter(([, amount]) => amount > 0);
    return (node) => {
      const used = this.#used.get(node) ?? {};
      return wanted.every(([name, amount]) => (used[name] ?? 0) + amount <= (node.allocatable[name] ?? 0));
    };
  }

  #placedPodsOf(specs: readonly PodSpec[]): readonly PlacedPod[] {
    return specs.flatMap((spec) => this.#bySpec.get(spec) ?? []);
  }

  /** Returns a filter for the nodes that share a topology domain with a pod of one of these specs. */
  #sameDomainFilter(specs: readonly PodSpec[], { topologyKey }: PodAffinityTerm): NodeFilter {
    const domains = new Set(this.#placedPodsOf(specs).map(({ node }) => node.labels[topologyKey]));
    return ({ labels }) => topologyKey in labels && domains.has(labels[topologyKey]);
  }

  #antiAffinityFilter(spec: PodSpec): NodeFilter {
    const conflicts = [
      ...spec.antiAffinity.map((term) => this.#sameDomainFilter(this.#relations.selectedBy(term), term)),
      ...this.#relations.against(spec).map(([other, term]) => this.#sameDomainFilter([other], term)),
    ];
    return (node) => !conflicts.some((isBeside) => isBeside(node));
  }

  /**
   * A single existing pod has to match all affinity terms. If the pod matches its own terms and is the first such pod, it may go anywhere.
   */
  #affinityFilter(spec: PodSpec): NodeFilter {
    const { affinity } = spec;
    const isPartner = (other: PodSpec): boolean => affinity.every((term) => termSelectsSpec(term, other));
    const partners = affinity
      .slice(0, 1)
      .flatMap((term) => this.#relations.selectedBy(term).filter(isPartner));
    if (isPartner(spec) && this.#placedPodsOf(partners).length === 0)
      return ({ labels }) => affinity.every(({ topologyKey }) => topologyKey in labels);
    const termFilters = affinity.map((term) => this.#sameDomainFilter(partners, term));
    return (node) => termFilters.every((isBeside) => isBeside(node));
  }

  /** By default, a dead or cordoned node still counts as a topology domain, and it may be the domain with the fewest pods. */
  #spreadFilter(spec: PodSpec, spread: SpreadConstraint): NodeFilter {
    const { topologyKey: key, maxSkew, minDomains, honoursSelectors, honoursTaints } = spread;
    const counts = (node: PodNode): boolean =>
      spec.spread.every(({ topologyKey }) => topologyKey in node.labels) &&
      (!honoursSelectors || acceptsNode(spec, node)) &&
      (!honoursTaints || toleratesNodeTaints(spec, node));
    const pods = new Map(this.#nodes.filter(counts).map(({ labels }) => [labels[key], 0]));
    for (const { node, isEnding } of this.#placedPodsOf(this.#relations.selectedBy(spread)))
      if (!isEnding && counts(node)) pods.set(node.labels[key], (pods.get(node.labels[key]) ?? 0) + 1);
    const fewest = pods.size < minDomains ? 0 : Math.min(...pods.values());
    const most = fewest + maxSkew - Number(termSelectsSpec(spread, spec));
    return ({ labels }) => key in labels && (pods.get(labels[key]) ?? 0) <= most;
  }
}
