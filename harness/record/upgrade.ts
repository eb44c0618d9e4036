// Converts what earlier versions of holdfast stored (cluster records, journals and results) to the current format when it is read. No other
// file has to know the old formats.
import { CONTROL_PLANE_PODS_KEY, controlPlanePodsByReadiness } from '../domain/control-plane-pods.ts';
import {
  type ClusterDescription,
  type ClusterTimers,
  type Description,
  hostsWithRole,
  type TestbedDescriptor,
  type Supervisor,
} from '../domain/description.ts';
import { DEFAULT_TIMERS_MS } from '../domain/facts.ts';
import { releaseFacts } from '../domain/release-facts.ts';
import { resolveHostList } from '../domain/topology/host-lists.ts';
import { describePlan, type Topology } from '../domain/topology/topology.ts';
import { formatVerdictTime } from '../util/text.ts';
import { hasUserPodNetwork } from '../domain/topology/user-files.ts';
import type {
  FaultHealed,
  FaultPrepared,
  HostChange,
  HostsChanged,
  IncompleteLog,
  JournalEvent,
  LogName,
  SteadyStateEvent,
} from './events.ts';
import type { ProbeDefinition } from './observations.ts';

// Cluster records. In the old format, a lab had only a topology, and an attached cluster had its description under `found`.

/** The description of an attached cluster, as earlier versions stored it. */
interface LegacyClusterDescription extends Omit<
  ClusterDescription,
  'isLab' | 'components' | 'etcd' | 'timers' | 'unknown' | 'vip'
> {
  readonly etcd: Partial<ClusterDescription['etcd']> & {
    readonly supervisor: Supervisor;
    readonly electionTimeoutMs?: number;
  };
  readonly timers?: ClusterTimers;
  readonly vip: ClusterDescription['vip'] & { readonly supervisor?: Supervisor };
}

export function upgradeStoredTestbed(stored: TestbedDescriptor): TestbedDescriptor {
  return { ...stored, topology: upgradeStoredDescription(stored.topology) };
}

/** Earlier versions gave every cluster of the user's commands their DNS and pod network, and listed what else they had replaced. */
function upgradeProvisionOutcome(stored: Description): Description {
  const { provision, userFiles, dns = 'none' } = stored;
  const { standIns, hasLeftCluster = false } = (provision?.outcome ?? {}) as {
    readonly standIns?: readonly string[];
    readonly hasLeftCluster?: boolean;
  };
  if (!provision || !standIns) return stored;
  const added = [
    ...(hasUserPodNetwork({ userFiles }) ? [] : (['pod-network'] as const)),
    ...(dns === 'none' ? [] : (['dns'] as const)),
  ];
  const untested = standIns.map((text) => `what the lab replaced, which had ${text}`);
  return { ...stored, provision: { ...provision, outcome: { hasLeftCluster, added, untested } } };
}

function upgradeStoredDescription(original: Description): Description {
  const stored = upgradeProvisionOutcome(original);
  const { found, ...topology } = stored as Topology & {
    readonly cluster?: ClusterDescription;
    readonly found?: LegacyClusterDescription;
  };
  if (!found) return topology.cluster && !topology.cluster.isPlanned ? stored : describePlan(topology);
  const { etcd, vip, timers, ...same } = found;
  const { supervisor, servers = legacyEtcdServers(topology, supervisor), tls } = etcd;
  const { supervisor: keepalivedSupervisor = 'systemd', ...address } = vip;
  const cluster: ClusterDescription = {
    ...same,
    isLab: false,
    components: [
      ...hostsWithRole(topology, 'etcd').map(
        ({ name: host }) => ({ host, program: 'etcd', supervisor }) as const,
      ),
      ...(vip.by === 'keepalived'
        ? hostsWithRole(topology, 'master').map(
            ({ name: host }) => ({ host, program: 'keepalived', supervisor: keepalivedSupervisor }) as const,
          )
        : []),
    ],
    etcd: { servers, ...(tls && { tls }) },
    timers: {
      ...(timers ?? legacyClusterTimers(etcd.electionTimeoutMs)),
      ...defaultNodeGraceTimer(found.kubernetesVersion),
    },
    unknown: [],
    vip: address,
  };
  return { ...topology, cluster };
}

