// Captures the state of a cluster before and after a scenario: normalized text for everything that must stay unchanged, and start times
// that reveal restarts.
import type { V1ClusterRoleBinding, V1Node } from '@kubernetes/client-node';
import pRetry from 'p-retry';
import { listObjectsAtPath, listNodes, ApiStatusError, ignoreHttpStatus } from '../../kube/calls.ts';
import { CONTROL_PLANE_PODS_KEY } from '../../domain/control-plane-pods.ts';
import { FAULT_LABEL, FAULT_OBJECT_KINDS } from '../../domain/fault-objects.ts';
import type { FingerprintTaken, HostVitalsEvent } from '../../record/events.ts';
import type { Cluster } from '../cluster.ts';
import { type HostStates, readHostStates } from './host-state.ts';
import { hasReadyCondition } from './readiness.ts';

/** @param hosts recent host states to reuse; by default, the hosts are inspected now */
export async function takeFingerprint(
  cluster: Cluster,
  hosts?: HostStates,
): Promise<Pick<FingerprintTaken, 'parts'> & Pick<HostVitalsEvent, 'lives'>> {
  const [clusterParts, states] = await Promise.all([
    // A cluster that has just recovered may time out once. The read is retried, because a missing fingerprint makes the whole scenario
    // invalid.
    pRetry(() => fingerprintCluster(cluster), { retries: 2, minTimeout: 500 }),
    hosts ?? readHostStates(cluster.testbed),
  ]);
  const hostParts = [...states].flatMap(([name, { parts }]) =>
    Object.entries(parts).map(([aspect, text]) => [`${name} ${aspect}`, text] as const),
  );
  const lives = [...states].map(([name, state]) => [name, state.lives] as const);
  return { parts: { ...Object.fromEntries(hostParts), ...clusterParts }, lives: Object.fromEntries(lives) };
}

async function fingerprintCluster(cluster: Cluster): Promise<Record<string, string>> {
  const [nodes, pods, etcd, logapi, dns, faultObjects] = await Promise.all([
    listNodes(cluster),
    cluster.controlPlanePods(),
    cluster.etcdHealthy(),
    cluster.topology.cluster.hasWorkload ? cluster.logapiReplicas() : undefined,
    cluster.dnsReplicas(),
    listFaultObjects(cluster),
  ]);
  const ready = nodes
    .filter(({ status }) => hasReadyCondition(status))
    .map(({ metadata }) => metadata?.name ?? '');
  return {
    'cluster nodes Ready': ready.sort().join('\n'),
    'cluster nodes cordoned or tainted': nodes.flatMap(describeCordonAndTaints).sort().join('\n'),
    [CONTROL_PLANE_PODS_KEY]: pods.ready.join('\n'),
    'cluster etcd members healthy': [...etcd].sort().join('\n'),
    'cluster objects of faults': faultObjects.join('\n'),
    ...(logapi && { 'cluster logapi replicas': `${logapi.available} of ${logapi.wanted}` }),
    ...(dns && { 'cluster kube-dns replicas': `${dns.available} of ${dns.wanted}` }),
  };
}

/**
 * Lists the API objects that faults have created. A kind is skipped if the release lacks it, or if the user may not list it and so cannot
 * inject its faults either.
 */
async function listFaultObjects(cluster: Cluster): Promise<readonly string[]> {
  const selector = `labelSelector=${FAULT_LABEL.name}%3D${FAULT_LABEL.value}`;
  const found = await Promise.all(
    Object.values(FAULT_OBJECT_KINDS).map(async ({ apiVersion, resource }) => {
      const path = `/apis/${apiVersion}/${resource}?${selector}`;
      try {
        const objects = await listObjectsAtPath<V1ClusterRoleBinding>(cluster, path).catch(
          ignoreHttpStatus(404),
        );
        return (objects ?? []).map(({ metadata }) => `${resource}/${metadata?.name ?? ''}`);
      } catch (thrown) {
        if (!(thrown instanceof ApiStatusError) || thrown.answer.status !== 403) throw thrown;
        return [`${resource}: not checked, because listing them is forbidden`];
      }
    }),
  );
  return found.flat().sort();
}

/** Describes a node's cordon and taints, except the taints that Kubernetes sets itself (such as node.kubernetes.io/not-ready). */
function describeCordonAndTaints({ metadata, spec }: V1Node): readonly string[] {
  const taints = (spec?.taints ?? []).filter(({ key }) => !key.startsWith('node.kubernetes.io/'));
  return [
    ...(spec?.unschedulable ? ['cordoned'] : []),
    ...taints.map(({ key, value = '', effect }) => `${key}=${value}:${effect}`),
  ].map((restriction) => `${metadata?.name ?? ''} ${restriction}`);
}
