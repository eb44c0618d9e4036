// Reads the settings that affect availability from the configuration files of kubeadm, k3s, RKE2 and Talos, and from scripts that start
// etcd.
import { distributionNamedIn } from '../domain/distributions.ts';
import type { InstallerFile } from '../domain/installer.ts';
import { API_PORT } from '../domain/ports.ts';
import { isGoFalse, isGoTrue } from './kube-vip/settings.ts';
import { valueAtPath } from './located-yaml.ts';
import { findNodeSpecificArgs, hostOfEndpoint } from './node-specific-args.ts';
import { isPlaceholderValue } from './placeholders.ts';
import { isRancherConfig, isTalosConfig } from './recognition/installer-evidence.ts';
import { isMapping } from './yaml-documents.ts';

type InstallerSettings = Omit<InstallerFile, 'file' | 'placeholders'>;

const HTTPS_PORT = 443;

/** Matches keys that only k3s and RKE2 servers have, and agents do not. */
const RANCHER_SERVER_KEY_PATTERN =
  /^(tls-san|cluster-\w+|service-cidr|advertise-address|write-kubeconfig-mode|cni|disable|flannel-backend|etcd-[\w-]+|kube-(apiserver|scheduler|controller-manager)-arg|datastore-endpoint)\+?$/;
/**
 * Settings that must be equal on all servers, with their defaults. A server with a different value cannot join ("Critical Configuration
 * Values" in the k3s and RKE2 manuals).
 */
const RANCHER_CRITICAL_DEFAULTS: Readonly<Record<string, string | undefined>> = {
  'cluster-cidr': '10.42.0.0/16',
  'service-cidr': '10.43.0.0/16',
  'cluster-dns': undefined,
  'cluster-domain': 'cluster.local',
  'flannel-backend': 'vxlan',
  'flannel-ipv6-masq': 'false',
  'flannel-external-ip': 'false',
  'egress-selector-mode': 'agent',
  'secrets-encryption': 'false',
  'embedded-registry': 'false',
  'disable-cloud-controller': 'false',
  'disable-helm-controller': 'false',
  'disable-network-policy': 'false',
};

/** Reads values from a configuration file by dotted key, and records the keys whose values are placeholders. */
class ConfigValueReader {
  readonly placeholders = new Set<string>();

  all(document: unknown, key: string): readonly string[] {
    const texts = [valueAtPath(document, key.split('.')) ?? []]
      .flat()
      .flatMap((one) =>
        typeof one === 'string' || typeof one === 'number' || typeof one === 'boolean' ? String(one) : [],
      );
    if (texts.some(isPlaceholderValue)) this.placeholders.add(key);
    return texts.filter((one) => one !== '' && !isPlaceholderValue(one));
  }

  one(document: unknown, key: string): string | undefined {
    return this.all(document, key)[0];
  }

  /** Reads one entry of extraArgs, which is a mapping or, since kubeadm's v1beta4, a list of names and values. */
  argument(document: unknown, key: string, name: string): string | undefined {
    const found = valueAtPath(document, key.split('.'));
    return Array.isArray(found)
      ? this.one(
          found.findLast((one) => valueAtPath(one, ['name']) === name),
          'value',
        )
      : this.one(document, `${key}.${name}`);
  }
}

/**
 * @param values the file's parsed YAML documents
 * @returns undefined if the file belongs to no known installer
 */
export function parseInstallerFile(
  file: string,
  text: string,
  values: readonly unknown[],
): InstallerFile | undefined {
  const documents = values.filter(isMapping);
  const read = new ConfigValueReader();
  const kubeadmDocuments = documents.filter(({ apiVersion }) =>
    String(apiVersion).startsWith('kubeadm.k8s.io/'),
  );
  const found =
    (kubeadmDocuments.length > 0 && parseKubeadmSettings(kubeadmDocuments, read)) ||
    (isTalosConfig(documents) && parseTalosSettings(documents, read)) ||
    (isRancherConfig(file, documents) && parseRancherSettings(documents[0] ?? {}, `${file} ${text}`, read));
  return found ? { file, ...found, placeholders: [...read.placeholders] } : undefined;
}

function hostIfSet(endpoint: string | undefined): string | undefined {
  return endpoint && hostOfEndpoint(endpoint);
}

function portOfEndpoint(endpoint: string | undefined): number | undefined {
  return Number(/:(\d+)\/?$/.exec(endpoint ?? '')?.[1]) || undefined;
}

