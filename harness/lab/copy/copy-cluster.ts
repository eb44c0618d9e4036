// Reads a kubeadm cluster, and returns the topology and the files of a lab that copies it. The cluster is not changed.
import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { type KubeadmConfig, parseKubeadmConfig } from '../../cluster/inspection/kubeadm-config.ts';
import { type Description, vipCandidateHosts } from '../../domain/description.ts';
import { API_PORT } from '../../domain/ports.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { formatNameList } from '../../util/text.ts';
import { accountsFile, fileForLab, redactYaml } from './adapt-files.ts';
import type { ApiSettings } from './api-settings.ts';
import type { HostReader, TextFile } from './host-reader.ts';
import {
  clusterConfigurationForLab,
  editsOfPod,
  type KubeadmContext,
  kubeadmPodForLab,
  kubeletConfigurationForLab,
  kubeletFlagsForLab,
  kubeProxyConfigurationForLab,
} from './kubeadm-documents.ts';
import { filesOfFolder, KUBEADM_FILE } from './lab-folder.ts';
import { type CopiedHost, type CopyLayout, layoutOfCopy } from './layout.ts';
import { CopyNoteList } from './notes.ts';
import {
  generatedFile,
  type HostReading,
  hostSettingFiles,
  kubeletServerFile,
  namesFile,
  readHost,
  unitPathInLab,
} from './read-host.ts';
import { Redactor } from './redact.ts';
import { PROXY_PROGRAMS } from './references.ts';
import { topologyKeys } from './topology-keys.ts';

export interface CopySource {
  readonly topology: Description;
  readonly api: ApiSettings;
  readonly readerOf: (host: string) => HostReader;
}

export interface ClusterCopy {
  /** The paths are relative to the folder of the copy. */
  readonly files: readonly TextFile[];
  /** The lines that list what is left out or changed. */
  readonly notes: readonly string[];
}

interface ReadHost extends CopiedHost, HostReading {
  readonly reader: HostReader;
}

interface Copying extends CopySource {
  readonly config: KubeadmConfig;
  readonly layout: CopyLayout;
  readonly redactor: Redactor;
  readonly list: CopyNoteList;
}

/** @throws UsageError unless kubeadm built the cluster */
export function requireKubeadmCluster({ name, cluster: { distribution = 'kubeadm' } }: Description): void {
  if (distribution !== 'kubeadm') throw notKubeadmError(name, `it is a cluster of ${distribution}`);
}

function notKubeadmError(cluster: string, found: string): UsageError {
  return new UsageError(`cannot copy ${cluster}: ${found}, and holdfast copies only clusters of kubeadm`, {
    hint: 'write a topology, and give it your files of keepalived and the balancer: see docs/your-files.md',
  });
}

/** @throws UsageError if no lab can copy the cluster, and HoldfastError if a host cannot be read */
export async function copyCluster(source: CopySource): Promise<ClusterCopy> {
  const { topology, api } = source;
  if (api.clusterConfiguration === undefined)
    throw notKubeadmError(topology.name, 'it has no ConfigMap kubeadm-config');
  const config = parseKubeadmConfig(api.clusterConfiguration);
  const list = new CopyNoteList();
  const etcdAddresses = await resolveExternalEtcd(source, config);
  const layout = layoutOfCopy({ ...config, topology, nodes: api.nodes, etcdAddresses }, list.about());
  const hosts = await readHosts(source, layout, list);
  const redactor = new Redactor(
    hosts.flatMap(({ files }) => files),
    topology.hosts.map(({ name }) => name),
  );
  const copying = { ...source, config, layout, redactor, list };
  const filesByHost = new Map<string, readonly TextFile[]>();
  // The hosts take turns, so that the same cluster always gets the same placeholders.
  for (const host of hosts) filesByHost.set(host.name, await filesOfHost(host, copying));
  const masters = hosts.filter(({ roles }) => roles.includes('master'));
  const pathsByMaster = masters.map(({ name }) => (filesByHost.get(name) ?? []).map(({ path }) => path));
  const paths = pathsByMaster.flat().filter((path) => pathsByMaster.every((own) => own.includes(path)));
  const kubeadm = kubeadmDocuments(api.clusterConfiguration, paths, copying);
  const keys = topologyKeys({ ...source, layout, hosts }, list.about());
  noteWhatNoLabHas(hosts, copying);
  const notes = list.lines();
  return {
    notes,
    files: filesOfFolder({ from: topology.name, keys, hosts: layout.hosts, filesByHost, kubeadm, notes }),
  };
}

