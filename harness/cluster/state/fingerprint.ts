// Captures the state of a cluster before and after a scenario: normalized text for everything that must stay unchanged, and start times
// that reveal restarts.
import type { V1ClusterRoleBinding, V1Node } from '@kubernetes/client-node';
import pRetry from 'p-retry';
import { listAt, listNodes, StatusError, unless } from '../../kube/calls.ts';
import { CONTROL_PLANE_PODS } from '../../domain/control-plane-pods.ts';
import { FAULT_LABEL, FAULT_OBJECTS } from '../../domain/fault-objects.ts';
import type { FingerprintTaken, VitalsTaken } from '../../record/events.ts';
import type { Cluster } from '../cluster.ts';
import { type HostStates, inspectHosts } from './host-state.ts';
import { isReady } from './readiness.ts';

/** @param hosts recent host states to reuse; by default, the hosts are inspected now */
export async function takeFingerprint(
  cluster: Cluster,
  hosts?: HostStates,
): Promise<Pick<FingerprintTaken, 'parts'> & Pick<VitalsTaken, 'lives'>> {
  const [ofCluster, states] = await Promise.all([
    // A cluster that has just recovered may time out once. The read is retried, because a missing fingerprint makes the whole scenario
    // invalid.
    pRetry(() => fingerprintCluster(cluster), { retries: 2, minTimeout: 500 }),
    hosts ?? inspectHosts(cluster.testbed),
  ]);
  const ofHosts = [...states].flatMap(([name, { parts }]) =>
    Object.entries(parts).map(([aspect, text]) => [`${name} ${aspect}`, text] as const),
  );
  const lives = [...states].map(([name, state]) => [name, state.lives] as const);
  return { parts: { ...Object.fromEntries(ofHosts), ...ofCluster }, lives: Object.fromEntries(lives) };
}

async function fingerprintCluster(cluster: Cluster): Promise<Record<string, string>> {
  const [nodes, pods, etcd, logapi, dns, ofFaults] = await Promise.all([
    listNodes(cluster),
    cluster.controlPlanePods(),
    cluster.etcdHealthy(),
    cluster.topology.cluster.hasWorkload ? cluster.logapiReplicas() : undefined,
    cluster.dnsReplicas(),
    objectsOfFaults(cluster),
  ]);
  const ready = nodes.filter(({ status }) => isReady(status)).map(({ metadata }) => metadata?.name ?? '');
  return {
    'cluster nodes Ready': ready.sort().join('\n'),
    'cluster nodes cordoned or tainted': nodes.flatMap(restrictionsOf).sort().join('\n'),
    [CONTROL_PLANE_PODS]: pods.ready.join('\n'),
    'cluster etcd members healthy': [...etcd].sort().join('\n'),
    'cluster objects of faults': ofFaults.join('\n'),
    ...(logapi && { 'cluster logapi replicas': `${logapi.available} of ${logapi.wanted}` }),
    ...(dns && { 'cluster kube-dns replicas': `${dns.available} of ${dns.wanted}` }),
  };
}

/**
 * Lists the API objects that faults have created. A kind is skipped if the release lacks it, or if the user may not list it and so cannot
 * inject its faults either.
 */
async function objectsOfFaults(cluster: Cluster): Promise<readonly string[]> {
  const selector = `labelSelector=${FAULT_LABEL.name}%3D${FAULT_LABEL.value}`;
  const found = await Promise.all(
    Object.values(FAULT_OBJECTS).map(async ({ apiVersion, resource }) => {
      const path = `/apis/${apiVersion}/${resource}?${selector}`;
      try {
        const objects = await listAt<V1ClusterRoleBinding>(cluster, path).catch(unless(404));
        return (objects ?? []).map(({ metadata }) => `${resource}/${metadata?.name ?? ''}`);
      } catch (thrown) {
        if (!(thrown instanceof StatusError) || thrown.answer.status !== 403) throw thrown;
        return [`${resource}: not checked, because listing them is forbidden`];
      }
    }),
  );
  return found.flat().sort();
}

/** Describes a node's cordon and taints, except the taints that Kubernetes sets itself (such as node.kubernetes.io/not-ready). */
function restrictionsOf({ metadata, spec }: V1Node): readonly string[] {
  const taints = (spec?.taints ?? []).filter(({ key }) => !key.startsWith('node.kubernetes.io/'));
  return [
    ...(spec?.unschedulable ? ['cordoned'] : []),
    ...taints.map(({ key, value = '', effect }) => `${key}=${value}:${effect}`),
  ].map((restriction) => `${metadata?.name ?? ''} ${restriction}`);
}
