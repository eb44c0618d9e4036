// Derives the topology of an existing cluster from an inventory and from a survey of its hosts and API.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import ipaddr from 'ipaddr.js';
import type { Host } from '../../hosts/host.ts';
import type { HostPlan } from '../../domain/description.ts';
import type { KeepalivedPlan, DescribedTopology, Topology } from '../../domain/topology/topology.ts';
import { UsageError } from '../../util/errors.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { findBalancerHosts } from './balancer.ts';
import { hasProgram } from './components.ts';
import type { HostSurvey } from './host-survey.ts';
import type { Inventory } from './inventory.ts';
import { flagValue, toHostPath, findPodOfProgram } from './manifests.ts';
import { etcdSetting } from './settings.ts';
import {
  apiserverCertificatePath,
  descriptionFromSurvey,
  type ClusterSurvey,
  surveyHostsAndApi,
  findProgramOnAnyHost,
} from './survey.ts';
import type { SurveyedVip } from './vip.ts';

export interface DiscoveredCluster extends ClusterSurvey {
  readonly topology: DescribedTopology;
}

/** These networks are assumed if --cluster-cidr or --service-cluster-ip-range is not set. */
const DEFAULT_POD_NETWORK = '10.244.0.0/16';
const DEFAULT_SERVICE_NETWORK = '10.96.0.0/12';

/**
 * @param hosts the reachable hosts, with their names from the inventory
 * @throws UsageError if no host runs a control plane
 */
export async function discoverCluster(
  inventory: Inventory,
  hosts: readonly Host[],
  observer: Host,
): Promise<DiscoveredCluster> {
  const findings = await surveyHostsAndApi({ hosts, observer, endpoint: inventory.endpoint });
  const address = inventory.observer.local ? await localAddressTowards(findings.vip) : undefined;
  const plan = topologyFromSurvey(
    inventory,
    address ?? inventory.observer.address ?? observer.address,
    findings,
  );
  const cluster = { isLab: false, ...(await descriptionFromSurvey(findings, plan.hosts, hosts)) };
  return { ...findings, topology: { ...plan, cluster } };
}

/** Returns this machine's source address towards the VIP, which is what the hosts see unless there is NAT in between. No packet is sent. */
async function localAddressTowards({ address, port }: SurveyedVip): Promise<string | undefined> {
  const socket = createSocket('udp4');
  try {
    socket.connect(port, address);
    await once(socket, 'connect');
    return socket.address().address;
  } catch {
    return undefined;
  } finally {
    socket.close();
  }
}

/**
 * @param address the address of the observer
 * @throws UsageError if a host is no part of the cluster
 */
export function topologyFromSurvey(
  { name, observer, protect, upgrade, hosts: entries }: Inventory,
  address: string,
  { kubernetes, surveys, vip }: Pick<ClusterSurvey, 'kubernetes' | 'surveys' | 'vip'>,
): Topology {
  const balancers = findBalancerHosts(surveys, vip);
  const hosts = surveys.map((survey) => {
    const entry = entries.find((one) => one.name === survey.name);
    return hostPlanFromSurvey(survey, entry, { kubernetes, vip }, balancers.includes(survey));
  });
  const podNetwork = flagValue(findProgramOnAnyHost(surveys, 'kube-controller-manager'), 'cluster-cidr');
  const serviceNetwork = flagValue(
    findProgramOnAnyHost(surveys, 'kube-apiserver'),
    'service-cluster-ip-range',
  );
  return {
    name,
    network: hostNetworkCidr(surveys, hosts),
    vip: { address: vip.address, prefixLength: vip.prefixLength },
    podNetwork: podNetwork?.split(',')[0] ?? DEFAULT_POD_NETWORK,
    serviceNetwork: serviceNetwork?.split(',')[0] ?? DEFAULT_SERVICE_NETWORK,
    keepalived: keepalivedPlanFromVip(vip),
    hosts,
    observer: { ...observer, address },
    ...(upgrade && { upgrade }),
    ...(protect && {
      protect: protect.map((one) => hosts[surveys.findIndex((survey) => survey.name === one)]?.name ?? one),
    }),
  };
}

