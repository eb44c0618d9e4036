// Takes the endpoint, the networks, the timers and the layout of etcd from the user's documents for kubeadm.
import { isIP } from 'node:net';
import { z } from 'zod';
import { type ClusterTimers, type DurationWithSource, hostsWithRole } from '../../domain/description.ts';
import { API_PORT } from '../../domain/ports.ts';
import { networkSchema } from '../../domain/topology/schema.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { omit } from '../../util/omit.ts';
import { valueAtPath } from '../located-yaml.ts';
import { withNamedEtcdServers } from './etcd-servers.ts';
import {
  extraArgOf,
  type KubeadmDocument,
  type KubeadmKind,
  userKubeadmDocuments,
} from './kubeadm-documents.ts';

export const DEFAULT_CERTIFICATES_DIR = '/etc/kubernetes/pki';
const ENDPOINT_PATTERN = /^([A-Za-z\d][\w.-]*)(?::(\d{1,5}))?$/;
const LEASE_FLAGS = {
  leaseDuration: 'leader-elect-lease-duration',
  leaseRenewDeadline: 'leader-elect-renew-deadline',
  leaseRetryPeriod: 'leader-elect-retry-period',
} as const;

/** A value in the last document that sets it. */
interface KubeadmSetting {
  readonly value: unknown;
  readonly place: string;
  /** Returns the error for a value that a lab cannot have. */
  readonly refuse: (expected: string) => Error;
}

type FindSetting = (kind: KubeadmKind, ...path: readonly string[]) => KubeadmSetting | undefined;

function settingFinder(documents: readonly KubeadmDocument[]): FindSetting {
  return (kind, ...path) => {
    const isSet = ({ yaml }: KubeadmDocument): boolean => (valueAtPath(yaml.value, path) ?? '') !== '';
    const found = documents.findLast((one) => one.kind === kind && isSet(one));
    if (!found) return undefined;
    const value = valueAtPath(found.yaml.value, path);
    const shown = typeof value === 'object' ? 'this setting' : JSON.stringify(value);
    return {
      value,
      place: `${found.file}:${found.yaml.lineOf(path)}`,
      refuse: (expected) => found.yaml.unusable([{ path, text: `found ${shown}, expected ${expected}` }]),
    };
  };
}

/** @throws UsageError if a setting does not fit the topology */
export function withKubeadmSettings(topology: Topology): Topology {
  const find = settingFinder(userKubeadmDocuments(topology));
  const network = (key: string): string | undefined => {
    const setting = find('ClusterConfiguration', 'networking', key);
    const read = networkSchema.safeParse(setting?.value);
    if (setting && !read.success) throw setting.refuse('one IPv4 network, because a lab has no IPv6');
    return read.data;
  };
  const version = String(find('ClusterConfiguration', 'kubernetesVersion')?.value);
  const apiPort = z.int().safeParse(find('InitConfiguration', 'localAPIEndpoint', 'bindPort')?.value).data;
  const timers = timersOf(find);
  const planned: Topology = {
    ...topology,
    podNetwork: network('podSubnet') ?? topology.podNetwork,
    serviceNetwork: network('serviceSubnet') ?? topology.serviceNetwork,
    ...(/^v?1\.\d+\.\d+$/.test(version) && { kubernetesVersion: version.replace(/^v?/, 'v') }),
    ...(apiPort && apiPort !== API_PORT && { apiPort }),
    ...(Object.keys(timers).length > 0 && { timers }),
    ...certificatesAndDomainOf(find),
  };
  const etcdServers = extraArgOf(
    find('ClusterConfiguration', 'apiServer', 'extraArgs')?.value,
    'etcd-servers',
  );
  const withEtcd = withNamedEtcdServers(withEtcdLayout(planned, find), etcdServers);
  return withEndpoint(withEtcd, find('ClusterConfiguration', 'controlPlaneEndpoint'));
}

