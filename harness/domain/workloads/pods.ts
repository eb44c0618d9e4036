// The pods of a cluster, with the data that determines whether and where they are replaced. This is plain JSON, without images, commands or
// settings.
import type { Labels, NodeConstraints, LabelSelector } from './selectors.ts';
import type { SnapshotSection } from '../section.ts';

export interface ClusterPods {
  readonly nodes: readonly PodNode[];
  readonly workloads: readonly WorkloadFacts[];
  /** The distinct pod specs. Pods refer to them by index, because replicas share one spec. */
  readonly specs: readonly PodSpec[];
  readonly webhooks: SnapshotSection<readonly PodWebhook[]>;
  readonly budgets: SnapshotSection<readonly PodDisruptionBudgetFacts[]>;
}

/** Resource amounts by resource name. CPU is in millicores, and memory is in bytes. */
export type ResourceAmounts = Readonly<Record<string, number>>;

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
  readonly allocatable: ResourceAmounts;
  readonly isReady: boolean;
  readonly isCordoned: boolean;
  /** Set if a cloud provider manages the node. It deletes the Node and its pods if the instance no longer exists. */
  readonly isInCloud?: true;
}

export interface WorkloadFacts {
  readonly kind: string;
  /** The workload, as "<namespace>/<name>". */
  readonly name: string;
  /** Set for workloads that matter only because they use up resources: Jobs, the control plane and holdfast's own pods. */
  readonly isIgnored?: true;
  /** Set if its pods are not restarted, such as a virtual machine or the steps of a workflow. They are no replicas of each other. */
  readonly runsOnce?: true;
  /** Set for the kind Pod if that pod is the controller of these pods, as a Spark driver is. Otherwise they have no controller. */
  readonly isOwnedByPod?: true;
  /** The node to which the workload's pod template is pinned, if any. */
  readonly nodeName?: string | undefined;
  /** The reason why the pod template could not be read. It is then unknown whether the template names a node. */
  readonly unreadTemplate?: string;
  /** How many pods the workload should have. Absent for pods without a controller, for pods that run to completion, and in older journals. */
  readonly wanted?: number;
  readonly pods: readonly PodFacts[];
}

export interface PodFacts {
  /** The pod's name, without its namespace. */
  readonly name: string;
  /** The pod's node. Absent while the pod is not scheduled. */
  readonly node?: string | undefined;
  readonly isReady: boolean;
  readonly isEnding?: true;
  /** Set in the phase Pending, in which no disruption budget protects a pod. */
  readonly isPending?: true;
  /** Set if the pod is not ready, and too old for a recent drain to be the reason. */
  readonly isLongUnready?: true;
  readonly spec: number;
  /** The volumes that keep data beyond the life of the pod. */
  readonly volumes?: readonly PodVolume[];
  /** When the pod was created, in milliseconds since 1970. Absent in older journals. */
  readonly createdMs?: number;
  /** Only `lint --without` finds this out, and only for the pods on the hosts in its question. */
  readonly admission?: PodAdmission;
}

/**
 * Whether the API admits the replacement of a pod. `admitted` and `refused` are answers of the apiserver. Without such an answer, the
 * outcome is `doubtful` if there is a reason to expect a refusal, and `unchecked` otherwise.
 */
export type PodAdmission =
  | {
      readonly outcome: 'admitted';
      /** Set if a quota has room for the replacement only after the pod has terminated. */
      readonly needsFreedQuota?: true;
    }
  | { readonly outcome: 'refused' | 'doubtful' | 'unchecked'; readonly because: string };

export interface PodVolume extends Pick<NodeConstraints, 'nodeTerms'> {
  /** Set if no other node can use the volume until this pod has terminated. */
  readonly isExclusive?: true;
  /** The nodes that serve the volume over the network, such as an NFS server. Absent if a machine that is no node serves it too. */
  readonly servedBy?: readonly string[];
  /** The folder with the volume's data, if each node has its own folder with that path. */
  readonly hostPath?: string;
  /** The CSI driver, if the API does not show where the driver keeps the data. */
  readonly driver?: string;
  /** The reason why the volume could not be read. It is then unknown which nodes can use the volume. */
  readonly unread?: string;
}

/** A term of required affinity or anti-affinity to other pods. */
export interface PodAffinityTerm {
  /** The pods that the term applies to. If the selector is absent, the term matches no pod. */
  readonly selector?: LabelSelector | undefined;
  /** The namespaces that the term applies to. Absent means all namespaces. */
  readonly namespaces?: readonly string[] | undefined;
  readonly topologyKey: string;
}

