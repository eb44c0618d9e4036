// Finds the workload that a pod belongs to.

export interface OwnedPod {
  readonly metadata: {
    readonly name?: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly {
      readonly kind: string;
      readonly name: string;
      readonly controller?: boolean;
    }[];
  };
  readonly spec?: { readonly nodeName?: string; readonly restartPolicy?: string };
}

/** These workloads do not count as applications, because other checks cover the control plane. */
const CONTROL_PLANE_WORKLOAD_NAME =
  /^(kube-apiserver|kube-controller-manager|(openshift-)?kube-scheduler|etcd(-manager-\w+)?|kube-vip(-ds)?|keepalived)$/;

/** Only static pods count as the balancer of the API, because a DaemonSet with such a name is usually an ingress. */
const BALANCER_POD_NAME = /^(haproxy|nginx)$/;

/** The API paths of the workload kinds that have a desired number of replicas. */
export const REPLICATED_WORKLOAD_PATHS = {
  Deployment: '/apis/apps/v1/deployments',
  StatefulSet: '/apis/apps/v1/statefulsets',
};

export function isHoldfastNamespace(namespace: string): boolean {
  return /^holdfast($|-(watch|load|access))/.test(namespace);
}

/** Whether the pod is meant to keep running and belongs neither to the control plane nor to holdfast. */
export function isApplicationPod(pod: OwnedPod): boolean {
  const { namespace = '' } = pod.metadata;
  if (pod.spec?.restartPolicy !== 'Always' || isHoldfastNamespace(namespace)) return false;
  const [kind, name] = owningWorkloadOf(pod);
  return !(
    /^(kube-system$|openshift-)/.test(namespace) &&
    kind !== 'Deployment' &&
    (CONTROL_PLANE_WORKLOAD_NAME.test(name) || (kind === 'Pod' && BALANCER_POD_NAME.test(name)))
  );
}

export function owningWorkloadOf({
  metadata: { name = '', labels, ownerReferences },
  spec,
}: OwnedPod): readonly [kind: string, name: string] {
  const owner = ownerReferences?.find(({ controller }) => controller);
  // The kubelet appends its node's name to the names of static pods.
  const nodeSuffix = `-${spec?.nodeName ?? '/'}`;
  if (!owner || owner.kind === 'Node')
    return ['Pod', name.endsWith(nodeSuffix) ? name.slice(0, -nodeSuffix.length) : name];
  const hash = `-${labels?.['pod-template-hash'] ?? '/'}`;
  return owner.kind === 'ReplicaSet' && owner.name.endsWith(hash)
    ? ['Deployment', owner.name.slice(0, -hash.length)]
    : [owner.kind, owner.name];
}
