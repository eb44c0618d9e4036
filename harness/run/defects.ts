// Finds the hidden defects of a running cluster, through its API and on its hosts. Changes nothing.
import type * as k8s from '@kubernetes/client-node';
import type { Cluster } from '../cluster/cluster.ts';
import { type ApiserverAccess, askApiservers } from '../cluster/inspection/apiservers.ts';
import { Coverage, sampleInWords, sampleOf } from '../cluster/inspection/coverage.ts';
import { inspectHost } from '../cluster/inspection/hosts.ts';
import { isPatched, readKubeadmConfig, readPatches } from '../cluster/inspection/kubeadm-config.ts';
import { apiUsers, dnsNodes, mirroredPrograms, readWorkloads } from '../cluster/inspection/objects.ts';
import { etcdPeers, tryPaths } from '../cluster/inspection/paths.ts';
import { tiedWorkloads } from '../cluster/inspection/selectors.ts';
import { tryVrrp } from '../cluster/inspection/vrrp-paths.ts';
import { SERVICE_NAME } from '../cluster/survey/certified-name.ts';
import { surveyHost } from '../cluster/survey/host-survey.ts';
import type { Testbed } from '../hosts/provider.ts';
import { answerCoverage } from '../judge/defects/answers.ts';
import { defectsIn } from '../judge/defects/index.ts';
import type { Inspected } from '../judge/defects/inspected.ts';
import { listNodes } from '../kube/calls.ts';
import { type Api, clientOn } from '../kube/client.ts';
import { type Description, hostsWithRole } from '../model/description.ts';
import { endpointUrl, hasVipHolder, rowOf } from '../model/facts.ts';
import type { Defect } from '../model/finding.ts';
import type { ProgramFacts } from '../model/inspection.ts';
import { type LostFlag, lostFlags } from '../model/kubeadm-flags.ts';
import type { VrrpInstance } from '../model/vrrp.ts';
import { groupedBy } from '../util/grouped.ts';
import { count } from '../util/text.ts';
import { withCluster } from './testbeds/find.ts';

const MOST_WORKERS = 16;
const ZONE = 'topology.kubernetes.io/zone';

export interface Inspection extends Inspected {
  readonly defects: readonly Defect[];
}

type ThroughApi = Pick<
  Inspected,
  'apiservers' | 'programs' | 'users' | 'tied' | 'dnsNodes' | 'nodes' | 'lostFlags'
>;

export async function readNodes(api: Api, coverage: Coverage): Promise<readonly k8s.V1Node[]> {
  return (await coverage.part('kubelets and zones', () => listNodes(api), 'list nodes')) ?? [];
}

export async function inspectThroughApi(
  access: ApiserverAccess,
  nodes: readonly k8s.V1Node[],
  coverage: Coverage,
): Promise<ThroughApi> {
  const { api } = access;
  const [apiservers, programs = [], { users = [], tied = [] } = {}, dns = []] = await Promise.all([
    access.apiservers.length > 1
      ? askApiservers(access, nodes, coverage)
      : access.apiservers.map((one) => ({ ...one, version: undefined, answers: [] })),
    coverage.part('the pods of the control plane', () => mirroredPrograms(api), 'list pods in kube-system'),
    coverage.part('the address of the API in add-ons', async () => {
      const workloads = await readWorkloads(api, coverage);
      return { users: await apiUsers(api, workloads, coverage), tied: tiedWorkloads(workloads, nodes) };
    }),
    coverage.part('the pods of DNS', () => dnsNodes(api), 'list pods in kube-system'),
  ]);
  const { checked, needsAccess } = answerCoverage(apiservers);
  coverage.checked.push(...checked);
  coverage.needsAccess.push(...needsAccess);
  const described = nodes.map(({ metadata, spec, status }) => ({
    name: metadata?.name ?? '',
    podNetwork: spec?.podCIDR,
    zone: metadata?.labels?.[ZONE],
    addresses: status?.addresses?.map(({ address }) => address) ?? [],
  }));
  const lost = await flagsUnknownToKubeadm(api, programs, coverage);
  return { apiservers, programs, users, tied, dnsNodes: dns, nodes: described, lostFlags: lost };
}

/** @param programs as their static pods show them */
async function flagsUnknownToKubeadm(
  api: Api,
  programs: readonly ProgramFacts[],
  coverage: Coverage,
): Promise<readonly LostFlag[] | undefined> {
  if (programs.length === 0) return undefined;
  const name = 'the flags that kubeadm would drop';
  const config = await coverage.part(name, () => readKubeadmConfig(api), 'get the configmap kubeadm-config');
  if (!config) return undefined;
  coverage.checked.push(name);
  return programs.flatMap((program) => lostFlags(program, config));
}

/** Leaves out the flags that the patches of upgrade.flags set. Other distributions, such as kubespray, configure kubeadm anew each time. */
async function withoutPatched(
  { testbed, topology }: Cluster,
  lost: readonly LostFlag[],
  coverage: Coverage,
): Promise<readonly LostFlag[]> {
  if ((topology.cluster.distribution ?? 'kubeadm') !== 'kubeadm') return [];
  const perHost = [...groupedBy(lost, ({ host }) => host)].map(async ([name, flags]) => {
    if (!topology.hosts.some((plan) => plan.name === name)) return flags;
    const patches = await coverage.part(`the patches on ${name}`, () =>
      readPatches(testbed.host(name), topology),
    );
    return flags.filter((flag) => !patches || !isPatched(flag, patches));
  });
  return (await Promise.all(perHost)).flat();
}

