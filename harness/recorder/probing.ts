// Starts the probes on the observer and inside pods, and the write ledger that some of them use.
import { randomUUID } from 'node:crypto';
import type { Cluster } from '../cluster/cluster.ts';
import { compareEtcdMembers } from '../cluster/etcd-hashes.ts';
import { readEtcdCredentials, unreachableMembers } from '../cluster/etcd-members.ts';
import type { KubeCredentials } from '../cluster/kube-client.ts';
import { hasProbePod, inProbePod } from '../cluster/probe-pods.ts';
import { apiPort, electionsOf, etcdTls, hasWorkload, releaseOf, serverNameOf } from '../design/facts.ts';
import { hostsWithRole } from '../design/topology.ts';
import type { Host } from '../hosts/host.ts';
import type { Lab } from '../hosts/provider.ts';
import type { HostClocks } from '../probes/clock/host-clocks.ts';
import type { ProbeContext, ProbeSelection } from '../probes/index.ts';
import { startNodeProbes } from '../probes/node-probes.ts';
import { type ProbesOptions, startProbes } from '../probes/sampler.ts';
import type { NewPods } from '../probes/protocol.ts';
import { selectProbes } from '../probes/selection.ts';
import type { Watch } from '../probes/stream-watch.ts';
import {
  LEDGER_KEYS,
  prepareLedger,
  readLedger,
  removeLedger,
  REMOVAL_PAUSE_MS,
} from '../probes/workload/ledger.ts';
import type { JournalWriter, ProbeDefinition } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError } from '../util/errors.ts';
import { prepareNewPods } from './new-pods.ts';
import type { Windows } from './windows.ts';

const NEW_POD = 'new-pod';

export interface MeasuredCluster {
  readonly lab: Lab;
  readonly cluster: Cluster;
  readonly windows: Windows;
  readonly clock: RunClock;
  /** Which probes run, and how often. */
  readonly selection: ProbeSelection;
  /** Added by the user; they run whatever the selection. */
  readonly ownProbes: readonly ProbeDefinition[];
  /** Of the pods that a probe creates. Default: one that all nodes have. */
  readonly podImage?: string | undefined;
  /** After this time the probes end by themselves, in case holdfast is gone. */
  readonly maxDurationMs: number;
}

/** Stops the watch at the end of the measurement. */
export type Keep = (name: string, watch: Watch) => void;

/**
 * Resolves when every probe has delivered its first sample.
 * @returns a function that separates two scenarios: it waits for the samples that have begun, reads the scenario's ledger back into
 * the journal, and starts another one
 */
export async function startAllProbes(
  measured: MeasuredCluster,
  clocks: HostClocks,
  keep: Keep,
): Promise<(journal: JournalWriter) => Promise<void>> {
  const { lab, cluster, windows, clock, maxDurationMs } = measured;
  const ask = cluster.request.bind(cluster);
  const [etcd, newPods] = await Promise.all([
    readEtcdCredentials(lab),
    prepareLedger(ask).then(() => newPodsFor(measured)),
  ]);
  const definitions = await definitionsFor(measured, etcd, newPods !== undefined);
  let ledger = randomUUID();
  const groupOn = (host: Host, from?: string) => ({
    host,
    definitions: definitions.filter((one) => one.from === from && one.kubeconfig === undefined),
    journal: windows,
    clock,
    clocks,
    maxDurationMs,
  });
  const groups: readonly ProbesOptions[] = [
    { ...groupOn(lab.observer), ...(await observerOptions(measured, ledger)), etcd, newPods },
    ...hostsWithRole(cluster.topology, 'node').map(({ name }) => ({
      ...groupOn(lab.host(name), name),
      command: inProbePod,
    })),
  ];
  keep('the probes on workers', await startOnNodes(measured, definitions, clocks));
  const started = await Promise.allSettled(
    groups
      .filter((group) => group.definitions.length > 0)
      .map(async (group) => {
        const probes = await startProbes(group);
        keep(`the probes on ${group.host.name}`, probes);
        return probes;
      }),
  );
  const running = started.map((one) => {
    if (one.status === 'rejected') throw one.reason;
    return one.value;
  });
  return async (journal) => {
    const ended = ledger;
    ledger = randomUUID();
    await Promise.all(running.map((probes) => probes.mark(ledger)));
    const comparing = compareEtcdMembers(lab);
    try {
      journal.append({ type: 'ledger.read', atMs: clock.now(), ...(await readLedger(ask, ended)) });
    } catch (thrown) {
      const text = `cannot read back the write ledger: ${asError(thrown).message}`;
      journal.append({ type: 'note', atMs: clock.now(), text });
    }
    const compared = await comparing;
    if (compared) journal.append({ type: 'etcd.hashes', atMs: clock.now(), ...compared });
    // What remains after an error is removed by the next measurement.
    void removeLedger(ask, ended, REMOVAL_PAUSE_MS).catch(() => undefined);
  };
}

