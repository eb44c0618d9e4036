// Starts the probes on the observer and inside pods, and the write ledger that some of them use.
import type { Cluster } from '../../cluster/cluster.ts';
import { hasProbePod, commandInProbePod } from '../../cluster/probe-pods.ts';
import { compareEtcdMembers } from '../../cluster/state/etcd-hashes.ts';
import { readEtcdCredentials, findUnreachableEtcdMembers } from '../../cluster/state/etcd-members.ts';
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { areWatchable, isListable } from '../../kube/calls.ts';
import type { KubeCredentials } from '../../kube/client.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { hasOwnDesign, leaderElectionListPath, releaseFactsOf, tlsServerNameOf } from '../../domain/facts.ts';
import { NON_NODE_LEASES_PATH, NODE_LEASES_PATH } from '../../domain/heartbeats.ts';
import { REPLICATED_WORKLOAD_PATHS } from '../../domain/workloads/owners.ts';
import type { ProbePace } from '../../domain/pace.ts';
import type { JournalWriter, ProbeDefinition } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { asError, HoldfastError } from '../../util/errors.ts';
import type { HostClocks } from '../clock/host-clocks.ts';
import type { Monitor } from '../monitors/stream.ts';
import { scaleSeriesToPace } from '../probes/baseline.ts';
import { startNodeProbes } from '../probes/node-probes.ts';
import type { ProbeContext, ProbeSelection } from '../probes/probe.ts';
import type { NewPodProbeConfig } from '../probes/protocol.ts';
import { type ProbesOptions } from '../probes/sampler.ts';
import { canSwitchSeriesWhileRunning, selectProbes, findLedgerWriteSeries } from '../probes/selection.ts';
import { prepareLedger } from '../workload/ledger.ts';
import { prepareNewPodProbe } from './new-pods.ts';
import type { Recorder } from './recorder.ts';
import type { ScenarioWindows } from './windows.ts';

const NEW_POD_PROBE_NAME = 'new-pod';

export interface MeasuredCluster {
  readonly testbed: Testbed;
  readonly cluster: Cluster;
  readonly windows: ScenarioWindows;
  readonly clock: RunClock;
  /** Which probes run, and how often. */
  readonly selection: ProbeSelection;
  /** The user-defined probes, which run regardless of the selection. */
  readonly ownProbes: readonly ProbeDefinition[];
  /** The image of the pods that the probe `new-pod` creates. The default is a pause image that all nodes have. */
  readonly podImage?: string | undefined;
  readonly hasRunbook?: boolean | undefined;
  /** The intervals and timeouts that the cluster can sustain. The default is the full pace. */
  readonly pace?: ProbePace | undefined;
  /** After this time the probes end by themselves, in case holdfast is gone. */
  readonly maxDurationMs: number;
}

/** What the measurement needs to know when a scenario ends. */
export interface ScenarioEndOptions {
  /** Receives the events that belong to the scenario but are known only after its end. */
  readonly journal: JournalWriter;
  /** The time since the last fault was healed. If it is set, pods that were created since then may be left pending. */
  readonly recoveryMs?: number | undefined;
  /** The probes of the next scenario, if they differ from the running probes. */
  readonly next?: ProbeSelection | undefined;
}

/**
 * Separates two scenarios: waits for the samples in flight, reads the scenario's ledger back, and starts a new ledger.
 * @returns the time at which the next scenario's probes were running; undefined if the probes were not switched
 */
export type MarkScenarioEnd = (ending: ScenarioEndOptions) => Promise<number | undefined>;

