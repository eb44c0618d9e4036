// Tracks which pods are on which nodes, and finds the nodes on which another pod fits. It implements kube-scheduler's filters, but not its
// scoring.
import {
  type PodNode,
  type PodSpec,
  type PodTerm,
  type Spread,
  tolerationOf,
  type Volume,
} from '../../domain/pods.ts';
import { accepts, matches } from '../../domain/selectors.ts';

export interface Resident {
  readonly spec: PodSpec;
  readonly node: PodNode;
  /** A terminating pod still uses its resources and counts for affinities, but no longer counts for spread constraints. */
  isEnding: boolean;
}

export interface Newcomer {
  readonly spec: PodSpec;
  readonly nodeName?: string | undefined;
  readonly volumes?: readonly Volume[] | undefined;
}

export type Obstacle =
  'nodes' | 'volume' | 'selector' | 'taints' | 'anti-affinity' | 'affinity' | 'spread' | 'ports' | 'room';

type Repulsion = readonly [PodSpec, PodTerm];
type Filter = (node: PodNode) => boolean;

/** Caches which pod specs match which affinity terms. All simulations share one cache, because matching is the expensive part. */
export class Relations {
  readonly #specs: readonly PodSpec[];
  readonly #repelling: readonly Repulsion[];
  readonly #against = new Map<PodSpec, readonly Repulsion[]>();
  readonly #selected = new Map<PodTerm, readonly PodSpec[]>();

  constructor(specs: readonly PodSpec[]) {
    this.#specs = specs;
    this.#repelling = specs.flatMap((spec) => spec.antiAffinity.map((term) => [spec, term] as const));
  }

  selectedBy(term: PodTerm): readonly PodSpec[] {
    const found = this.#selected.get(term) ?? this.#specs.filter((spec) => selects(term, spec));
    this.#selected.set(term, found);
    return found;
  }

  /** Returns the anti-affinity terms, each with its spec, that match this spec. */
  against(spec: PodSpec): readonly Repulsion[] {
    const found = this.#against.get(spec) ?? this.#repelling.filter(([, term]) => selects(term, spec));
    this.#against.set(spec, found);
    return found;
  }
}

function selects({ selector, namespaces }: PodTerm, { namespace, labels }: PodSpec): boolean {
  return selector !== undefined && (namespaces?.includes(namespace) ?? true) && matches(selector, labels);
}

function tolerates(spec: PodSpec, { taints }: PodNode): boolean {
  return taints.length === 0 || taints.every((taint) => tolerationOf(spec, taint));
}

export class Board {
  readonly #nodes: readonly PodNode[];
  readonly #isOffered: Filter;
  readonly #relations: Relations;
  readonly #bySpec = new Map<PodSpec, Resident[]>();
  readonly #used = new Map<PodNode, Record<string, number>>();

  /** @param isCandidateNode whether new pods may be placed on a node. Other nodes still count for affinity and spread. */
  constructor(
    nodes: readonly PodNode[],
    relations: Relations,
    residents: readonly Resident[],
    isOffered: Filter,
  ) {
    this.#isOffered = isOffered;
    this.#nodes = nodes;
    this.#relations = relations;
    for (const resident of residents) this.add(resident);
  }