/** Of a lab or an attached cluster. @param mostWorkers whose hosts are read */
export async function findDefects(
  cluster: Cluster,
  coverage: Coverage,
  mostWorkers = MOST_WORKERS,
): Promise<Inspection> {
  const { topology, credentials, testbed } = cluster;
  const { apiPort: port, endpointName = topology.vip.address } = topology.cluster;
  const access: ApiserverAccess = {
    api: cluster.patient,
    apiservers: cluster.masters.map(({ name: host, address }) => ({ host, address, port })),
    endpointNames: [endpointName],
    clientOf: (server, how) => clientOn(server, credentials, { from: testbed.observer, ...how }),
  };
  const instances = await coverage.part('keepalived', () => cluster.vrrpInstances());
  const [throughApi, onHosts, holders] = await Promise.all([
    readNodes(access.api, coverage).then((nodes) => inspectThroughApi(access, nodes, coverage)),
    inspectHosts(cluster, instances ?? [], coverage, mostWorkers),
    hasVipHolder(topology) ? cluster.vipHolders() : [],
  ]);
  const isRead = ({ host }: { readonly host: string }): boolean =>
    onHosts.hosts.some((one) => one.host === host);
  const inspected: Inspected = {
    ...throughApi,
    ...onHosts,
    programs: [
      ...onHosts.hosts.flatMap(({ programs }) => programs),
      ...throughApi.programs.filter((one) => !isRead(one)),
    ],
    lostFlags: await withoutPatched(cluster, throughApi.lostFlags ?? [], coverage),
    endpoint: endpointUrl(topology).replace(
      topology.vip.address,
      endpointName === SERVICE_NAME ? topology.vip.address : endpointName,
    ),
    holder: holders.length === 1 ? holders[0] : undefined,
    etcdHosts: hostsWithRole(topology, 'etcd').map(({ name }) => name),
    topology,
    instances,
  };
  return { ...inspected, defects: defectsIn(inspected) };
}

async function inspectHosts(
  { testbed, topology }: Cluster,
  instances: readonly VrrpInstance[],
  coverage: Coverage,
  mostWorkers: number,
): Promise<Pick<Inspected, 'hosts' | 'paths'>> {
  const workers = topology.hosts.filter(({ roles }) => roles.every((role) => role === 'node'));
  const chosen = [
    ...topology.hosts.filter((plan) => !workers.includes(plan)),
    ...sampleOf(workers, mostWorkers),
  ];
  const peers = coverage.part('the paths between the members of etcd', () => etcdPeers(testbed));
  const reading = chosen.map(({ name }) =>
    coverage.part(`the files of ${name}`, async () => {
      const host = testbed.host(name);
      const survey = await surveyHost(host);
      if (survey.isRoot)
        return inspectHost({ host, survey, topology, instance: instances.find((one) => one.host === name) });
      coverage.needsAccess.push(`the files of ${name}: needs root; set ssh: { sudo: true } in the inventory`);
      return undefined;
    }),
  );
  const trying = [
    ...chosen.map(({ name }) =>
      coverage.part(`the paths from ${name}`, async () =>
        tryPaths(testbed.host(name), topology, (await peers) ?? new Map<string, string>()),
      ),
    ),
    coverage.part('the paths of VRRP', () => tryVrrp(testbed, instances)),
  ];
  const hosts = (await Promise.all(reading)).flatMap((one) => one ?? []);
  const paths = (await Promise.all(trying)).flatMap((some) => some ?? []);
  const read = rowOf(topology).configuresEachBoot ? 'flags and files' : 'flags, files and the next boot';
  const which = `${hosts.length < chosen.length ? `${hosts.length} of ` : ''}${sampleInWords(chosen.length, topology.hosts.length, 'host')}`;
  coverage.checked.push(`${read} of ${which}; ${count(paths.length, 'path')} between them`);
  for (const { host, facts } of hosts)
    coverage.checked.push(
      ...facts.flatMap(([kind, what]) => (kind === 'sampled' ? `${what} on ${host}` : [])),
    );
  if (rowOf(topology).configuresEachBoot)
    coverage.needsAccess.push(
      `the next boot: needs the configuration that ${topology.cluster.distribution ?? ''} applies at each boot`,
    );
  if (hostsWithRole(topology, 'etcd').length === 0)
    coverage.needsAccess.push('etcd: needs its hosts in the inventory');
  return { hosts, paths };
}

/** The description of the cluster with its present defects. @param note gets what could not be checked */
export async function withDefects(testbed: Testbed, note: (text: string) => void): Promise<Description> {
  const { topology } = testbed.descriptor;
  const coverage = new Coverage();
  const found = await coverage.part('hidden defects', () =>
    // A fault may restart any worker.
    withCluster(testbed, (cluster) => findDefects(cluster, coverage, Infinity)),
  );
  for (const text of coverage.notChecked) note(`not checked: ${text}`);
  const defects = found?.defects.filter(({ severity }) => severity !== 'note');
  return { ...topology, cluster: { ...topology.cluster, ...(defects && { defects }) } };
}
