// The small pod that the probe `new-pod` creates again and again (measure/prober/programs/new-pod.ts).
import type { V1Pod } from '@kubernetes/client-node';
import type { NewPods } from '../probes/protocol.ts';

const NAMESPACE = 'holdfast';
export const PODS = `/api/v1/namespaces/${NAMESPACE}/pods`;
const LABEL = 'holdfast.purpose';
const PURPOSE = 'new-pod';
export const NEW_PODS = `${LABEL}=${PURPOSE}`;
const PREFIX = 'holdfast-new-pod-';
/** The pod's deadline ends it after this time, even if holdfast can no longer delete it. */
const LONGEST_S = 120;
/** Kubernetes' pause images run as this user too. */
const USER = 65_535;

export function isNewPod(namespace: string, name: string): boolean {
  return namespace === NAMESPACE && name.startsWith(PREFIX);
}

export function newPodName(suffix: string): string {
  return `${PREFIX}${suffix}`;
}

/** Returns a pod that meets the restricted Pod Security Standard. It has an owner so that it does not block `kubectl drain`. */
export function newPod(name: string, { image, owner }: NewPods): V1Pod {
  const securityContext = {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    runAsNonRoot: true,
    runAsUser: USER,
    seccompProfile: { type: 'RuntimeDefault' },
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      labels: { [LABEL]: PURPOSE },
      ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', ...owner, controller: true }],
    },
    spec: {
      activeDeadlineSeconds: LONGEST_S,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 0,
      containers: [{ name: 'pod', image, imagePullPolicy: 'IfNotPresent', securityContext }],
    },
  };
}