/** Earlier versions assumed that an apiserver uses only its local etcd member if etcd runs as static pods, and all members otherwise. */
function legacyEtcdServers(
  topology: Topology,
  supervisor: Supervisor,
): ClusterDescription['etcd']['servers'] {
  const members = hostsWithRole(topology, 'etcd').map(({ name }) => name);
  return Object.fromEntries(
    hostsWithRole(topology, 'master').map(({ name }) => [
      name,
      supervisor === 'static-pod' && members.includes(name) ? [name] : members,
    ]),
  );
}

const LEGACY_TIMER_SOURCE = 'assumed by an earlier holdfast';

function legacyClusterTimers(electionTimeoutMs = DEFAULT_TIMERS_MS.etcdElection): ClusterTimers {
  const timers = { ...DEFAULT_TIMERS_MS, etcdElection: electionTimeoutMs };
  return Object.fromEntries(
    Object.entries(timers).map(([name, value]) => [name, { value, from: LEGACY_TIMER_SOURCE }]),
  );
}

function defaultNodeGraceTimer(version: string): ClusterTimers {
  return { nodeGrace: { value: releaseFacts(version).nodeGraceMs, from: LEGACY_TIMER_SOURCE } };
}

// The following code upgrades journals.

/** In old journals, only this reason shows that holdfast itself stopped the probes. */
const LEGACY_STOP_REASON = 'stopped by the harness';

/** Old journals name a leftover namespace only in the reason text of the failed cleanup. */
const HOLDFAST_NAMESPACE_PATTERN = /\bholdfast-(?:watch|load)-[\da-f]{8}\b/;

/** Old journals use this type for the event connections.ended. */
const LEGACY_CONNECTIONS_ENDED_TYPE = 'vip.deaf';
/**
 * The time limit assumed for faults in old journals that do not record a limit. It is the length of the longest scenario of those versions.
 */
const LEGACY_FAULT_LIMIT_MS = 300_000;
/**
 * The assumed duration of a healing in old journals that lack its start. They contain only power cuts, and a host needs longer than this to
 * boot.
 */
const ASSUMED_HEALING_DURATION_MS = 3_000;

export function upgradeStoredEvent(event: JournalEvent): JournalEvent {
  return withCurrentFields(upgradeSentences(event));
}

function upgradeSentences(event: JournalEvent): JournalEvent {
  try {
    return withFieldsFromSentences(withReadableTimes(event));
  } catch {
    // A malformed event is kept, so that the checks that need it are invalid instead of passing without it.
    return event;
  }
}

function withFieldsFromSentences(event: JournalEvent): JournalEvent {
  if (event.type === 'steady' && !event.ok) {
    const { unmet = event.findings.filter(isLegacyUnmetFinding) } = event;
    return { unmet, ...parseLegacyUnreadyApplication(unmet), ...event };
  }
  if (event.type === 'logs.collected')
    return { incomplete: event.missing.flatMap(parseLegacyMissingLog), ...event };
  return event;
}

/** Earlier versions named an application's workloads only in the finding, such as "statefulsets/shop/db (1 of 2)". */
function parseLegacyUnreadyApplication([only = '', ...others]: readonly string[]): Pick<
  SteadyStateEvent,
  'application'
> {
  if (others.length > 0 || !only.startsWith('the application is ready: no')) return {};
  const parts = [...only.matchAll(/\w+\/(\S+\/\S+) \((\d+ of \d+)\)/g)].map(([, name = '', ready = '']) => ({
    name,
    reason: `${ready} pods are ready`,
  }));
  return parts.length > 0 ? { application: { parts, output: [] } } : {};
}

/** Earlier versions wrote all times in milliseconds. The pattern leaves out the second number of "900–1100 ms" and "50 ± 1000 ms". */
const LEGACY_LONG_TIME_PATTERN = /(?<![\w.–]|± )(\d{4,}(?:\.\d+)?) ms\b/g;