  add(resident: Resident): void {
    const { spec, node } = resident;
    const [same, used] = [this.#bySpec.get(spec) ?? [], this.#used.get(node) ?? {}];
    same.push(resident);
    for (const name in spec.requests) used[name] = (used[name] ?? 0) + (spec.requests[name] ?? 0);
    for (const port of spec.hostPorts) used[port] = 1;
    this.#bySpec.set(spec, same);
    this.#used.set(node, used);
  }

  /** Returns the nodes on which the pod fits. If there are none, returns the filter that ruled out the last nodes. */
  nodesFor(pod: Newcomer, ignored?: Obstacle): readonly PodNode[] | Obstacle {
    const { spec, nodeName, volumes = [] } = pod;
    const { nodeSelector, nodeTerms, affinity, hostPorts } = spec;
    const choice = { nodeName, nodeSelector, nodeTerms };
    const filters: readonly (readonly [Obstacle, applies: boolean, () => Filter])[] = [
      ['volume', volumes.length > 0, () => (node) => volumes.every((volume) => accepts(volume, node))],
      ['selector', Boolean(nodeName ?? nodeSelector ?? nodeTerms), () => (node) => accepts(choice, node)],
      ['taints', true, () => (node) => tolerates(spec, node)],
      ['anti-affinity', true, () => this.#antiAffinity(spec)],
      ['affinity', affinity.length > 0, () => this.#affinity(spec)],
      ...spec.spread.map((one) => ['spread', true, () => this.#spread(spec, one)] as const),
      [
        'ports',
        hostPorts.length > 0,
        () => (node) => hostPorts.every((port) => !this.#used.get(node)?.[port]),
      ],
      ['room', true, () => this.#room(spec)],
    ];
    let nodes = this.#nodes.filter(this.#isOffered);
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
  from(priority: number): Board {
    const left = [...this.#bySpec].flatMap(([spec, residents]) =>
      spec.priority < priority ? [] : residents,
    );
    return new Board(this.#nodes, this.#relations, left, this.#isOffered);
  }

  #room({ requests }: PodSpec): Filter {
    const wanted = Object.entries(requests).filter(([, amount]) => amount > 0);
    return (node) => {
      const used = this.#used.get(node) ?? {};
      return wanted.every(([name, amount]) => (used[name] ?? 0) + amount <= (node.allocatable[name] ?? 0));
    };
  }

  #residents(specs: readonly PodSpec[]): readonly Resident[] {
    return specs.flatMap((spec) => this.#bySpec.get(spec) ?? []);
  }

  /** Returns a filter for the nodes that share a topology domain with a pod of one of these specs. */
  #isBeside(specs: readonly PodSpec[], { topologyKey }: PodTerm): Filter {
    const domains = new Set(this.#residents(specs).map(({ node }) => node.labels[topologyKey]));
    return ({ labels }) => topologyKey in labels && domains.has(labels[topologyKey]);
  }

  #antiAffinity(spec: PodSpec): Filter {
    const conflicts = [
      ...spec.antiAffinity.map((term) => this.#isBeside(this.#relations.selectedBy(term), term)),
      ...this.#relations.against(spec).map(([other, term]) => this.#isBeside([other], term)),
    ];
    return (node) => !conflicts.some((isBeside) => isBeside(node));
  }

  /**
   * A single existing pod has to match all affinity terms. If the pod matches its own terms and is the first such pod, it may go anywhere.
   */
  #affinity(spec: PodSpec): Filter {
    const { affinity } = spec;
    const isPartner = (other: PodSpec): boolean => affinity.every((term) => selects(term, other));
    const partners = affinity
      .slice(0, 1)
      .flatMap((term) => this.#relations.selectedBy(term).filter(isPartner));
    if (isPartner(spec) && this.#residents(partners).length === 0)
      return ({ labels }) => affinity.every(({ topologyKey }) => topologyKey in labels);
    const wishes = affinity.map((term) => this.#isBeside(partners, term));
    return (node) => wishes.every((isBeside) => isBeside(node));
  }

  /** By default, a dead or cordoned node still counts as a topology domain, and it may be the domain with the fewest pods. */
  #spread(spec: PodSpec, spread: Spread): Filter {
    const { topologyKey: key, maxSkew, minDomains, honoursSelectors, honoursTaints } = spread;
    const counts = (node: PodNode): boolean =>
      spec.spread.every(({ topologyKey }) => topologyKey in node.labels) &&
      (!honoursSelectors || accepts(spec, node)) &&
      (!honoursTaints || tolerates(spec, node));
    const pods = new Map(this.#nodes.filter(counts).map(({ labels }) => [labels[key], 0]));
    for (const { node, isEnding } of this.#residents(this.#relations.selectedBy(spread)))
      if (!isEnding && counts(node)) pods.set(node.labels[key], (pods.get(node.labels[key]) ?? 0) + 1);
    const fewest = pods.size < minDomains ? 0 : Math.min(...pods.values());
    const most = fewest + maxSkew - Number(selects(spread, spec));
    return ({ labels }) => key in labels && (pods.get(labels[key]) ?? 0) <= most;
  }
}
