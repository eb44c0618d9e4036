// The objects of the probe pods in the namespace of a watch.
import type { V1DaemonSet, V1Job } from '@kubernetes/client-node';
import { onlyOn } from '../../domain/node-affinity.ts';

export const NAME = 'holdfast-probes';
/** ConfigMap with the prober. */
export const PROGRAM = 'prober';
const PORT = 8080;
/** Without a sign of life from holdfast for this long, Kubernetes removes the pods. Longer outages of the API end them too. */
const LIFE_S = 3_600;

/** All probe pods answer it, so it works as long as one can be reached. */
export const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: NAME },
  spec: { selector: { app: NAME }, ports: [{ port: PORT }] },
};

/** @param ageS of the Job. @returns a change that prolongs its life */
export function prolonged(ageS: number): object {
  return { spec: { activeDeadlineSeconds: Math.round(ageS) + LIFE_S } };
}

/**
 * A Job without pods, which owns the others: at its deadline, Kubernetes deletes it with all that it owns. DaemonSets have no deadline
 * of their own, and pods without an owner would stop `kubectl drain`.
 */
export function timer(): V1Job {
  const containers = [{ name: 'none', image: 'none' }];
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: NAME },
    spec: {
      parallelism: 0,
      ttlSecondsAfterFinished: 0,
      activeDeadlineSeconds: LIFE_S,
      template: { spec: { restartPolicy: 'Never', containers } },
    },
  };
}

export interface DaemonSetOptions {
  readonly image: string;
  readonly nodes: readonly string[];
  readonly ownerUid: string;
}

/** Its pods stay on nodes that are drained. */
export function daemonSet({ image, nodes, ownerUid }: DaemonSetOptions): V1DaemonSet {
  const owner = { apiVersion: 'batch/v1', kind: 'Job', name: NAME, uid: ownerUid };
  const container = {
    name: 'prober',
    image,
    command: ['node', '/holdfast/pod.mjs'],
    env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    resources: { requests: { cpu: '50m', memory: '64Mi' }, limits: { memory: '256Mi' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: PROGRAM, mountPath: '/holdfast', readOnly: true }],
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: NAME, ownerReferences: [owner] },
    spec: {
      selector: { matchLabels: { app: NAME } },
      template: {
        metadata: { labels: { app: NAME } },
        spec: {
          affinity: onlyOn(nodes),
          tolerations: [{ operator: 'Exists' }],
          terminationGracePeriodSeconds: 0,
          containers: [container],
          volumes: [{ name: PROGRAM, configMap: { name: PROGRAM } }],
        },
      },
    },
  };
}

/** From Docker Hub. CRI-O may refuse names without a registry. */
export const PROBE_IMAGE = 'docker.io/library/node:22-alpine';
