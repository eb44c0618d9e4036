/** What clients do with a cluster. node-api, pod-api: the API as kubelets and pods reach it; own: probes of the user; control: the measurement itself. */
export const CAPABILITIES = [
  'api',
  'api-read',
  'api-write',
  'api-watch',
  'api-latency',
  'node-api',
  'pod-api',
  'apiserver',
  'etcd',
  'service',
  'dns',
  'scheduling',
  'own',
  'control',
] as const;

export type Capability = (typeof CAPABILITIES)[number];

/** What clients do with the API through the VIP. */
export const THROUGH_VIP: ReadonlySet<Capability | undefined> = new Set([
  'api',
  'api-read',
  'api-write',
  'api-watch',
]);

/** The subject of a limit for all workloads that no fault was aimed at. */
export const BYSTANDERS = 'bystanders';
