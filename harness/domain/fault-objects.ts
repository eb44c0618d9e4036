// Kinds of objects that faults create in the API. The fingerprint of a cluster contains those that are left.

export const FAULT_OBJECTS = {
  webhook: {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    resource: 'validatingwebhookconfigurations',
  },
  binding: {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    resource: 'clusterrolebindings',
  },
} as const;

/** All of them have this label. */
export const FAULT_LABEL = { name: 'holdfast.purpose', value: 'fault' } as const;
