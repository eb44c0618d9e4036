/** What clients do with a cluster. own: probes of the user; control: the measurement itself. */
export const CAPABILITIES = [
  'api',
  'api-read',
  'api-write',
  'api-watch',
  'api-latency',
  'apiserver',
  'etcd',
  'service',
  'dns',
  'scheduling',
  'own',
  'control',
] as const;

export type Capability = (typeof CAPABILITIES)[number];
