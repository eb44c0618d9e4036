// Converts what earlier versions of holdfast stored (cluster records, journals and results) to the current format when it is read. No other
// file has to know the old formats.
import { CONTROL_PLANE_PODS, controlPlanePods } from '../domain/control-plane-pods.ts';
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
import { hostsMeant } from '../domain/topology/hosts-meant.ts';
import { describePlan, type Topology } from '../domain/topology/topology.ts';
import type { FaultHealed, FaultPrepared, JournalEvent } from './events.ts';
import type { ProbeDefinition } from './observations.ts';

// Cluster records. In the old format, a lab had only a topology, and an attached cluster had its description under `found`.

/** The description of an attached cluster, as earlier versions stored it. */
interface FormerDescription extends Omit<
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

export function upgradedTestbed(stored: TestbedDescriptor): TestbedDescriptor {
  return { ...stored, topology: upgradedDescription(stored.topology) };
}

function upgradedDescription(stored: Description): Description {
  const { found, ...topology } = stored as Topology & {
    readonly cluster?: ClusterDescription;
    readonly found?: FormerDescription;
  };
  if (!found) return topology.cluster && !topology.cluster.isPlanned ? stored : describePlan(topology);
  const { etcd, vip, timers, ...same } = found;
  const { supervisor, servers = formerServers(topology, supervisor), tls } = etcd;
  const { supervisor: keeper = 'systemd', ...address } = vip;
  const cluster: ClusterDescription = {
    ...same,
    isLab: false,
    components: [
      ...hostsWithRole(topology, 'etcd').map(
        ({ name: host }) => ({ host, program: 'etcd', supervisor }) as const,
      ),
      ...(vip.by === 'keepalived'
        ? hostsWithRole(topology, 'master').map(
            ({ name: host }) => ({ host, program: 'keepalived', supervisor: keeper }) as const,
          )
        : []),
    ],
    etcd: { servers, ...(tls && { tls }) },
    timers: { ...(timers ?? formerTimers(etcd.electionTimeoutMs)), ...nodeGraceOf(found.kubernetesVersion) },
    unknown: [],
    vip: address,
  };
  return { ...topology, cluster };
}

/** Earlier versions assumed that an apiserver uses only its local etcd member if etcd runs as static pods, and all members otherwise. */
function formerServers(topology: Topology, supervisor: Supervisor): ClusterDescription['etcd']['servers'] {
  const members = hostsWithRole(topology, 'etcd').map(({ name }) => name);
  return Object.fromEntries(
    hostsWithRole(topology, 'master').map(({ name }) => [
      name,
      supervisor === 'static-pod' && members.includes(name) ? [name] : members,
    ]),
  );
}

const FROM = 'assumed by an earlier holdfast';

function formerTimers(electionTimeoutMs = DEFAULT_TIMERS_MS.etcdElection): ClusterTimers {
  const timers = { ...DEFAULT_TIMERS_MS, etcdElection: electionTimeoutMs };
  return Object.fromEntries(Object.entries(timers).map(([name, value]) => [name, { value, from: FROM }]));
}

function nodeGraceOf(version: string): ClusterTimers {
  return { nodeGrace: { value: releaseFacts(version).nodeGraceMs, from: FROM } };
}

// The following code upgrades journals.

/** In old journals, only this reason shows that holdfast itself stopped the probes. */
const ORDERED = 'stopped by the harness';

/** Old journals name a leftover namespace only in the reason text of the failed cleanup. */
const OWN_NAMESPACE = /\bholdfast-(?:watch|load)-[\da-f]{8}\b/;

/** Old journals use this type for the event connections.ended. */
const ENDED = 'vip.deaf';
/**
 * The time limit assumed for faults in old journals that do not record a limit. It is the length of the longest scenario of those versions.
 */
const FORMER_LIMIT_MS = 300_000;
/**
 * The assumed duration of a healing in old journals that lack its start. They contain only power cuts, and a host needs longer than this to
 * boot.
 */
const HEALING_TOOK_MS = 3_000;