function convertLongTimes(text: string): string {
  return text.replace(LEGACY_LONG_TIME_PATTERN, (_, durationMs: string) =>
    formatVerdictTime(Number(durationMs)),
  );
}

function convertLongTimesIn<Key extends string, T extends Partial<Record<Key, string | undefined>>>(
  object: T,
  key: Key,
): T {
  const text = object[key];
  return text?.includes(' ms') ? { ...object, [key]: convertLongTimes(text) } : object;
}

/**
 * Turns "15000 ms" into "15.0 s" in the sentences that holdfast wrote. The user's notes, log lines and the responses of servers stay as
 * they are.
 */
function withReadableTimes(event: JournalEvent): JournalEvent {
  switch (event.type) {
    case 'sample':
      return event.status === undefined ? convertLongTimesIn(event, 'detail') : event;
    case 'watch':
    case 'cluster.watch':
    case 'safety.abort':
      return convertLongTimesIn(event, 'detail');
    case 'note':
      return event.by === 'user' ? event : convertLongTimesIn(event, 'text');
    case 'step.failed':
    case 'scenario.finished':
      return convertLongTimesIn(event, 'error');
    case 'probes.stopped':
    case 'cleanup.failed':
    case 'fault.refused':
    case 'healing.failed':
      return convertLongTimesIn(event, 'reason');
    case 'demand':
      return convertLongTimesIn(event, 'found');
    case 'fault.evidence':
      return { ...event, evidence: event.evidence.map((one) => convertLongTimesIn(one, 'detail')) };
    case 'fault.remained':
      return {
        ...convertLongTimesIn(event, 'unread'),
        evidence: event.evidence.map((one) => convertLongTimesIn(one, 'detail')),
      };
    case 'survivor.asked':
      return { ...event, answers: event.answers.map((one) => convertLongTimesIn(one, 'detail')) };
    case 'steady':
      return { ...event, findings: event.findings.map(convertLongTimes) };
    case 'logs.collected':
      return { ...event, missing: event.missing.map(convertLongTimes) };
    default:
      return event;
  }
}

/** Earlier versions recorded Ctrl-C in vitest as a failure of the test's callback, with this message of vitest. */
const LEGACY_TEST_ABORTED_TEXT = 'The test run was aborted by the user.';

function withCurrentFields(event: JournalEvent): JournalEvent {
  switch (event.type) {
    case 'run.started':
      return { ...event, topology: upgradeStoredDescription(event.topology) };
    case 'lab.ready':
      return { ...event, descriptor: upgradeStoredTestbed(event.descriptor) };
    case 'scenario.started':
      return 'watched' in event ? { ...event, changedByOthers: true } : event;
    case 'demand':
      return event.found === LEGACY_TEST_ABORTED_TEXT
        ? { type: 'test.aborted', atMs: event.atMs, reason: event.found }
        : event;
    case 'probes.started':
      return { ...event, probes: event.probes.map(upgradeStoredProbe) };
    case 'probes.stopped':
      return Object.hasOwn(event, 'ordered')
        ? event
        : { ...event, ordered: event.reason === LEGACY_STOP_REASON };
    case 'cleanup.failed':
      return event.what === 'namespace'
        ? { namespace: HOLDFAST_NAMESPACE_PATTERN.exec(event.reason)?.[0], ...event }
        : event;
    case 'fault.prepared':
      return {
        ...(event.changes === undefined && { limitMs: LEGACY_FAULT_LIMIT_MS }),
        // The oldest journals contain only power-off faults.
        ...(event.kind === 'power-off' && { effect: { hostsDown: [event.target] } }),
        ...event,
      };
    default:
      return (event.type as string) === LEGACY_CONNECTIONS_ENDED_TYPE
        ? ({ ...event, type: 'connections.ended' } as JournalEvent)
        : event;
  }
}

function isLegacyUnmetFinding(finding: string): boolean {
  return !finding.endsWith(': yes') && !finding.includes(': not checked, ');
}