/** A topology spread constraint with DoNotSchedule. */
export interface SpreadConstraint extends PodAffinityTerm {
  readonly maxSkew: number;
  readonly minDomains: number;
  /**
   * Whether the constraint counts only nodes that match the pod's node selectors. `honoursTaints` is the equivalent for tolerated taints.
   */
  readonly honoursSelectors: boolean;
  readonly honoursTaints: boolean;
}

export interface PodSpec extends Omit<NodeConstraints, 'nodeName'> {
  readonly namespace: string;
  readonly labels: Labels;
  /** The pod's resource requests, including 1 of the resource `pods`. */
  readonly requests: ResourceAmounts;
  readonly tolerations: readonly Toleration[];
  readonly affinity: readonly PodAffinityTerm[];
  readonly antiAffinity: readonly PodAffinityTerm[];
  readonly spread: readonly SpreadConstraint[];
  /** The host ports that the pod uses, such as "TCP/80". */
  readonly hostPorts: readonly string[];
  readonly priority: number;
  readonly preempts: boolean;
  /** The longest initial delay among the probes of the pod's containers. */
  readonly delayMs: number;
  /** The reason why holdfast cannot predict where the pod would run, such as "it uses the scheduler volcano". */
  readonly unsupported?: string | undefined;
  /** The objects without which the API admits no such pod, by their kind, such as `{ ServiceAccount: 'shop/web' }`. */
  readonly references?: Readonly<Record<string, string>>;
}

/** An admission webhook that runs in the cluster and must respond before pods can be created. */
export interface PodWebhook {
  readonly name: string;
  /** The namespaces whose pods the webhook applies to. Absent if they are unknown. */
  readonly namespaces?: readonly string[] | undefined;
  readonly selector?: LabelSelector | undefined;
  /** Whether the webhook has matchConditions, which holdfast does not evaluate. */
  readonly isConditional: boolean;
  /** The ready pods that serve the webhook, as "<namespace>/<name>". Absent if they are unknown. */
  readonly backends?: readonly string[] | undefined;
}

/** A PodDisruptionBudget. Older journals lack the optional fields. */
export interface PodDisruptionBudgetFacts {
  readonly namespace: string;
  readonly name: string;
  readonly selector: LabelSelector;
  readonly desiredHealthy: number;
  readonly expectedPods?: number;
  /** The number of evictions that the API would allow now. It is 0 if Kubernetes cannot count the pods, whatever the budget needs. */
  readonly disruptionsAllowed?: number;
  /** Set for `unhealthyPodEvictionPolicy: AlwaysAllow`. */
  readonly evictsUnready?: true;
}

/** The ways to the Services of a cluster, and what can refuse a drain apart from budgets. */
export interface ClusterRoutes {
  readonly services: readonly ServiceFacts[];
  /** The admission webhooks that are asked about evictions. */
  readonly evictionWebhooks: readonly string[];
}

export interface ServiceFacts {
  /** The Service, as "<namespace>/<name>". */
  readonly name: string;
  /** The endpoints that serve. `pod` is "<namespace>/<name>", and `node` is absent for an endpoint outside the cluster. */
  readonly endpoints: readonly { readonly node?: string | undefined; readonly pod?: string | undefined }[];
  /** Set if its selector names one pod of a StatefulSet. Any other Service can follow a role, such as "primary", from pod to pod. */
  readonly namesPod?: true;
  /** The nodes whose addresses are the Service's external addresses. Absent unless every external address belongs to a node. */
  readonly exposedBy?: readonly string[] | undefined;
}

export const UNREACHABLE_TAINT_KEY = 'node.kubernetes.io/unreachable';
export const CORDON_TAINT: Taint = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };

/** Whether each pod of this owner kind belongs to one fixed node. Longhorn runs an InstanceManager on every node. */
export function isPerNodeKind(kind: string): boolean {
  return ['DaemonSet', 'Node', 'InstanceManager'].includes(kind);
}

/** Whether Kubernetes itself replaces the long-running pods of this owner kind, from a pod template. */
export function isTemplatedKind(kind: string): boolean {
  return ['Deployment', 'ReplicaSet', 'ReplicationController', 'StatefulSet'].includes(kind);
}

export function mapPods(
  cluster: ClusterPods,
  change: (pod: PodFacts, workload: WorkloadFacts) => PodFacts,
): ClusterPods {
  const workloads = cluster.workloads.map((one) => ({
    ...one,
    pods: one.pods.map((pod) => change(pod, one)),
  }));
  return { ...cluster, workloads };
}

export function isPodServing({ isReady, isEnding }: PodFacts): boolean {
  return isReady && !isEnding;
}

/** Returns the first toleration that matches the taint, because Kubernetes also uses the first match. */
export function findToleration({ tolerations }: PodSpec, taint: Taint): Toleration | undefined {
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
