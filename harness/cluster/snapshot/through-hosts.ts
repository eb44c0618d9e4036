// Takes a snapshot of a lab or an attached cluster, from its API and its hosts, without changing anything.
import { findApiBackends } from '../../config/haproxy/api-backends.ts';
import { createApiserverClient } from '../../kube/client.ts';
import type { BalancerFile } from '../../domain/balancer.ts';
import { type Description, type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { endpointBalancerHosts, hasMovingVip } from '../../domain/endpoint.ts';
import {
  balancerPortOf,
  endpointUrl,
  hasVipHolder,
  hasVrrp,
  distributionLayoutOf,
} from '../../domain/facts.ts';
import type { InspectedHost } from '../../domain/inspection.ts';
import type { LostFlag } from '../../domain/kubeadm-flags.ts';
import {
  type ClusterState,
  type SnapshotWithDesign,
  valueIfRead,
  hasNeverStarted,
  isUnread,
  type Snapshot,
} from '../../domain/snapshot.ts';
import { pluralize } from '../../util/text.ts';
import type { Cluster } from '../cluster.ts';
import type { ApiserverAccess } from '../inspection/apiservers.ts';
import { type InspectionCoverage, describeSample, evenlySpacedSample } from '../inspection/coverage.ts';
import { inspectHost } from '../inspection/hosts.ts';
import { isFlagSetByPatch, readKubeadmPatches } from '../inspection/kubeadm-config.ts';
import { testNetworkPaths } from '../inspection/paths.ts';
import { testVrrpPaths } from '../inspection/vrrp-paths.ts';
import { vipHostsIn } from '../state/vip.ts';
import { KUBERNETES_SERVICE_NAME } from '../survey/certified-name.ts';
import { type HostSurvey, surveyHost } from '../survey/host-survey.ts';
import { readKeepalivedFromHosts } from '../survey/keepalived-reader.ts';
import { configOfBalancer } from '../survey/running-balancers.ts';
import { readApiserverCheckResults, readNodesAndPrograms, readApiObjectSections } from './api-sections.ts';
import { readControlPlaneState } from './state.ts';
import { withTimeoutsAsGaps } from './timeouts.ts';

export interface HostSnapshotOptions {
  /** The maximum number of workers to inspect. By default, all workers are inspected. */
  readonly maxWorkers?: number;
  /** The function that surveys a host. The default is `surveyHost`. */
  readonly surveyOf?: typeof surveyHost;
}

/** Takes a full snapshot, including the sections in which lint rules look for hidden defects. */
export async function snapshotThroughHosts(
  cluster: Cluster,
  coverage: InspectionCoverage,
  extent: HostSnapshotOptions = {},
): Promise<SnapshotWithDesign> {
  const { topology, credentials, testbed } = cluster;
  const { apiPort: port, endpointName = topology.vip.address } = topology.cluster;
  const access: ApiserverAccess = {
    api: cluster.patient,
    apiservers: cluster.masters.map(({ name: host, address }) => ({ host, address, port })),
    endpointNames: [endpointName],
    clientOf: (server, how) => createApiserverClient(server, credentials, { from: testbed.observer, ...how }),
  };
  const state = readControlPlaneState(cluster);
  const basics = readNodesAndPrograms(access.api, coverage);
  const throughApi = Promise.all([
    basics.then((read) => readApiObjectSections(access.api, read, coverage)),
    basics.then((read) => readApiserverCheckResults(access, read, coverage)),
  ]);
  // The hosts of a lab share the cores of one machine, where their inspection would make the requests to the API time out.
  if (topology.cluster.isLab) await Promise.all([throughApi, state]);
  const [[objects, answers], onHosts] = await Promise.all([
    throughApi,
    readHostSections(cluster, state, coverage, extent),
  ]);
  const { lostFlags, ...others } = objects;
  const hosts = valueIfRead(onHosts.hosts) ?? [];
  const mirrored = (valueIfRead((await basics).programs) ?? []).filter(({ host }) =>
    hosts.every((one) => one.host !== host),
  );
  const isPlainKubeadm = (topology.cluster.distribution ?? 'kubeadm') === 'kubeadm';
  return {
    access: 'hosts',
    takenAtMs: Date.now(),
    design: topology,
    endpoint: endpointUrl(topology).replace(
      topology.vip.address,
      endpointName === KUBERNETES_SERVICE_NAME ? topology.vip.address : endpointName,
    ),
    ...withTimeoutsAsGaps(await state, { ...others, ...onHosts }, coverage),
    ...others,
    ...onHosts,
    answers,
    programs: [...hosts.flatMap(({ programs }) => programs), ...mirrored],
    // Lost flags matter only with plain kubeadm. Other distributions, such as kubespray, regenerate kubeadm's configuration each time.
    ...(lostFlags &&
      isPlainKubeadm && {
        lostFlags: isUnread(lostFlags) ? lostFlags : await omitPatchedFlags(cluster, lostFlags, coverage),
      }),
  };
}

/** Omits the flags that the kubeadm patches in `upgrade.flags` set again. */
async function omitPatchedFlags(
  { testbed, topology }: Cluster,
  lost: readonly LostFlag[],
  coverage: InspectionCoverage,
): Promise<readonly LostFlag[]> {
  const perHost = [...Map.groupBy(lost, ({ host }) => host)].map(async ([name, flags]) => {
    if (!topology.hosts.some((plan) => plan.name === name)) return flags;
    const patches = await coverage
      .of('lostFlags', name)
      .readOptional(`the patches on ${name}`, () => readKubeadmPatches(testbed.host(name), topology));
    return flags.filter((flag) => !patches || !isFlagSetByPatch(flag, patches));
  });
  return (await Promise.all(perHost)).flat();
}

async function readHostSections(
  cluster: Cluster,
  state: Promise<ClusterState>,
  coverage: InspectionCoverage,
  { maxWorkers = Infinity, surveyOf = surveyHost }: HostSnapshotOptions,
): Promise<Pick<Snapshot, 'hosts' | 'paths' | 'unreachable' | 'vrrp' | 'keepalivedFiles' | 'balancers'>> {
  const { testbed, topology } = cluster;
  const chosen = hostsToInspect(topology, maxWorkers);
  const surveyed = await Promise.all(
    chosen.map(({ name }) =>
      coverage.of('hosts', name).readOptional(`the files of ${name}`, () => surveyOf(testbed.host(name))),
    ),
  );
  const surveys = surveyed.filter((survey) => survey !== undefined);
  const isReached = (host: { readonly name: string }): boolean =>
    surveys.some(({ name }) => name === host.name);
  const keepalived = hasVrrp(topology)
    ? await coverage
        .of('vrrp')
        .read('keepalived', () => readKeepalivedFromHosts(vipHostsIn(testbed).filter(isReached), topology))
    : undefined;
  const instances = valueIfRead(keepalived)?.vrrp ?? [];
  const peers = state.then(etcdPeerAddresses);
  const reading = surveys.map((survey) =>
    inspectHostIfRoot(
      cluster,
      survey,
      instances.find(({ host }) => host === survey.name),
      coverage.of('hosts', survey.name),
    ),
  );
  const trying = [
    ...surveys.map(({ name }) =>
      coverage
        .of('paths', name)
        .readOptional(`the paths from ${name}`, async () =>
          testNetworkPaths(testbed.host(name), topology, await peers),
        ),
    ),
    coverage.of('paths').readOptional('the paths of VRRP', () => testVrrpPaths(testbed, instances)),
  ];
  const hosts = (await Promise.all(reading)).flatMap((one) => one ?? []);
  const paths = (await Promise.all(trying)).flatMap((some) => some ?? []);
  const balancers = await coverage
    .of('balancers')
    .read('the balancers', () => Promise.resolve(readBalancers(topology, surveys)));
  recordHostCoverage(topology, chosen, hosts, paths.length, coverage);
  const configured = new Set(instances.map(({ host }) => host)).size;
  if (configured > 0) coverage.checked.push(`keepalived.conf of ${pluralize(configured, 'host')}`);
  return {
    hosts,
    paths,
    balancers,
    unreachable: chosen.filter((plan) => !isReached(plan)).map(({ name }) => name),
    ...(keepalived && (isUnread(keepalived) ? { vrrp: keepalived } : keepalived)),
  };
}

function hostsToInspect({ hosts }: Description, maxWorkers: number): readonly HostPlan[] {
  const workers = hosts.filter(({ roles }) => roles.every((role) => role === 'node'));
  return [...hosts.filter((plan) => !workers.includes(plan)), ...evenlySpacedSample(workers, maxWorkers)];
}

/** Returns the peer "address:port" of each voting etcd member, by host name. */
function etcdPeerAddresses({ etcd }: ClusterState): ReadonlyMap<string, string> {
  return new Map(
    (valueIfRead(etcd) ?? []).flatMap(({ host, peer, isVoter, health }) =>
      host && peer && isVoter && !hasNeverStarted(health) ? [[host, peer] as const] : [],
    ),
  );
}

async function inspectHostIfRoot(
  { testbed, topology }: Cluster,
  survey: HostSurvey,
  instance: Parameters<typeof inspectHost>[0]['instance'],
  coverage: InspectionCoverage,
): Promise<InspectedHost | undefined> {
  const { name } = survey;
  if (!survey.isRoot) {
    coverage.needs(`the files of ${name}: needs root; set ssh: { sudo: true } in the inventory`);
    return undefined;
  }
  const found = await coverage.readOptional(`the files of ${name}`, () =>
    inspectHost({ host: testbed.host(name), survey, topology, instance }),
  );
  for (const [, tool] of found?.facts.filter(([kind]) => kind === 'lacks') ?? []) {
    // openssl is needed only to match keys with certificates, which matters at the next restart, so its absence is not a gap in the `hosts`
    // section.
    const place = tool === 'openssl' ? coverage.of(undefined, name) : coverage;
    place.needs(`a part of the files of ${name}: needs ${tool ?? ''} on that host`);
  }
  for (const [, what] of found?.facts.filter(([kind]) => kind === 'timeout') ?? [])
    coverage.failed(`${what ?? ''} on ${name}: timed out`);
  return found;
}

/** Reads the HAProxy and nginx configurations on the VIP hosts that listen on the API's port and forward to apiservers. */
function readBalancers(topology: Description, surveys: readonly HostSurvey[]): readonly BalancerFile[] {
  if (!hasVipHolder(topology) && hasMovingVip(topology)) return [];
  return surveys
    .filter((survey) => endpointBalancerHosts(topology).some(({ name }) => name === survey.name))
    .flatMap(({ name, balancers = [] }) => balancers.map((running) => configOfBalancer(name, running)))
    .filter((one) => one.ports.includes(balancerPortOf(topology)) && findApiBackends([one]).length > 0);
}

function recordHostCoverage(
  topology: Description,
  chosen: readonly HostPlan[],
  hosts: readonly InspectedHost[],
  paths: number,
  coverage: InspectionCoverage,
): void {
  const { configuresEachBoot } = distributionLayoutOf(topology);
  const read = configuresEachBoot ? 'flags and files' : 'flags, files and the next boot';
  const which = `${hosts.length < chosen.length ? `${hosts.length} of ` : ''}${describeSample(chosen.length, topology.hosts.length, 'host')}`;
  coverage.checked.push(
    `${read} of ${which}; ${pluralize(paths, 'path')} between them`,
    ...hosts.flatMap(({ host, facts }) =>
      facts.flatMap(([kind, what]) => (kind === 'sampled' ? `${what ?? ''} on ${host}` : [])),
    ),
  );
  if (configuresEachBoot)
    coverage.needs(
      `the next boot: needs the configuration that ${topology.cluster.distribution ?? ''} applies at each boot`,
    );
  if (hostsWithRole(topology, 'etcd').length === 0) coverage.needs('etcd: needs its hosts in the inventory');
}
