// Reads the leases and PodDisruptionBudgets of a cluster's workloads for lint.
import type * as k8s from '@kubernetes/client-node';
import { listAt, unless } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import { ALL_LEASES, isWorkloadLease, type RenewedObject } from '../../domain/heartbeats.ts';
import type { PodBudget } from '../../domain/pods.ts';
import type { Sections, Unread } from '../../domain/snapshot.ts';

interface Lease {
  readonly metadata: k8s.V1ObjectMeta;
  readonly spec?: RenewedObject['spec'];
}

const BUDGETS = '/apis/policy/v1/poddisruptionbudgets';
/** A lease that has not been renewed for this long is treated as abandoned. */
const RENEWED_MS = 600_000;

function nameOf({ namespace = '', name = '' }: k8s.V1ObjectMeta = {}): string {
  return `${namespace}/${name}`;
}

/** Maps label prefixes to the operators that set them. These operators move their own pods when a node is cordoned. */
const OPERATORS: Readonly<Record<string, string>> = {
  'longhorn.io/': 'Longhorn',
  'cnpg.io/': 'CloudNativePG',
  'strimzi.io/': 'Strimzi',
  'kubevirt.io/': 'KubeVirt',
  'spilo-role': 'the Postgres operator',
};

function operatorOf({ metadata, spec }: k8s.V1PodDisruptionBudget): string | undefined {
  const labels = Object.keys(spec?.selector?.matchLabels ?? {});
  const [, known] =
    Object.entries(OPERATORS).find(([prefix]) => labels.some((one) => one.startsWith(prefix))) ?? [];
  const isOfRook = metadata?.name?.startsWith('rook-ceph-osd');
  return known ?? (isOfRook ? 'Rook' : undefined);
}

export async function readLeasesAndBudgets(api: Api): Promise<Exclude<Sections['workloads'], Unread>> {
  // Old Kubernetes releases have neither leases nor PodDisruptionBudgets, and return HTTP 404.
  const [leases = [], budgets = []] = await Promise.all([
    listAt<Lease>(api, ALL_LEASES).catch(unless(404)),
    listAt<k8s.V1PodDisruptionBudget>(api, BUDGETS).catch(unless(404)),
  ]);
  const held = leases.flatMap(({ metadata, spec = {} }) => {
    const { holderIdentity, renewTime = '', leaseDurationSeconds: durationS } = spec;
    const isHeld = holderIdentity && Date.now() - Date.parse(renewTime) < RENEWED_MS;
    return isHeld && durationS && isWorkloadLease(metadata.name ?? '')
      ? { name: nameOf(metadata), durationS }
      : [];
  });
  const known = budgets.flatMap((budget) => {
    if (!budget.status) return [];
    const { expectedPods, desiredHealthy, currentHealthy } = budget.status;
    return {
      name: nameOf(budget.metadata),
      expectedPods,
      desiredHealthy,
      currentHealthy,
      operator: operatorOf(budget),
    };
  });
  return { leases: held, budgets: known };
}

/**
 * Reads the PodDisruptionBudgets, except those of operators. An operator uses its budget to control drains, so the budget does not show
 * what the workload needs.
 */
export async function readPodBudgets(api: Api): Promise<readonly PodBudget[]> {
  const budgets = (await listAt<k8s.V1PodDisruptionBudget>(api, BUDGETS).catch(unless(404))) ?? [];
  return budgets.flatMap((budget) => {
    const { metadata: { namespace = '', name = '' } = {}, spec: { selector } = {}, status } = budget;
    return selector && status && operatorOf(budget) === undefined
      ? { namespace, name, selector, desiredHealthy: status.desiredHealthy }
      : [];
  });
}
