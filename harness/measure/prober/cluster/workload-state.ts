// What a pod shows of its workload: the owner, and how its containers have ended.
import type { Workload } from '../../../record/workloads.ts';

interface Ending {
  readonly exitCode: number;
  readonly reason?: string;
  readonly startedAt?: string | null;
  readonly finishedAt?: string | null;
}

export interface ContainerStatus {
  readonly restartCount?: number;
  readonly state?: { readonly running?: { readonly startedAt?: string }; readonly terminated?: Ending };
  readonly lastState?: { readonly terminated?: Ending };
}

export interface WorkloadPod {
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
  readonly status?: {
    readonly containerStatuses?: readonly ContainerStatus[];
    /** Sidecars are among them. */
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly reason?: string;
    }[];
  };
}

/** Other checks judge these. */
const CONTROL_PLANE =
  /^(kube-apiserver|kube-controller-manager|(openshift-)?kube-scheduler|etcd(-manager-\w+)?|kube-vip(-ds)?|keepalived)$/;
/** After a life of this length, kubelet forgets earlier crashes too. */
const STABLE_MS = 600_000;
const LOOP_ALLOWANCE_MS = 30_000;

export function workloadOf(pod: WorkloadPod, nowMs = Date.now()): Workload | undefined {
  const {
    metadata: { namespace = '', labels = {} },
    spec,
    status,
  } = pod;
  if (spec?.restartPolicy !== 'Always' || /^holdfast($|-(watch|load|access))/.test(namespace))
    return undefined;
  const [kind, name] = ownerOf(pod);
  if (/^(kube-system$|openshift-)/.test(namespace) && kind !== 'Deployment' && CONTROL_PLANE.test(name))
    return undefined;

  const containers = [
    ...(status?.containerStatuses ?? []),
    ...(status?.initContainerStatuses ?? []).filter(({ restartCount }) => restartCount),
  ];
  const restarts = containers.reduce((sum, { restartCount = 0 }) => sum + restartCount, 0);
  const [last] = containers
    .flatMap(({ state, lastState }) => state?.terminated ?? lastState?.terminated ?? [])
    .sort((one, other) => (other.finishedAt ?? '').localeCompare(one.finishedAt ?? ''));
  const disruption = status?.conditions?.find(
    (one) => one.type === 'DisruptionTarget' && one.status === 'True',
  );
  return {
    owner: `${kind}/${name}`,
    revision: labels['pod-template-hash'] ?? labels['controller-revision-hash'],
    ...(restarts > 0 && { restarts }),
    ...(last && { ended: last.reason === 'OOMKilled' ? last.reason : `exit code ${last.exitCode}` }),
    ...(disruption && { disruption: disruption.reason }),
    ...(restarts > 1 && last?.finishedAt && isDueAgain(last, nowMs) && { loopedAt: last.finishedAt }),
  };
}

function ownerOf({
  metadata: { name = '', labels, ownerReferences },
  spec,
}: WorkloadPod): readonly [kind: string, name: string] {
  const owner = ownerReferences?.find(({ controller }) => controller);
  // kubelet appends the name of its node to static pods.
  if (!owner || owner.kind === 'Node') return ['Pod', name.replace(`-${spec?.nodeName ?? '/'}`, '')];
  const hash = `-${labels?.['pod-template-hash'] ?? '/'}`;
  return owner.kind === 'ReplicaSet' && owner.name.endsWith(hash)
    ? ['Deployment', owner.name.slice(0, -hash.length)]
    : [owner.kind, owner.name];
}

/** Its last life was short, and the present one is not much longer yet. "Unknown" is the end of its host. */
function isDueAgain({ startedAt, finishedAt, reason }: Ending, nowMs: number): boolean {
  const endedMs = Date.parse(finishedAt ?? '');
  const lifeMs = endedMs - Date.parse(startedAt ?? '');
  return reason !== 'Unknown' && lifeMs < STABLE_MS && nowMs - endedMs < 2 * lifeMs + LOOP_ALLOWANCE_MS;
}