/** Resolves when every probe has delivered its first sample. */
export async function startAllProbes(
  measured: MeasuredCluster,
  clocks: HostClocks,
  recorder: Recorder,
): Promise<MarkScenarioEnd> {
  const { testbed, cluster, windows, clock, maxDurationMs } = measured;
  const [etcd, newPods, observed] = await Promise.all([
    readEtcdCredentials(testbed),
    prepareLedger(cluster).then(() => tryPrepareNewPodProbe(measured)),
    observerProberOptions(measured),
  ]);
  const select = await createSeriesSelector(measured, etcd, newPods !== undefined);
  let definitions = select(measured.selection);
  const groupOn = (host: Host, from?: string) => ({
    host,
    definitions: seriesOfProber(definitions, from),
    journal: windows,
    clock,
    clocks,
    maxDurationMs,
  });
  const answers = releaseFactsOf(cluster.topology).hasOwnSteps
    ? findLedgerWriteSeries(definitions)
    : undefined;
  const groups: readonly ProbesOptions[] = [
    {
      ...groupOn(testbed.observer),
      ...observed,
      clusterWatch: { ...observed.clusterWatch, answers },
      etcd,
      newPods,
    },
    ...hostsWithRole(cluster.topology, 'node').map(({ name }) => ({
      ...groupOn(testbed.host(name), name),
      command: commandInProbePod,
    })),
  ];
  recorder.keep('the probes on workers', await startCurlProbesOnWorkers(measured, definitions, clocks));
  await recorder.startProbers(groups);
  return async ({ journal, recoveryMs, next }) => {
    const switched =
      next &&
      seriesOfProber(definitions).length > 0 &&
      selectsNewPodProbe(next) === selectsNewPodProbe(measured.selection)
        ? nextSeriesIfSwitchable(definitions, next, select)
        : undefined;
    definitions = switched ?? definitions;
    await recorder.mark({ recoveryMs, probes: switched && seriesOfProber(switched) });
    const markedMs = clock.now();
    const [compared] = await Promise.all([compareEtcdMembers(testbed), recorder.readBack(journal)]);
    if (compared) journal.append({ type: 'etcd.hashes', atMs: clock.now(), ...compared });
    return switched && markedMs;
  };
}

/** Returns the series of the next scenario if the running prober can switch to them, and undefined otherwise. */
function nextSeriesIfSwitchable(
  running: readonly ProbeDefinition[],
  next: ProbeSelection,
  select: SelectSupportedSeries,
): readonly ProbeDefinition[] | undefined {
  try {
    const wanted = select(next);
    return canSwitchSeriesWhileRunning(running, wanted) ? wanted : undefined;
  } catch {
    // An invalid selection is an error of the next scenario, whose measurement reports it.
    return undefined;
  }
}

/**
 * Returns the series that one prober runs.
 * @param from the node whose probe pod runs the prober; undefined for the observer
 */
function seriesOfProber(definitions: readonly ProbeDefinition[], from?: string): readonly ProbeDefinition[] {
  return definitions.filter((one) => one.from === from && one.kubeconfig === undefined);
}

function startCurlProbesOnWorkers(
  { testbed, windows: journal, clock, maxDurationMs }: MeasuredCluster,
  definitions: readonly ProbeDefinition[],
  clocks: HostClocks,
): Promise<Monitor> {
  const own = definitions.filter(({ kubeconfig }) => kubeconfig !== undefined);
  return startNodeProbes(testbed, own, { journal, clock, clocks, maxDurationMs });
}

/** Returns the series of a selection that this cluster supports. */
type SelectSupportedSeries = (selection: ProbeSelection) => readonly ProbeDefinition[];

async function createSeriesSelector(
  measured: MeasuredCluster,
  etcd: KubeCredentials | undefined,
  runsNewPods: boolean,
): Promise<SelectSupportedSeries> {
  const { topology } = measured.cluster;
  const hasNodeProbes = topology.hosts.some(({ kubeletAccess }) => kubeletAccess);
  const [{ nodesWithoutPod, ...addresses }, membersWithoutProbe, apiServiceAddress] = await Promise.all([
    findPodProbeTargets(measured),
    findUnprobeableEtcdMembers(measured, etcd),
    hasNodeProbes ? measured.cluster.serviceAddress('default', 'kubernetes') : undefined,
  ]);
  const context = { topology, runsNewPods, apiServiceAddress, ...addresses };
  const isPossible = ({ from = '', capability, host = '', kubeconfig }: ProbeDefinition): boolean =>
    (kubeconfig !== undefined || !nodesWithoutPod.includes(from)) &&
    !(capability === 'etcd' && membersWithoutProbe.includes(host));
  const { pace, ownProbes } = measured;
  return (selection) =>
    [...selectProbes(context, selection), ...ownProbes]
      .filter(isPossible)
      .map((one) => (pace ? scaleSeriesToPace(one, pace) : one));
}

function selectsNewPodProbe({ only = [NEW_POD_PROBE_NAME], without = [] }: ProbeSelection): boolean {
  return only.includes(NEW_POD_PROBE_NAME) && !without.includes(NEW_POD_PROBE_NAME);
}