async function resolveExternalEtcd(
  { topology, readerOf }: CopySource,
  config: KubeadmConfig,
): Promise<readonly string[]> {
  const urls = config.externalEtcd?.['etcd-servers']?.split(',') ?? [];
  const names = urls.filter((url) => URL.canParse(url)).map((url) => new URL(url).hostname);
  const master = topology.hosts.find(({ roles }) => roles.includes('master'));
  const resolved = master && (await readerOf(master.name).resolve(names.filter((name) => isIP(name) === 0)));
  return names.map((name) => resolved?.get(name) ?? name);
}

/** A host that cannot be reached is an error, because a copy without its files would test another design. */
async function readHosts(
  { topology, readerOf }: CopySource,
  layout: CopyLayout,
  list: CopyNoteList,
): Promise<readonly ReadHost[]> {
  const reached = await Promise.all(
    layout.hosts.flatMap((host) => {
      const reader = host.original === undefined ? undefined : readerOf(host.original);
      return reader ? reader.facts().then((facts) => ({ ...host, reader, facts })) : [];
    }),
  );
  const candidates = vipCandidateHosts({ hosts: reached });
  const reading = reached.map(async (host) => {
    const peers = candidates.includes(host) ? candidates : [host];
    const services = PROXY_PROGRAMS.filter((program) =>
      peers.some(({ facts }) => facts.commandLines[program]),
    );
    const usesBgp = topology.cluster.vip.bgp !== undefined;
    const read = await readHost(host.reader, { facts: host.facts, services, usesBgp }, list.about(host.name));
    if (host.roles.includes('master') && !read.kubeadmPods.some(({ pod }) => pod.name === 'kube-apiserver')) {
      throw new EnvironmentError(`${host.name}: cannot read /etc/kubernetes/manifests/kube-apiserver.yaml`, {
        hint: 'if the file exists, set ssh: { sudo: true } in the inventory, and attach the cluster again',
      });
    }
    return { ...host, ...read };
  });
  return Promise.all(reading);
}

async function filesOfHost(host: ReadHost, copying: Copying): Promise<readonly TextFile[]> {
  const { config, layout, redactor, list } = copying;
  const notes = list.about(host.name);
  const own = host.files
    .filter(({ isInLab }) => !isInLab)
    .flatMap((file) =>
      fileForLab(file.kind === 'unit' ? { ...file, path: unitPathInLab(file.path) } : file, redactor, notes),
    );
  const context = { config, paths: own.map(({ path }) => path), notes };
  const files = [
    ...own,
    ...accountsFile(host.files),
    ...hostSettingFiles(host, notes),
    ...editedPods(host, context, redactor),
    ...kubeletFiles(host, context, copying),
  ];
  return [
    ...files,
    ...(await namesFile(
      host,
      files.map(({ text }) => text),
      layout,
      notes,
    )),
  ];
}

/** The whole manifest is copied, because kubeadm's documents cannot describe an edit on one host, or the removal of a flag. */
function editedPods(
  { kubeadmPods }: ReadHost,
  context: KubeadmContext,
  redactor: Redactor,
): readonly TextFile[] {
  return kubeadmPods.flatMap((file) => {
    const edits = editsOfPod(file, context);
    if (edits.length === 0) return [];
    const { path, mode } = file;
    context.notes.changed(
      `${path} differs from kubeadm-config (${formatNameList(edits)}), so it replaces kubeadm's file`,
    );
    return { path, mode, text: redactYaml(path, [kubeadmPodForLab(file, context)], redactor, context.notes) };
  });
}

function kubeletFiles(host: ReadHost, context: KubeadmContext, copying: Copying): readonly TextFile[] {
  const { facts, kubeletConfig } = host;
  const flags = kubeletFlagsForLab(facts.commandLines['kubelet'] ?? [], context);
  const server = unusualServer(facts.kubeletServer, copying);
  // Since v1.33, kubeadm itself points the kubelet of a control-plane node at the apiserver beside it.
  const isPinned =
    server !== undefined && !(host.roles.includes('master') && new URL(server).hostname === host.address);
  const files = [
    ...generatedFile(
      '/etc/default/kubelet',
      flags.length > 0 ? [`KUBELET_EXTRA_ARGS=${flags.join(' ')}`] : [],
    ).flatMap((file) => fileForLab({ ...file, kind: 'environment' }, copying.redactor, context.notes)),
    ...(isPinned ? kubeletServerFile(server) : []),
  ];
  if (!kubeletConfig) return files;
  const unheard = { ...context, notes: new CopyNoteList().about() };
  const common = kubeletConfigurationForLab(copying.api.kubeletConfiguration ?? '', unheard);
  if (isDeepStrictEqual(kubeletConfigurationForLab(kubeletConfig.text, unheard), common)) return files;
  const { path } = kubeletConfig;
  context.notes.changed(`${path} differs from the ConfigMap kubelet-config, so it replaces kubeadm's file`);
  const text = redactYaml(
    path,
    [kubeletConfigurationForLab(kubeletConfig.text, context)],
    copying.redactor,
    context.notes,
  );
  return [...files, { ...kubeletConfig, text }];
}