/** Returns the host of each member in etcd's --initial-cluster. A member with several peer URLs counts once. */
function hostsOfInitialCluster(members: string): string[] {
  const urls = new Map(members.split(',').map((one) => [one.split('=')[0], one.replace(/^[^=]*=/, '')]));
  return [...urls.values()].map(hostOfEndpoint);
}

function parseKubeadmSettings(
  documents: readonly Readonly<Record<string, unknown>>[],
  read: ConfigValueReader,
): InstallerSettings {
  const [cluster, init, join] = ['Cluster', 'Init', 'Join'].map((name) =>
    documents.find(({ kind }) => kind === `${name}Configuration`),
  );
  const local = init ?? valueAtPath(join, ['controlPlane']);
  const own = read.all(local, 'localAPIEndpoint.advertiseAddress').filter((one) => one !== '0.0.0.0');
  const forAll = read.argument(cluster, 'apiServer.extraArgs', 'advertise-address');
  const url = read.one(cluster, 'controlPlaneEndpoint');
  const advertised =
    forAll !== undefined && forAll !== '0.0.0.0'
      ? { key: 'apiServer.extraArgs.advertise-address', address: forAll, isForAll: true }
      : own[0] && { key: 'localAPIEndpoint.advertiseAddress', address: own[0], isForAll: false };
  const hasSettings = Object.keys(cluster ?? {}).some((key) => key !== 'apiVersion' && key !== 'kind');
  const external = read.all(cluster, 'etcd.external.endpoints').map(hostOfEndpoint);
  const initial = hostsOfInitialCluster(
    read.argument(cluster, 'etcd.local.extraArgs', 'initial-cluster') ?? '',
  );
  // A document that lists several members is written for one host, as in kubeadm's guide to an external etcd.
  const isForOneHost = initial.length > 1;
  const isOnlyEtcd = isForOneHost && url === undefined && !('apiServer' in (cluster ?? {}));
  return {
    program: 'kubeadm',
    distribution: 'kubeadm',
    isControlPlane: (cluster ?? local) !== undefined,
    endpoint:
      hasSettings && !isOnlyEtcd && !read.placeholders.has('controlPlaneEndpoint')
        ? { key: 'controlPlaneEndpoint', address: hostIfSet(url), port: portOfEndpoint(url) }
        : undefined,
    joinAddress: init ? undefined : hostIfSet(read.one(join, 'discovery.bootstrapToken.apiServerEndpoint')),
    nodeSpecificArgs: isForOneHost
      ? []
      : findNodeSpecificArgs((key, name) => read.argument(cluster, key, name)),
    ownAddresses: own,
    advertised: advertised || undefined,
    apiPort:
      local === undefined ? undefined : Number(read.one(local, 'localAPIEndpoint.bindPort') ?? API_PORT),
    // A single endpoint may be a load balancer, so it does not reveal the number of members.
    etcdHosts: isOnlyEtcd
      ? initial
      : external.length > 1 && !read.placeholders.has('etcd.external.endpoints')
        ? external
        : undefined,
    electionMs: Number(read.argument(cluster, 'etcd.local.extraArgs', 'election-timeout')) || undefined,
    withoutElection: componentsWithoutElection((key) =>
      read.argument(cluster, `${key}.extraArgs`, 'leader-elect'),
    ),
  };
}

function componentsWithoutElection(
  valueFor: (key: string, program: string) => string | undefined,
): readonly string[] {
  const programs = { controllerManager: 'kube-controller-manager', scheduler: 'kube-scheduler' };
  return Object.entries(programs).flatMap(([key, program]) =>
    isGoFalse(valueFor(key, program)) ? program : [],
  );
}

