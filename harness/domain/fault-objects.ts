// The kinds of API objects that faults create. A cluster's fingerprint lists any such objects that were left behind.

export const FAULT_OBJECT_KINDS = {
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

/** Every API object that a fault creates has this label. */
export const FAULT_LABEL = { name: 'holdfast.purpose', value: 'fault' } as const;