/** Old journals name an incomplete log only in a text such as "cp-a, kube-vip: its containers have no log files". */
function parseLegacyMissingLog(text: string): IncompleteLog[] {
  const [, host, log] = /^(\S+), ([\w-]+|system journal): /.exec(text) ?? [];
  return host && log ? [{ host, log: log as LogName }] : [];
}

function upgradeStoredProbe(probe: ProbeDefinition): ProbeDefinition {
  const host = probe.host ?? probe.from;
  return {
    ...probe,
    ...(host !== undefined && { host }),
    ...(probe.capability === 'api-read' && probe.url.includes('resourceVersion=0') && { cached: true }),
  };
}

/** Adds fields that old journals lack, and that can be derived from other events of the same scenario. */
export function upgradeScenarioEvents(
  events: readonly JournalEvent[],
  description: Description,
): readonly JournalEvent[] {
  return withoutRefusedStreams(events).map((event) => {
    if (event.type === 'drill.changed') return { ...event, boots: event.boots ?? inferBoots(event, events) };
    if (event.type === 'fault.healed' && event.fromMs === undefined)
      return { ...event, fromMs: estimateHealingStartMs(event, events) };
    if (event.type === 'fault.prepared') return withPortCuts(event, description);
    if (event.type !== 'fingerprint' || CONTROL_PLANE_PODS_KEY in event.parts) return event;
    // Old fingerprints lack the control-plane pods, so their state is taken from pod events. A Map keeps the last entry of each pod;
    // reversing gives the first.
    const seen = events.flatMap((one) => (one.type === 'pod' ? [[one.pod, one.ready] as const] : []));
    const { ready } = controlPlanePodsByReadiness(
      description,
      new Map(event.when === 'before' ? seen.toReversed() : seen),
    );
    return seen.length === 0
      ? event
      : { ...event, parts: { [CONTROL_PLANE_PODS_KEY]: ready.join('\n'), ...event.parts } };
  });
}

/**
 * The first HTTP/2 probes were anonymous, so the apiserver closed their connections, and they did not repeat a request that it refused for
 * that reason. Clients do, so the outcome of such a request is unknown.
 */
function withoutRefusedStreams(events: readonly JournalEvent[]): readonly JournalEvent[] {
  const anonymous = events
    .filter((event) => event.type === 'probes.started')
    .flatMap(({ probes }) => probes.filter((one) => one.httpVersion === '2' && !one.authenticated))
    .map(({ name }) => name);
  return events.filter(
    (one) =>
      !(one.type === 'sample' && anonymous.includes(one.probe) && one.detail?.endsWith('REFUSED_STREAM')),
  );
}

/** Old journals show a boot as a host whose monitor has ended, and whose container runtime has started again. */
function inferBoots({ restarts }: HostsChanged, events: readonly JournalEvent[]): readonly HostChange[] {
  const hasMonitorEnded = (host: string): boolean =>
    events.some((one) => one.type === 'note' && one.text.startsWith(`${host}: address monitor ended`));
  return restarts.filter(({ host, name }) => name === 'containerd' && hasMonitorEnded(host));
}

/** Adds `portCuts` to a cut of some ports. In old journals, its effect lists only the impaired hosts. */
function withPortCuts(event: FaultPrepared, description: Description): FaultPrepared {
  const { kind, effect, params } = event;
  if (kind !== 'cut-link' || !effect?.impaired || effect.portCuts) return event;
  const ports = String(params['ports']).split(',').map(Number);
  const others = resolveHostList(description, String(params['to']));
  const portCuts = effect.impaired.flatMap(({ host: from }) => others.map((to) => ({ from, to, ports })));
  return { ...event, effect: { ...effect, portCuts } };
}

function estimateHealingStartMs({ id, atMs }: FaultHealed, events: readonly JournalEvent[]): number {
  const own = events.filter((event) => 'id' in event && event.id === id);
  const hasEvidence = own.some((event) => event.type === 'fault.evidence' && event.evidence.length > 0);
  const injected = hasEvidence ? own.find((event) => event.type === 'fault.injected') : undefined;
  return Math.max(injected?.toMs ?? 0, atMs - ASSUMED_HEALING_DURATION_MS);
}
