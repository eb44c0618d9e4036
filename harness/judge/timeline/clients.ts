// The kinds of client, and their names in results and reports. The fields of a probe decide its kind, never its name.
import { API_ACCESS_CAPABILITIES, type ProbedCapability } from '../../record/capabilities.ts';
import type { ScenarioResult } from '../result/result.ts';
import type { Violation, ViolationSubject } from '../result/violations.ts';
import type { ClientImpact } from '../result/impact.ts';

/** In the order in which reports prefer them. The other capabilities only help to explain outages. */
const CLIENT_NAMES: Readonly<Partial<Record<ProbedCapability, string>>> = {
  api: 'API',
  'api-read': 'API reads',
  'api-write': 'API writes',
  'api-watch': 'API watches',
  'api-latency': 'slow answers',
  'node-api': 'API for kubelets',
  'pod-api': 'API for pods',
  scheduling: 'new pods',
  service: 'service',
  dns: 'DNS',
};

export const OPEN_CONNECTIONS = 'API on open connections';
export const HEARTBEATS = 'heartbeats of nodes';

const VIOLATION_SUBJECT_NAMES: Readonly<Partial<Record<ViolationSubject, string>>> = {
  takeover: 'takeover of the VIP',
  'two holders': 'two holders of the VIP',
  nodes: HEARTBEATS,
  survivor: 'the host that took over',
};

interface ProbeFields {
  readonly name: string;
  readonly capability?: ProbedCapability | undefined;
  readonly connection?: string | undefined;
  readonly partOf?: string | undefined;
  readonly authenticated?: boolean | undefined;
}

/** `watch` measures the API from pods through its Service, which only the credentials tell from any other Service. */
export function clientCapabilityOf({ capability, authenticated }: ProbeFields): ProbedCapability | undefined {
  return capability === 'service' && authenticated ? 'pod-api' : capability;
}

export function isClientProbe({ capability }: ProbeFields): boolean {
  return capability === 'own' || (capability !== undefined && capability in CLIENT_NAMES);
}

/** Probes with the same name here are one client. Beside an application, "service" would be mistaken for one of its Services. */
export function clientName(
  probe: ProbeFields,
  { applicationWorkloads }: Pick<ScenarioResult, 'applicationWorkloads'> = {},
): string {
  const { name, connection, partOf = name } = probe;
  const capability = clientCapabilityOf(probe);
  if (capability === 'api' && connection === 'reused') return OPEN_CONNECTIONS;
  if (capability === 'service' && applicationWorkloads) return 'logapi';
  return (capability && CLIENT_NAMES[capability]) ?? partOf;
}

export function violationSubjectName(
  { probe, subject }: Pick<Violation, 'probe' | 'subject'>,
  result: ScenarioResult,
): string {
  const series = result.probes.find(({ name }) => name === probe);
  return series ? clientName(series, result) : (VIOLATION_SUBJECT_NAMES[subject] ?? subject);
}

export type SummaryColumn = 'api' | 'application';

/** Returns the column of the summary table that stands for a client, or undefined if the client appears in a note below the row. */
export function summaryColumnOf(
  capability: ClientImpact['capability'] | undefined,
  { applicationWorkloads }: Pick<ScenarioResult, 'applicationWorkloads'>,
): SummaryColumn | undefined {
  if (API_ACCESS_CAPABILITIES.has(capability)) return 'api';
  return capability === 'own' || (capability === 'service' && !applicationWorkloads)
    ? 'application'
    : undefined;
}