function hostPlanFromSurvey(
  survey: HostSurvey,
  entry: Inventory['hosts'][number] | undefined,
  { kubernetes: { nodes }, vip }: Pick<ClusterSurvey, 'kubernetes' | 'vip'>,
  isBalancer: boolean,
): HostPlan {
  // The VIP is not the host's own address, although the host may hold it now.
  const own = survey.addresses
    .map((address) => address.split('/')[0] ?? '')
    .filter((address) => !isBalancer || address !== vip.address);
  const node =
    nodes.find(({ addresses }) => addresses.some((address) => own.includes(address))) ??
    nodes.find(({ name }) => name === survey.hostname);
  const isMember = hasProgram(survey, 'etcd');
  const isMaster = hasProgram(survey, 'kube-apiserver');
  if (!isMember && !isMaster && !node && !isBalancer) {
    throw new UsageError(
      `${survey.name} is not part of the cluster: no node has one of its addresses, it does not run etcd, and its keepalived does not have the VIP`,
      { hint: 'remove it from the hosts of the inventory, or make it the observer' },
    );
  }
  const priority = vip.instances.find(({ host }) => host === survey.name)?.priority;
  const name = node?.name ?? survey.name;
  return {
    name,
    address: node?.addresses.find((address) => !address.includes(':')) ?? entry?.address ?? own[0] ?? '',
    roles: [
      ...(isMaster ? (['master'] as const) : node ? (['node'] as const) : []),
      ...(isMember ? (['etcd'] as const) : []),
      ...(isBalancer ? (['balancer'] as const) : []),
    ],
    ...((isMaster || isBalancer) && priority !== undefined && { priority }),
    ...(isMaster && !node && { isNode: false as const }),
    ...(isMember && {
      etcdName: etcdSettingValue(survey, 'name') ?? survey.hostname,
      etcdDataDir: toHostPath(
        findPodOfProgram(survey.pods, 'etcd') ?? {},
        etcdSettingValue(survey, 'data-dir') ?? '/var/lib/etcd',
      ),
    }),
    ...(isMaster && { apiserverCertificate: apiserverCertificatePath(survey) }),
    ...(!isMaster && node && customKubeletAccess(survey, vip)),
    // If the node's name differs from the host's name in the ssh_config, the ssh_config name is kept as an alias.
    ssh: { ...entry?.ssh, ...(name !== survey.name && { alias: survey.name }) },
    ...(entry?.power && { power: entry.power }),
  };
}

function customKubeletAccess(
  { kubeletAccess }: HostSurvey,
  { address, name, port }: SurveyedVip,
): Pick<HostPlan, 'kubeletAccess'> {
  if (!kubeletAccess || !URL.canParse(kubeletAccess.server)) return {};
  const url = new URL(kubeletAccess.server);
  const isEndpoint = [address, name].includes(hostnameOfUrl(url)) && Number(url.port || 443) === port;
  return isEndpoint ? {} : { kubeletAccess: { ...kubeletAccess, server: url.origin } };
}

function etcdSettingValue(survey: HostSurvey, flag: string): string | undefined {
  const setting = etcdSetting(survey, flag);
  return 'value' in setting ? setting.value : undefined;
}

/** Returns the CIDR of the hosts' network, taken from the first interface that has a host's address. */
function hostNetworkCidr(surveys: readonly HostSurvey[], hosts: readonly HostPlan[]): string {
  const cidr = surveys
    .flatMap((survey) => survey.addresses)
    .find(
      (one) => hosts.some(({ address }) => one.startsWith(`${address}/`)) && ipaddr.IPv4.isValidCIDR(one),
    );
  if (cidr === undefined) return '0.0.0.0/0';
  return `${ipaddr.IPv4.networkAddressFromCIDR(cidr).toString()}/${cidr.split('/')[1] ?? '32'}`;
}

/** The VRRP password is omitted, because the result is stored. */
function keepalivedPlanFromVip({ instances }: SurveyedVip): KeepalivedPlan {
  const [first] = instances;
  const [check] = first?.trackScripts ?? [];
  return {
    virtualRouterId: first?.virtualRouterId ?? 0,
    advertIntervalS: first?.advertIntervalS ?? 1,
    authPass: '',
    check: { intervalS: check?.intervalS ?? 1, weight: check?.weight ?? 0 },
    ...(first?.garpMasterRefreshS !== undefined && { garpMasterRefreshS: first.garpMasterRefreshS }),
  };
}