export function upgradedEvent(event: JournalEvent): JournalEvent {
  switch (event.type) {
    case 'run.started':
      return { ...event, topology: upgradedDescription(event.topology) };
    case 'lab.ready':
      return { ...event, descriptor: upgradedTestbed(event.descriptor) };
    case 'scenario.started':
      return 'watched' in event ? { ...event, changedByOthers: true } : event;
    case 'probes.started':
      return { ...event, probes: event.probes.map(upgradedProbe) };
    case 'probes.stopped':
      return Object.hasOwn(event, 'ordered') ? event : { ...event, ordered: event.reason === ORDERED };
    case 'cleanup.failed':
      return event.what === 'namespace'
        ? { namespace: OWN_NAMESPACE.exec(event.reason)?.[0], ...event }
        : event;
    case 'fault.prepared':
      return {
        ...(event.changes === undefined && { limitMs: FORMER_LIMIT_MS }),
        // The oldest journals contain only power-off faults.
        ...(event.kind === 'power-off' && { effect: { hostsDown: [event.target] } }),
        ...event,
      };
    default:
      return (event.type as string) === ENDED
        ? ({ ...event, type: 'connections.ended' } as JournalEvent)
        : event;
  }
}

function upgradedProbe(probe: ProbeDefinition): ProbeDefinition {
  const host = probe.host ?? probe.from;
  return {
    ...probe,
    ...(host !== undefined && { host }),
    ...(probe.capability === 'api-read' && probe.url.includes('resourceVersion=0') && { cached: true }),
  };
}

/** Adds fields that old journals lack, and that can be derived from other events of the same scenario. */
export function upgradedScenario(
  events: readonly JournalEvent[],
  description: Description,
): readonly JournalEvent[] {
  return events.map((event) => {
    if (event.type === 'fault.healed' && event.fromMs === undefined)
      return { ...event, fromMs: healingBegan(event, events) };
    if (event.type === 'fault.prepared') return withPortCuts(event, description);
    if (event.type !== 'fingerprint' || CONTROL_PLANE_PODS in event.parts) return event;
    // Old fingerprints lack the control-plane pods, so their state is taken from pod events. A Map keeps the last entry of each pod;
    // reversing gives the first.
    const seen = events.flatMap((one) => (one.type === 'pod' ? [[one.pod, one.ready] as const] : []));
    const { ready } = controlPlanePods(
      description,
      new Map(event.when === 'before' ? seen.toReversed() : seen),
    );
    return seen.length === 0
      ? event
      : { ...event, parts: { [CONTROL_PLANE_PODS]: ready.join('\n'), ...event.parts } };
  });
}

/** Adds `portCuts` to a cut of some ports. In old journals, its effect lists only the impaired hosts. */
function withPortCuts(event: FaultPrepared, description: Description): FaultPrepared {
  const { kind, effect, params } = event;
  if (kind !== 'cut-link' || !effect?.impaired || effect.portCuts) return event;
  const ports = String(params['ports']).split(',').map(Number);
  const others = hostsMeant(description, String(params['to']));
  const portCuts = effect.impaired.flatMap(({ host: from }) => others.map((to) => ({ from, to, ports })));
  return { ...event, effect: { ...effect, portCuts } };
}

function healingBegan({ id, atMs }: FaultHealed, events: readonly JournalEvent[]): number {
  const own = events.filter((event) => 'id' in event && event.id === id);
  const hasEvidence = own.some((event) => event.type === 'fault.evidence' && event.evidence.length > 0);
  const injected = hasEvidence ? own.find((event) => event.type === 'fault.injected') : undefined;
  return Math.max(injected?.toMs ?? 0, atMs - HEALING_TOOK_MS);
}

// The following code upgrades results.

/** The capabilities of the probes that trends compare, by probe name. Old results have only the names. */
const FORMER_PROBES = [
  [/^api-vip-new$/, { capability: 'api', connection: 'new' }],
  [/^api-write$/, { capability: 'api-write' }],
  [/^(logapi|service-from)-/, { capability: 'service' }],
] as const;

interface StoredResult {
  readonly scenarios: readonly {
    readonly probes: readonly { readonly name: string; readonly capability?: string | undefined }[];
  }[];
}

export function upgradedResult<Result extends StoredResult>(result: Result): Result {
  const scenarios = result.scenarios.map((one) => ({
    ...one,
    probes: one.probes.map((probe) =>
      probe.capability ? probe : { ...probe, ...FORMER_PROBES.find(([name]) => name.test(probe.name))?.[1] },
    ),
  }));
  return { ...result, scenarios };
}
