// The display names of probes and violation subjects in the summary of a report.
import type { ProbeResult, ScenarioResult } from '../../judge/result.ts';
import type { Violation, ViolationSubject } from '../../judge/violations/schema.ts';
import type { ProbedCapability } from '../../record/capabilities.ts';

const CLIENT_NAME_BY_CAPABILITY: Readonly<Partial<Record<ProbedCapability, string>>> = {
  api: 'API',
  'api-read': 'API reads',
  'api-write': 'API writes',
  'api-watch': 'API watches',
  'api-latency': 'API latency',
  'node-api': 'API for kubelets',
  'pod-api': 'API for pods',
  scheduling: 'new pods',
  service: 'service',
  dns: 'DNS',
};

/** How a figure names these clients in the column of the API or the application. undefined: they stand for the whole column. */
const PARTS: Readonly<Partial<Record<ProbedCapability, string | undefined>>> = {
  api: undefined,
  'api-read': 'reads',
  'api-write': 'writes',
  'api-watch': 'watches',
  'api-latency': 'latency',
  'node-api': 'for kubelets',
  'pod-api': 'for pods',
  service: undefined,
};

const VIOLATION_SUBJECT_NAMES: Readonly<Partial<Record<ViolationSubject, string>>> = {
  takeover: 'takeover of the VIP',
  'two holders': 'two holders of the VIP',
  nodes: 'nodes not Ready',
  survivor: 'the host that took over',
};

export function probeDisplayName({
  name,
  capability,
  connection,
}: Pick<ProbeResult, 'name' | 'capability' | 'connection'>): string {
  if (capability === 'api' && connection === 'reused') return 'API on open connections';
  return (capability && CLIENT_NAME_BY_CAPABILITY[capability]) ?? name;
}

/** "reads" for the client "API reads". */
export function partOf(
  client: string,
  { capability, connection }: Pick<ProbeResult, 'capability' | 'connection'>,
): string | undefined {
  if (capability === 'api' && connection === 'reused') return 'on open connections';
  return capability && capability in PARTS ? PARTS[capability] : client;
}

/** Beside an application of the user's, "service" would be mistaken for one of its Services. */
export function clientNameIn(
  { applicationWorkloads }: ScenarioResult,
  series: Parameters<typeof probeDisplayName>[0],
): string {
  return applicationWorkloads && series.capability === 'service' ? 'logapi' : probeDisplayName(series);
}

export function violationSubjectName({ probe, subject }: Violation, result: ScenarioResult): string {
  const series = result.probes.find(({ name }) => name === probe);
  return series ? clientNameIn(result, series) : (VIOLATION_SUBJECT_NAMES[subject] ?? subject);
}

/** Returns the column of the summary table that shows the violation, or undefined if it appears as a note below the row. */
export function summaryColumnOfViolation({
  subject,
  disruption,
  scenario,
}: Violation & { readonly scenario: ScenarioResult }): 'api' | 'application' | undefined {
  if (!disruption) return undefined;
  if (subject === 'api') return 'api';
  return (subject === 'service' && !scenario.applicationWorkloads) || subject === 'own'
    ? 'application'
    : undefined;
}