function parseTalosSettings(
  documents: readonly Readonly<Record<string, unknown>>[],
  read: ConfigValueReader,
): InstallerSettings {
  const main = documents.find((one) => 'machine' in one || 'cluster' in one);
  const interfaces = [valueAtPath(main, ['machine', 'network', 'interfaces']) ?? []].flat();
  const url = read.one(main, 'cluster.controlPlane.endpoint');
  const address = hostIfSet(url);
  // Talos ignores the case of the machine type.
  const isControlPlane = /^(controlplane|init)$/i.test(read.one(main, 'machine.type') ?? '');
  const vips = [
    ...interfaces.flatMap((one) => read.all(one, 'vip.ip')),
    ...documents.flatMap((one) => (one['kind'] === 'Layer2VIPConfig' ? read.all(one, 'name') : [])),
  ];
  const advertised = read.argument(main, 'cluster.apiServer.extraArgs', 'advertise-address');
  return {
    program: 'Talos',
    distribution: 'Talos',
    isControlPlane,
    endpoint:
      address === undefined
        ? undefined
        : { key: 'cluster.controlPlane.endpoint', address, port: portOfEndpoint(url) ?? HTTPS_PORT },
    ownAddresses: isControlPlane
      ? interfaces.flatMap((one) => read.all(one, 'addresses')).map((one) => one.replace(/\/.*/, ''))
      : [],
    advertised:
      advertised === undefined
        ? undefined
        : { key: 'cluster.apiServer.extraArgs.advertise-address', address: advertised, isForAll: false },
    vip: vips[0],
    apiPort: Number(read.one(main, 'cluster.controlPlane.localAPIServerPort')) || undefined,
    electionMs: Number(read.argument(main, 'cluster.etcd.extraArgs', 'election-timeout')) || undefined,
    withoutElection: componentsWithoutElection((key) =>
      read.argument(main, `cluster.${key}.extraArgs`, 'leader-elect'),
    ),
    // A file without an endpoint is probably a patch, so it is not compared with other nodes' files.
    shared:
      address === undefined
        ? undefined
        : { 'cluster.controlPlane.endpoint': address, ...(vips[0] && { 'vip.ip': vips[0] }) },
  };
}

function parseRancherSettings(
  config: Readonly<Record<string, unknown>>,
  text: string,
  read: ConfigValueReader,
): InstallerSettings {
  const named = /:9345\b/.test(text) || 'cni' in config ? 'RKE2' : distributionNamedIn(text);
  const argument = (key: string, name: string): string | undefined =>
    read
      .all(config, key)
      .map((one) => new RegExp(`^(?:--)?${name}=(.*)`).exec(one)?.[1])
      .findLast(Boolean);
  const list = (key: string): readonly string[] => read.all(config, key).flatMap((one) => one.split(','));
  const key = 'advertise-address' in config ? 'advertise-address' : 'node-ip';
  const [address] = list(key);
  const isControlPlane = Object.keys(config).some((one) => RANCHER_SERVER_KEY_PATTERN.test(one));
  const shared = Object.entries(RANCHER_CRITICAL_DEFAULTS).flatMap(([name, usual]) => {
    const value = read.all(config, name).join() || usual;
    return value === undefined ? [] : [[name, value] as const];
  });
  const names = list('tls-san');
  return {
    program: named ?? 'RKE2 or k3s',
    // k3s is a safe fallback, because the lint rules treat k3s and RKE2 alike.
    distribution: named ?? 'k3s',
    isControlPlane,
    startsCluster: isGoTrue(read.one(config, 'cluster-init')) && !('server' in config),
    joinAddress: hostIfSet(read.one(config, 'server')),
    ownAddresses: list('node-ip'),
    advertised: isControlPlane && address !== undefined ? { key, address, isForAll: false } : undefined,
    apiPort: Number(read.one(config, 'https-listen-port') ?? API_PORT),
    certifiedNames: read.placeholders.has('tls-san') || 'tls-san+' in config ? undefined : names,
    electionMs: Number(argument('etcd-arg', 'election-timeout')) || undefined,
    withoutElection: componentsWithoutElection((_, program) => argument(`${program}-arg`, 'leader-elect')),
    // A file in config.yaml.d holds only some of the keys, so it is not compared with other servers' files.
    shared: text.includes('config.yaml.d/') ? undefined : Object.fromEntries(shared),
  };
}

/**
 * Counts the members in a script that bootstraps etcd. A script that joins an existing cluster is ignored, because it lists only the
 * members that exist at that time.
 */
export function parseEtcdStartScript(file: string, script: string): InstallerFile | undefined {
  const [, members] =
    /^[^#\n]*(?:--initial-cluster[= ]+|ETCD_INITIAL_CLUSTER=)["']?([^\s"']+=[^\s"']+)/m.exec(script) ?? [];
  if (members === undefined || /initial.cluster.state[= "']+existing/i.test(script)) return undefined;
  return {
    file,
    program: 'etcd',
    isControlPlane: false,
    ownAddresses: [],
    etcdHosts: hostsOfInitialCluster(members),
    placeholders: [],
  };
}