/** Returns the origin of a kubeconfig's server, unless that is the endpoint. */
function unusualServer(server: string | undefined, { layout, config }: Copying): string | undefined {
  if (server === undefined || !URL.canParse(server)) return undefined;
  const { hostname, origin } = new URL(server);
  const usual = [
    layout.vip.original,
    layout.endpoint.split(':')[0],
    config.controlPlaneEndpoint?.split(':')[0],
  ];
  return usual.includes(hostname) || !/^[\w.-]+$/.test(hostname) ? undefined : origin;
}

function kubeadmDocuments(clusterConfiguration: string, paths: readonly string[], copying: Copying): string {
  const { topology, api, config, layout, redactor, list } = copying;
  const notes = list.about();
  const context = { config, paths, notes };
  const settings = { kubernetesVersion: api.version, controlPlaneEndpoint: layout.endpoint };
  const cluster = clusterConfigurationForLab(clusterConfiguration, settings, context);
  const { apiPort: bindPort } = topology.cluster;
  const documents = [
    cluster,
    bindPort !== API_PORT && {
      apiVersion: cluster['apiVersion'],
      kind: 'InitConfiguration',
      localAPIEndpoint: { bindPort },
    },
    api.kubeletConfiguration !== undefined && kubeletConfigurationForLab(api.kubeletConfiguration, context),
    api.kubeProxyConfiguration !== undefined &&
      kubeProxyConfigurationForLab(api.kubeProxyConfiguration, notes),
  ];
  return redactYaml(KUBEADM_FILE, documents.filter(Boolean), redactor, notes);
}

function noteWhatNoLabHas(hosts: readonly ReadHost[], copying: Copying): void {
  const { api, list } = copying;
  const notes = list.about();
  const pinned = unusualServer(api.kubeProxyServer, copying);
  if (pinned !== undefined)
    notes.leftOut(`kube-proxy's server ${pinned}; in the lab, kube-proxy uses the endpoint`);
  if (api.kubeProxyConfiguration === undefined)
    notes.changed('the lab runs kube-proxy, which the cluster does not have');
  notes.leftOut('the comments in all files, because they may contain secrets');
  const cni = formatNameList(hosts.flatMap(({ facts }) => facts.cniFiles));
  notes.leftOut(
    `the pod network${cni && ` (${cni})`}; holdfast's replaces it, unless you add yours to application`,
  );
  notes.leftOut('workloads, admission webhooks and the configuration of DNS; add them to application');
  notes.leftOut(
    "firewalls, routes, kernel settings, and kubelet's settings for cgroups, eviction and reserved resources",
  );
  notes.changed(
    'kubelet restarts a crashed container after 1 s, unless your configuration sets crashLoopBackOff',
  );
  const programs = [
    ...hosts.flatMap(({ facts }) => Object.entries(facts.versions).map((one) => one.join(' ').trim())),
    ...hosts.flatMap(({ kubeadmPods }) =>
      kubeadmPods.flatMap(({ pod }) =>
        pod.name === 'etcd' ? `etcd ${/:v?([\d.]+)[^/]*$/.exec(pod.images[0] ?? '')?.[1] ?? ''}` : [],
      ),
    ),
    ...api.nodes.flatMap(({ status }) => status?.nodeInfo?.containerRuntimeVersion.replace('://', ' ') ?? []),
  ];
  notes.changed(`the lab has Debian's releases of these programs: ${[...new Set(programs)].join(', ')}`);
  const kubelets = api.nodes.flatMap(({ status }) => status?.nodeInfo?.kubeletVersion ?? []);
  const others = kubelets.filter((version) => !`${version}-`.replace('+', '-').startsWith(`${api.version}-`));
  if (others.length > 0)
    notes.changed(`every kubelet is ${api.version}, instead of ${formatNameList(others)}`);
}