/** Returns the settings of the probe `new-pod`, or undefined if the scenario does not use that probe or the cluster cannot run its pods. */
async function tryPrepareNewPodProbe(measured: MeasuredCluster): Promise<NewPodProbeConfig | undefined> {
  const { cluster, selection, podImage, windows, clock } = measured;
  // The probe `new-pod` has not been tested with old Kubernetes releases.
  const isOld = !releaseFactsOf(cluster.topology).hasOwnSteps;
  if (isOld || !selectsNewPodProbe(selection)) return undefined;
  try {
    if (measured.pace?.slowness) throw new HoldfastError('it would overload emulated machines');
    const { topology } = cluster;
    const isKnownToRun = hasOwnDesign(topology) && !topology.application && podImage === undefined;
    return await prepareNewPodProbe(cluster, podImage, isKnownToRun);
  } catch (thrown) {
    const text = `the start of new pods is not measured: ${asError(thrown).message}`;
    windows.append({ type: 'note', atMs: clock.now(), text });
    return undefined;
  }
}

/** Returns the etcd members that the observer cannot probe, and writes a note about them. */
async function findUnprobeableEtcdMembers(
  { testbed, windows, clock, cluster: { topology } }: MeasuredCluster,
  etcd: KubeCredentials | undefined,
): Promise<readonly string[]> {
  const isLocked = topology.cluster.etcd.tls !== undefined && etcd === undefined;
  const withoutProbe = isLocked
    ? hostsWithRole(topology, 'etcd').map(({ name }) => name)
    : await findUnreachableEtcdMembers(testbed);
  if (withoutProbe.length > 0) {
    const why = isLocked ? 'no client certificate is readable' : 'the observer cannot connect';
    const text = `no etcd probe for ${withoutProbe.join(', ')}: ${why}`;
    windows.append({ type: 'note', atMs: clock.now(), text });
  }
  return withoutProbe;
}

interface PodProbeTargets extends Omit<ProbeContext, 'topology'> {
  readonly nodesWithoutPod: readonly string[];
}

/** Finds the addresses for probes inside pods, and the workers that have no probe pod. */
async function findPodProbeTargets({
  testbed,
  windows,
  clock,
  cluster,
}: MeasuredCluster): Promise<PodProbeTargets> {
  if (!cluster.topology.cluster.hasWorkload) return { nodesWithoutPod: [] };
  const nodes = hostsWithRole(cluster.topology, 'node').map(({ name }) => name);
  const [serviceAddress, dnsAddress, ...havePods] = await Promise.all([
    cluster.serviceAddress('default', 'logapi'),
    cluster.topology.dnsAddress ?? cluster.serviceAddress('kube-system', 'kube-dns'),
    ...nodes.map((name) => hasProbePod(testbed.host(name))),
  ]);
  const nodesWithoutPod = nodes.filter((_, index) => havePods[index] !== true);
  if (nodesWithoutPod.length > 0) {
    const text = `no probe pod on ${nodesWithoutPod.join(', ')}: service and DNS are not probed from there`;
    windows.append({ type: 'note', atMs: clock.now(), text });
  }
  return { nodesWithoutPod, serviceAddress, dnsAddress };
}

/** The observer's prober also writes the ledger and watches the cluster. */
async function observerProberOptions({ testbed, cluster, windows, pace }: MeasuredCluster) {
  const { caPem, certPem, keyPem } = cluster.credentials;
  return {
    onMark: (atMs: number) => windows.end(atMs),
    programs: testbed.places?.programs,
    caPem,
    client: { certPem, keyPem },
    servers: await cluster.apiserverFingerprints(),
    clusterWatch: {
      servers: cluster.masters.map(({ name, address }) => ({
        host: name,
        url: `https://${address}:${cluster.topology.cluster.apiPort}`,
      })),
      serverName: tlsServerNameOf(cluster.topology),
      timeoutMs: pace?.timeoutMs,
      elections: leaderElectionListPath(cluster.topology),
      withHeartbeats: await isListable(cluster, NODE_LEASES_PATH),
      withLeases: await isListable(cluster, NON_NODE_LEASES_PATH),
      withReplicas: await (cluster.topology.cluster.isLab
        ? isListable(cluster, REPLICATED_WORKLOAD_PATHS.StatefulSet)
        : areWatchable(cluster, Object.values(REPLICATED_WORKLOAD_PATHS))),
      hostnames: await cluster.hostsByHostname(),
    },
  };
}
