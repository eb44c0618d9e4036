// The pods of a cluster, with what decides whether and where they are replaced. Plain JSON, without images, commands and settings.
import type { Labels, NodeChoice, Selector } from './selectors.ts';
import type { Section } from './section.ts';

export interface ClusterPods {
  readonly nodes: readonly PodNode[];
  readonly workloads: readonly WorkloadFacts[];
  /** Pods refer to these by index, because replicas share theirs. */
  readonly specs: readonly PodSpec[];
  readonly webhooks: Section<readonly PodWebhook[]>;
  readonly budgets: Section<readonly PodBudget[]>;
}

/** By name. CPU in thousandths of a core, memory in bytes. */
export type Resources = Readonly<Record<string, number>>;

export interface Taint {
  readonly key: string;
  readonly value?: string | undefined;
  readonly effect: string;
}

export interface Toleration extends Partial<Taint> {
  readonly operator?: string;
  readonly tolerationSeconds?: number;
}

export interface PodNode {
  readonly name: string;
  readonly labels: Labels;
  readonly taints: readonly Taint[];
  readonly allocatable: Resources;
  readonly isReady: boolean;
  readonly isCordoned: boolean;
}

export interface WorkloadFacts {
  readonly kind: string;
  /** <namespace>/<name> */
  readonly name: string;
  /** It only takes room: a Job, the control plane, or holdfast's own pods. */
  readonly isIgnored?: true;
  /** Its template names a node. */
  readonly nodeName?: string | undefined;
  /** Why it is unknown whether its template names a node. */
  readonly unreadTemplate?: string;
  readonly pods: readonly PodFacts[];
}

export interface PodFacts {
  /** Without its namespace. */
  readonly name: string;
  /** Absent while it waits for a node. */
  readonly node?: string | undefined;
  readonly isReady: boolean;
  readonly isEnding?: true;
  readonly spec: number;
  /** Only those that restrict where and when its replacement can start. */
  readonly volumes?: readonly Volume[];
}

export interface Volume extends Pick<NodeChoice, 'nodeTerms'> {
  /** No other node can use it until this pod has ended. */
  readonly isExclusive?: true;
  /** Why it is unknown where it can be used. */
  readonly unread?: string;
}

/** A term of required affinity or anti-affinity to other pods. */
export interface PodTerm {
  /** Absent: it matches no pod. */
  readonly selector?: Selector | undefined;
  /** Absent: all. */
  readonly namespaces?: readonly string[] | undefined;
  readonly topologyKey: string;
}

/** A topology spread constraint with DoNotSchedule. */
export interface Spread extends PodTerm {
  readonly maxSkew: number;
  readonly minDomains: number;
  /** Whether only the nodes count that the pod's selectors accept, and those whose taints it tolerates. */
  readonly honoursSelectors: boolean;
  readonly honoursTaints: boolean;
}

export interface PodSpec extends Omit<NodeChoice, 'nodeName'> {
  readonly namespace: string;
  readonly labels: Labels;
  /** With one `pods`. */
  readonly requests: Resources;
  readonly tolerations: readonly Toleration[];
  readonly affinity: readonly PodTerm[];
  readonly antiAffinity: readonly PodTerm[];
  readonly spread: readonly Spread[];
  /** "TCP/80" */
  readonly hostPorts: readonly string[];
  readonly priority: number;
  readonly preempts: boolean;
  /** The initial delays of its probes. */
  readonly delayMs: number;
  /** Why holdfast cannot tell where it would run: "it uses the scheduler volcano". */
  readonly unsupported?: string | undefined;
}

/** An admission webhook in the cluster that must answer before pods are created. */
export interface PodWebhook {
  readonly name: string;
  /** Of the pods that it is asked about. Absent: unknown. */
  readonly namespaces?: readonly string[] | undefined;
  readonly selector?: Selector | undefined;
  /** It has matchConditions, which holdfast does not evaluate. */
  readonly isConditional: boolean;
  /** Its ready pods, as <namespace>/<name>. Absent: unknown. */
  readonly backends?: readonly string[] | undefined;
}

/** A PodDisruptionBudget that no operator manages. */
export interface PodBudget {
  readonly namespace: string;
  readonly name: string;
  readonly selector: Selector;
  readonly desiredHealthy: number;
}

export const UNREACHABLE = 'node.kubernetes.io/unreachable';
export const CORDONED: Taint = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };

/** Their pods belong to one node each. Longhorn runs an InstanceManager on every node. */
export function isPerNode(kind: string): boolean {
  return ['DaemonSet', 'Node', 'InstanceManager'].includes(kind);
}

/** The first that matches, which is the one that Kubernetes uses. */
export function tolerationOf({ tolerations }: PodSpec, taint: Taint): Toleration | undefined {
  return tolerations.find(
    ({ key, operator, value = '', effect }) =>
      (!effect || effect === taint.effect) &&
      (!key || key === taint.key) &&
      (operator === 'Exists' || value === (taint.value ?? '')),
  );
}

export function namespaceOf(name: string): string {
  return name.slice(0, name.indexOf('/'));
}
