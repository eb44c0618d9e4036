// Reads the leases and PodDisruptionBudgets of a cluster's workloads for lint.
import type * as k8s from '@kubernetes/client-node';
import { listObjectsAtPath, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { NON_NODE_LEASES_PATH, isWorkloadLease, type LeaseLikeObject } from '../../domain/heartbeats.ts';
import type { PodDisruptionBudgetFacts } from '../../domain/workloads/pods.ts';
import type { SnapshotSections, UnreadReason } from '../../domain/snapshot.ts';

interface LeaseObject {
  readonly metadata: k8s.V1ObjectMeta;
  readonly spec?: LeaseLikeObject['spec'];
}

const DISRUPTION_BUDGETS_PATH = '/apis/policy/v1/poddisruptionbudgets';
/** A lease that has not been renewed for this long is treated as abandoned. */
const MAX_LEASE_AGE_MS = 600_000;

function namespacedName({ namespace = '', name = '' }: k8s.V1ObjectMeta = {}): string {
  return `${namespace}/${name}`;
}

/** Maps label prefixes to the operators that set them. These operators move their own pods when a node is cordoned. */
const OPERATOR_BY_LABEL_PREFIX: Readonly<Record<string, string>> = {
  'longhorn.io/': 'Longhorn',
  'cnpg.io/': 'CloudNativePG',
  'strimzi.io/': 'Strimzi',
  'kubevirt.io/': 'KubeVirt',
  'spilo-role': 'the Postgres operator',
};

function operatorManagingBudget({ metadata, spec }: k8s.V1PodDisruptionBudget): string | undefined {
  const labels = Object.keys(spec?.selector?.matchLabels ?? {});
  const [, known] =
    Object.entries(OPERATOR_BY_LABEL_PREFIX).find(([prefix]) =>
      labels.some((one) => one.startsWith(prefix)),
    ) ?? [];
  const isRookBudget = metadata?.name?.startsWith('rook-ceph-osd');
  return known ?? (isRookBudget ? 'Rook' : undefined);
}

export async function readLeasesAndBudgets(
  api: KubeApi,
): Promise<Exclude<SnapshotSections['workloads'], UnreadReason>> {
  // Old Kubernetes releases have neither leases nor PodDisruptionBudgets, and return HTTP 404.
  const [leases = [], budgets = []] = await Promise.all([
    listObjectsAtPath<LeaseObject>(api, NON_NODE_LEASES_PATH).catch(ignoreHttpStatus(404)),
    listObjectsAtPath<k8s.V1PodDisruptionBudget>(api, DISRUPTION_BUDGETS_PATH).catch(ignoreHttpStatus(404)),
  ]);
  const held = leases.flatMap(({ metadata, spec = {} }) => {
    const { holderIdentity, renewTime = '', leaseDurationSeconds: durationS } = spec;
    const isHeld = holderIdentity && Date.now() - Date.parse(renewTime) < MAX_LEASE_AGE_MS;
    return isHeld && durationS && isWorkloadLease(metadata.name ?? '')
      ? { name: namespacedName(metadata), durationS }
      : [];
  });
  const known = budgets.flatMap((budget) => {
    if (!budget.status) return [];
    const { expectedPods = 0, desiredHealthy = 0, currentHealthy = 0 } = budget.status;
    return {
      name: namespacedName(budget.metadata),
      expectedPods,
      desiredHealthy,
      currentHealthy,
      operator: operatorManagingBudget(budget),
    };
  });
  return { leases: held, budgets: known };
}

export async function readPodBudgets(api: KubeApi): Promise<readonly PodDisruptionBudgetFacts[]> {
  const budgets =
    (await listObjectsAtPath<k8s.V1PodDisruptionBudget>(api, DISRUPTION_BUDGETS_PATH).catch(
      ignoreHttpStatus(404),
    )) ?? [];
  return budgets.flatMap(({ metadata: { namespace = '', name = '', generation = 0 } = {}, spec, status }) => {
    if (!spec?.selector) return [];
    // The API refuses evictions until the controller has seen the present version of the budget.
    const isCurrent = (status?.observedGeneration ?? 0) >= generation;
    return {
      namespace,
      name,
      selector: spec.selector,
      desiredHealthy: status?.desiredHealthy ?? 0,
      expectedPods: status?.expectedPods ?? 0,
      disruptionsAllowed: isCurrent ? (status?.disruptionsAllowed ?? 0) : 0,
      ...(spec.unhealthyPodEvictionPolicy === 'AlwaysAllow' && { evictsUnready: true }),
    };
  });
}
