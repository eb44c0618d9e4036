/**
 * The capabilities of a cluster that probes measure. "node-api" and "pod-api" are the API as kubelets and pods reach it, "own" stands for
 * user-defined probes, and "control" measures the prober itself.
 */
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

export type ProbedCapability = (typeof CAPABILITIES)[number];

/** The capabilities that clients use through the VIP. */
export const CAPABILITIES_THROUGH_VIP: ReadonlySet<ProbedCapability | undefined> = new Set([
  'api',
  'api-read',
  'api-write',
  'api-watch',
]);

/** The name under which a user sets a limit for all workloads that no fault was aimed at. */
export const BYSTANDERS_LIMIT_SUBJECT = 'bystanders';

/** The subject of a limit for the gaps in each node's heartbeat. */
export const NODES_LIMIT_SUBJECT = 'nodes';

/** The subjects that no probe measures, and that have only outages. */
export const WATCHED_LIMIT_SUBJECTS: readonly string[] = [BYSTANDERS_LIMIT_SUBJECT, NODES_LIMIT_SUBJECT];

/** The subject of a limit for all that a client needs from the API: to connect, to read and to write. */
export const API_ACCESS_SUBJECT = 'api-access';
export const API_ACCESS_CAPABILITIES: ReadonlySet<ProbedCapability | undefined> = new Set([
  'api',
  'api-read',
  'api-write',
]);

/** The default limit on `api-access`, which is the shortest usual grace period of a node. */
export const DEFAULT_API_OUTAGE_MS = 40_000;
