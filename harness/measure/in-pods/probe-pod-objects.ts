// The Kubernetes objects that run the probe pods in the namespace of a `holdfast watch`.
import type { V1DaemonSet, V1Job } from '@kubernetes/client-node';
import { affinityForNodes } from '../../domain/workloads/node-affinity.ts';

export const PROBE_PODS_NAME = 'holdfast-probes';
/** The name of the ConfigMap that holds the prober program. */
export const PROBER_CONFIG_MAP = 'prober';
const PROBE_POD_PORT = 8080;
/**
 * Kubernetes removes the probe pods if holdfast has not extended their deadline for this long. A longer API outage therefore also removes
 * them.
 */
const PROBE_POD_TTL_S = 3_600;

/** This Service selects all probe pods, so it works as long as one pod is reachable. */
export const PROBE_POD_SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: PROBE_PODS_NAME },
  spec: { selector: { app: PROBE_PODS_NAME }, ports: [{ port: PROBE_POD_PORT }] },
};

/**
 * Returns a patch that extends the deadline of the expiry Job.
 * @param ageS the current age of the Job
 */
export function deadlineExtensionPatch(ageS: number): object {
  return { spec: { activeDeadlineSeconds: Math.round(ageS) + PROBE_POD_TTL_S } };
}

/**
 * Returns a Job without pods that owns the DaemonSet. At the Job's deadline, Kubernetes deletes the Job and everything that it owns. A
 * DaemonSet has no deadline of its own, and pods without an owner would block `kubectl drain`.
 */
export function expiryJob(): V1Job {
  const containers = [{ name: 'none', image: 'none' }];
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: PROBE_PODS_NAME },
    spec: {
      parallelism: 0,
      ttlSecondsAfterFinished: 0,
      activeDeadlineSeconds: PROBE_POD_TTL_S,
      template: { spec: { restartPolicy: 'Never', containers } },
    },
  };
}

export interface DaemonSetOptions {
  readonly image: string;
  readonly nodes: readonly string[];
  readonly ownerUid: string;
}

/** The probe pods belong to a DaemonSet so that they stay on nodes that are drained. */
export function probeDaemonSet({ image, nodes, ownerUid }: DaemonSetOptions): V1DaemonSet {
  const owner = { apiVersion: 'batch/v1', kind: 'Job', name: PROBE_PODS_NAME, uid: ownerUid };
  const container = {
    name: 'prober',
    image,
    command: ['node', '/holdfast/pod.mjs'],
    env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    resources: { requests: { cpu: '50m', memory: '64Mi' }, limits: { memory: '256Mi' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: PROBER_CONFIG_MAP, mountPath: '/holdfast', readOnly: true }],
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: PROBE_PODS_NAME, ownerReferences: [owner] },
    spec: {
      selector: { matchLabels: { app: PROBE_PODS_NAME } },
      template: {
        metadata: { labels: { app: PROBE_PODS_NAME } },
        spec: {
          affinity: affinityForNodes(nodes),
          tolerations: [{ operator: 'Exists' }],
          terminationGracePeriodSeconds: 0,
          containers: [container],
          volumes: [{ name: PROBER_CONFIG_MAP, configMap: { name: PROBER_CONFIG_MAP } }],
        },
      },
    },
  };
}

/** The image name includes the Docker Hub registry, because CRI-O may refuse names without a registry. */
export const PROBE_IMAGE = 'docker.io/library/node:26-alpine';
