// The small pod that the probe `new-pod` creates again and again (measure/prober/programs/new-pod.ts).
import type { V1Pod } from '@kubernetes/client-node';
import type { NewPodProbeConfig } from '../probes/protocol.ts';

const NAMESPACE = 'holdfast';
export const NEW_PODS_API_PATH = `/api/v1/namespaces/${NAMESPACE}/pods`;
const PURPOSE_LABEL = 'holdfast.purpose';
const NEW_POD_PURPOSE = 'new-pod';
export const NEW_POD_LABEL_SELECTOR = `${PURPOSE_LABEL}=${NEW_POD_PURPOSE}`;
const NEW_POD_NAME_PREFIX = 'holdfast-new-pod-';
/** The pod's deadline ends it after this time, even if holdfast can no longer delete it. */
const POD_DEADLINE_S = 120;
/** Kubernetes' pause images run as this user too. */
const NON_ROOT_USER_ID = 65_535;
/** Without a request, a pod gets a five-hundredth of a busy node, and its start would measure that instead of the control plane. */
const RESOURCES = { requests: { cpu: '25m' } };

export function belongsToNewPodProbe(namespace: string, name: string): boolean {
  return namespace === NAMESPACE && name.startsWith(NEW_POD_NAME_PREFIX);
}

export function newPodName(suffix: string): string {
  return `${NEW_POD_NAME_PREFIX}${suffix}`;
}

/** Returns a pod that meets the restricted Pod Security Standard. It has an owner so that it does not block `kubectl drain`. */
export function newPodManifest(name: string, { image, owner }: NewPodProbeConfig): V1Pod {
  const securityContext = {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    runAsNonRoot: true,
    runAsUser: NON_ROOT_USER_ID,
    seccompProfile: { type: 'RuntimeDefault' },
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      labels: { [PURPOSE_LABEL]: NEW_POD_PURPOSE },
      ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', ...owner, controller: true }],
    },
    spec: {
      activeDeadlineSeconds: POD_DEADLINE_S,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 0,
      containers: [
        { name: 'pod', image, imagePullPolicy: 'IfNotPresent', resources: RESOURCES, securityContext },
      ],
    },
  };
}