function certificatesAndDomainOf(find: FindSetting): Pick<Topology, 'certificatesDir' | 'dnsDomain'> {
  const read = (setting: KubeadmSetting | undefined, valid: RegExp, expected: string): string | undefined => {
    if (setting && !valid.test(String(setting.value))) throw setting.refuse(expected);
    return setting && String(setting.value).replace(/[/.]+$/, '');
  };
  const folder = read(
    find('ClusterConfiguration', 'certificatesDir'),
    /^(?!\/etc\/kubernetes\/pki\/.)\/\w/,
    `an absolute path that is not below ${DEFAULT_CERTIFICATES_DIR}`,
  );
  // kubelet's own setting decides which domain the pods search.
  const dnsDomain = read(
    find('KubeletConfiguration', 'clusterDomain') ?? find('ClusterConfiguration', 'networking', 'dnsDomain'),
    /^[a-z\d][a-z\d.-]*$/i,
    'a domain such as cluster.local',
  );
  return {
    ...(folder !== undefined && folder !== DEFAULT_CERTIFICATES_DIR && { certificatesDir: folder }),
    ...(dnsDomain !== undefined && { dnsDomain }),
  };
}

function withEtcdLayout(topology: Topology, find: FindSetting): Topology {
  const local = find('ClusterConfiguration', 'etcd', 'local');
  if (local && !topology.hasEtcdPods)
    throw local.refuse('no local etcd, or a topology in which exactly the masters have the role etcd');
  const etcdDataDir = find('ClusterConfiguration', 'etcd', 'local', 'dataDir')?.value;
  if (typeof etcdDataDir === 'string') {
    const hosts = topology.hosts.map((host) =>
      host.roles.includes('etcd') ? { ...host, etcdDataDir } : host,
    );
    return { ...topology, hosts };
  }
  if (!find('ClusterConfiguration', 'etcd', 'external')) return topology;
  const endpoints = find('ClusterConfiguration', 'etcd', 'external', 'endpoints')?.value;
  const withUnits = omit(topology, 'hasEtcdPods');
  return Array.isArray(endpoints) && endpoints.length > 1 ? { ...withUnits, etcdServers: 'all' } : withUnits;
}

/** A name that no host has stands for the VIP. An endpoint on a single host stays as it is, and clients are still measured at the VIP. */
function withEndpoint(topology: Topology, setting: KubeadmSetting | undefined): Topology {
  if (!setting) return topology;
  const [, name, port = topology.apiPort ?? API_PORT] = ENDPOINT_PATTERN.exec(String(setting.value)) ?? [];
  if (name === undefined) throw setting.refuse('a name or an IPv4 address, with an optional port');
  const { vip, hosts, observer } = topology;
  if (name === vip.address) return { ...topology, endpoint: { port: Number(port) } };
  const own = hostsWithRole(topology, 'master').flatMap((host) => [host.name, host.address]);
  if ([...own, 'localhost', '127.0.0.1'].includes(name)) return topology;
  if (isIP(name) !== 0) throw setting.refuse(`the VIP ${vip.address} of the topology, or a name for it`);
  const names = { [name]: vip.address };
  return {
    ...topology,
    endpoint: { name, port: Number(port) },
    hosts: hosts.map((host) => ({ ...host, names: { ...names, ...host.names } })),
    observer: { ...observer, names },
  };
}

function timersOf(find: FindSetting): ClusterTimers {
  const read = (flag: string, unit: string, ...component: readonly string[]): DurationWithSource[] => {
    const setting = find('ClusterConfiguration', ...component, 'extraArgs');
    const text = extraArgOf(setting?.value, flag);
    const value = text === undefined ? undefined : parseDurationMs(`${text}${unit}`);
    return setting && value !== undefined ? [{ value, from: `${setting.place} (--${flag})` }] : [];
  };
  const readings = {
    etcdElection: read('election-timeout', 'ms', 'etcd', 'local'),
    etcdHeartbeat: read('heartbeat-interval', 'ms', 'etcd', 'local'),
    nodeGrace: read('node-monitor-grace-period', '', 'controllerManager'),
    ...Object.fromEntries(
      Object.entries(LEASE_FLAGS).map(([timer, flag]) => [
        timer,
        [...read(flag, '', 'controllerManager'), ...read(flag, '', 'scheduler')],
      ]),
    ),
  };
  return Object.fromEntries(
    Object.entries(readings).flatMap(([timer, found]) =>
      found
        .toSorted((one, other) => other.value - one.value)
        .slice(0, 1)
        .map((slowest) => [timer, slowest]),
    ),
  );
}