function startOnNodes(
  { lab, windows: journal, clock, maxDurationMs }: MeasuredCluster,
  definitions: readonly ProbeDefinition[],
  clocks: HostClocks,
): Promise<Watch> {
  const own = definitions.filter(({ kubeconfig }) => kubeconfig !== undefined);
  return startNodeProbes(lab, own, { journal, clock, clocks, maxDurationMs });
}

/** The probes that are selected and that this cluster supports. */
async function definitionsFor(
  measured: MeasuredCluster,
  etcd: KubeCredentials | undefined,
  runsNewPods: boolean,
): Promise<readonly ProbeDefinition[]> {
  const { topology } = measured.cluster;
  const hasNodeProbes = topology.hosts.some(({ kubeletAccess }) => kubeletAccess);
  const [{ nodesWithoutPod, ...addresses }, membersWithoutProbe, apiServiceAddress] = await Promise.all([
    insidePods(measured),
    etcdWithoutProbe(measured, etcd),
    hasNodeProbes ? measured.cluster.serviceAddress('default', 'kubernetes') : undefined,
  ]);
  const selected = selectProbes(
    { topology, runsNewPods, apiServiceAddress, ...addresses },
    measured.selection,
  ).filter(
    ({ from = '', capability, host = '', kubeconfig }) =>
      (kubeconfig !== undefined || !nodesWithoutPod.includes(from)) &&
      !(capability === 'etcd' && membersWithoutProbe.includes(host)),
  );
  return [...selected, ...measured.ownProbes];
}

/** undefined if the scenario does not measure them, or the cluster does not run them. */
async function newPodsFor(measured: MeasuredCluster): Promise<NewPods | undefined> {
  const { cluster, selection, podImage, windows, clock } = measured;
  const { only = [NEW_POD], without = [] } = selection;
  // With older releases, it was not tried.
  const isOld = !releaseOf(cluster.topology).hasOwnSteps;
  if (isOld || !only.includes(NEW_POD) || without.includes(NEW_POD)) return undefined;
  try {
    return await prepareNewPods(cluster, podImage);
  } catch (thrown) {
    const text = `the start of new pods is not measured: ${asError(thrown).message}`;
    windows.append({ type: 'note', atMs: clock.now(), text });
    return undefined;
  }
}

/** Members of etcd that the observer cannot query. */
async function etcdWithoutProbe(
  { lab, windows, clock, cluster: { topology } }: MeasuredCluster,
  etcd: KubeCredentials | undefined,
): Promise<readonly string[]> {
  const isLocked = etcdTls(topology) !== undefined && etcd === undefined;
  const withoutProbe = isLocked
    ? hostsWithRole(topology, 'etcd').map(({ name }) => name)
    : await unreachableMembers(lab);
  if (withoutProbe.length > 0) {
    const why = isLocked ? 'no client certificate is readable' : 'the observer cannot connect';
    const text = `no etcd probe for ${withoutProbe.join(', ')}: ${why}`;
    windows.append({ type: 'note', atMs: clock.now(), text });
  }
  return withoutProbe;
}

interface InsidePods extends Omit<ProbeContext, 'topology'> {
  readonly nodesWithoutPod: readonly string[];
}

/** Addresses for probes inside pods, and the nodes that cannot run them. */
async function insidePods({ lab, windows, clock, cluster }: MeasuredCluster): Promise<InsidePods> {
  if (!hasWorkload(cluster.topology)) return { nodesWithoutPod: [] };
  const nodes = hostsWithRole(cluster.topology, 'node').map(({ name }) => name);
  const [serviceAddress, dnsAddress, ...havePods] = await Promise.all([
    cluster.serviceAddress('default', 'logapi'),
    cluster.serviceAddress('kube-system', 'kube-dns'),
    ...nodes.map((name) => hasProbePod(lab.host(name))),
  ]);
  const nodesWithoutPod = nodes.filter((_, index) => havePods[index] !== true);
  if (nodesWithoutPod.length > 0) {
    const text = `no probe pod on ${nodesWithoutPod.join(', ')}: service and DNS are not probed from there`;
    windows.append({ type: 'note', atMs: clock.now(), text });
  }
  return { nodesWithoutPod, serviceAddress, dnsAddress };
}

/** The observer's prober also writes the ledger and watches the cluster. */
async function observerOptions({ lab, cluster, windows }: MeasuredCluster, ledgerId: string) {
  const { caPem, certPem, keyPem } = cluster.credentials;
  return {
    onMark: (atMs: number) => windows.end(atMs),
    programs: lab.places?.programs,
    caPem,
    client: { certPem, keyPem },
    servers: await cluster.apiserverFingerprints(),
    ledger: { id: ledgerId, keys: LEDGER_KEYS },
    clusterWatch: {
      servers: cluster.masters.map(({ name, address }) => ({
        host: name,
        url: `https://${address}:${apiPort(cluster.topology)}`,
      })),
      serverName: serverNameOf(cluster.topology),
      elections: electionsOf(cluster.topology),
      hostnames: await cluster.hostsByHostname(),
    },
  };
}
