// Reads and validates a topology file. Keys that it does not set come from the reference design (reference.yaml).
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';
import { z } from 'zod';
import { isImageArchive } from '../domain/workloads/application.ts';
import {
  type ApplicationPlan,
  hostsWithRole,
  type SshSettings,
  vipCandidateHosts,
} from '../domain/description.ts';
import { describeEndpointWithoutVip, hasLoopbackEndpoint } from '../domain/endpoint.ts';
import { KUBE_VIP_IMAGE, LOCAL_KUBE_VIP_IMAGE, DEFAULT_KUBE_VIP_TIMES } from '../domain/kube-vip.ts';
import { API_PORT } from '../domain/ports.ts';
import { describeEtcdSizeWeakness } from '../domain/quorum.ts';
import {
  networkContains,
  withUnusedObserverAddress,
  withNetworkOfHosts,
} from '../domain/topology/addresses.ts';
import {
  type TopologyProblem,
  findTopologyProblems,
  type TopologyPurpose,
} from '../domain/topology/rules.ts';
import { type kubeVipSchema, kubeVipTopologySchema, topologySchema } from '../domain/topology/schema.ts';
import { describePlan, type DescribedTopology, type Topology } from '../domain/topology/topology.ts';
import { UsageError } from '../util/errors.ts';
import { omit } from '../util/omit.ts';
import { isStaticallyLinked } from '../util/processes/static-program.ts';
import { nearestName } from '../util/suggest.ts';
import { findApiBalancer } from './haproxy/balancer.ts';
import { parseHaproxyCfg } from './haproxy/haproxy-cfg.ts';
import { renderHaproxyCfg } from './haproxy/planned.ts';
import { describeIgnoredPaths } from './lab-files/commands.ts';
import { withPlaceholderRoles, withPlaceholderVip } from './lab-files/placeholders.ts';
import { withCommonHostKeys, withUserDesign } from './lab-files/user-design.ts';
import type { UserFileKeys } from './lab-files/read.ts';
import { LocatedYaml, valueAtPath } from './located-yaml.ts';
import { extractTopologyKeys } from './inventory-or-topology.ts';
import { findOpenValues } from './open-values.ts';
import { readUserFile } from './user-file.ts';
import { isMapping } from './yaml-documents.ts';

const BUILT_IN_TOPOLOGY_DIR = fileURLToPath(new URL('../../fixtures/topologies/', import.meta.url));
const REFERENCE_TOPOLOGY_PATH = join(BUILT_IN_TOPOLOGY_DIR, 'reference.yaml');

export interface LoadedTopology {
  readonly topology: DescribedTopology;
  /** One sentence for each valid setting that reduces availability. */
  readonly warnings: readonly string[];
}

/**
 * @param nameOrPath a path, or the name of a topology in fixtures/topologies (default: `reference`)
 * @param purpose any purpose other than `analysis` also applies the rules for building the cluster
 * @throws UsageError that lists every problem with its file:line:column
 */
export function loadTopology(
  nameOrPath = 'reference',
  purpose: TopologyPurpose = 'analysis',
): LoadedTopology {
  const isPath = isTopologyPath(nameOrPath);
  if (!isPath && !listTopologies().includes(nameOrPath)) throw unknownTopologyError(nameOrPath);
  const path = isPath ? nameOrPath : join(BUILT_IN_TOPOLOGY_DIR, `${nameOrPath}.yaml`);
  const text = readUserFile(path, 'topology');
  if (text.replaceAll(/#.*|^---|[{}\s]/gm, '') === '') {
    throw new UsageError(`${path} is empty; expected a topology with at least vip and hosts`, {
      hint: "holdfast init proposes one for your repository; for holdfast's own design, leave out --topology",
    });
  }
  return parseTopology(text, path, purpose);
}

export function isTopologyPath(nameOrPath: string): boolean {
  return /[\\/]|\.(ya?ml|json)$/i.test(nameOrPath);
}

/** Returns the names of the built-in topologies. */
export function listTopologies(): readonly string[] {
  return readdirSync(BUILT_IN_TOPOLOGY_DIR)
    .filter((file) => file.endsWith('.yaml'))
    .map((file) => basename(file, '.yaml'))
    .sort();
}

/**
 * @param fileName the name for error messages, and the topology's name if the file sets none
 * @throws UsageError that lists every problem with its file:line:column
 */
export function parseTopology(
  text: string,
  fileName: string,
  purpose: TopologyPurpose = 'analysis',
  balancerBeside?: DescribedTopology['balancer'],
): LoadedTopology {
  const file = new LocatedYaml(text, fileName, {
    what: 'topology',
    hint: 'see docs/topology-reference.md for all keys and fixtures/topologies/reference.yaml for a complete example',
    leftOut: ' (default value: this file does not set it)',
  });
  const defaults = {
    ...(parse(readFileSync(REFERENCE_TOPOLOGY_PATH, 'utf8')) as { readonly vip: string }),
    name: topologyNameFromFile(fileName),
  };
  const open = findOpenValues(file.value);
  if (open.length > 0) throw file.unusable(open);
  const written = withInheritedKeys(extractTopologyKeys(file.value, fileName, defaults.name), file);
  const { design, open: layout } = withPlaceholderRoles(written);
  const hasKubeVip = isMapping(design) && isMapping(design['vip']);
  const data = hasKubeVip
    ? file.parse(kubeVipTopologySchema, deepMerge({ ...defaults, vip: defaultKubeVip(defaults.vip) }, design))
    : file.parse(topologySchema, deepMerge(defaults, design));
  const folder = dirname(resolve(fileName));
  const planned = withDerivedDefaults(applyHostDefaults(data, folder), design, purpose);
  const { provision, image, endpoint, distribution } = data;
  if (purpose === 'lab' && provision && valueAtPath(design, ['network']) === undefined)
    requireOneSubnet(planned, file);
  const keys = {
    ...resolveUserFileKeys(data, folder),
    provision,
    image,
    open: layout,
    expected: { endpoint, distribution },
  };
  const designed = withUserDesign(withPlaceholderVip(planned, layout), keys, {
    file,
    folder,
    name: basename(fileName),
    text,
  });
  // An endpoint on the loopback needs a balancer, whose file may have been passed with the topology.
  const balancer = designed.balancer ?? (hasLoopbackEndpoint(designed) ? balancerBeside : undefined);
  const topology = describePlan({ ...designed, ...(balancer && { balancer }) });
  const problems = [
    ...findTopologyProblems(topology, purpose),
    ...(purpose === 'analysis' ? [] : kubeVipBinaryProblems(topology)),
  ];
  if (problems.length > 0) throw file.unusable(problems);
  const weakness = describeEtcdSizeWeakness(hostsWithRole(topology, 'etcd').length);
  const ofDesign = layout?.rolesOf.length ? [] : [weakness, describeEndpointWithoutVip(topology)];
  const ofFiles = topology.provision ? describeIgnoredPaths(topology.provision) : [];
  return { topology, warnings: [...ofDesign.flatMap((text) => text ?? []), ...ofFiles] };
}

/** @throws UsageError if no network of a lab can hold all hosts */
function requireOneSubnet({ hosts, network }: Topology, file: LocatedYaml): void {
  if (hosts.every(({ address }) => networkContains(network, address))) return;
  const [first] = hosts;
  const index = hosts.findIndex(({ address }) => !networkContains(`${first?.address}/16`, address));
  if (index < 0) return;
  const text =
    `found ${hosts[index]?.address}, in another subnet than ${first?.address}; a lab has a single network without routers, ` +
    'so give its hosts addresses of one /16, here and in an inventory for the lab';
  throw file.unusable([{ path: ['hosts', index, 'address'], text }]);
}

/** Lays the keys of a file over those of the built-in topology that it names under `extends`. The name is not inherited. */
function withInheritedKeys(own: unknown, file: LocatedYaml): unknown {
  if (!isMapping(own) || !('extends' in own)) return own;
  const names = listTopologies();
  const name = file.parseAt(['extends'], z.enum(names, `one of ${names.join(', ')}`), own['extends']);
  const path = join(BUILT_IN_TOPOLOGY_DIR, `${name}.yaml`);
  const inherited: unknown = path === REFERENCE_TOPOLOGY_PATH ? {} : parse(readFileSync(path, 'utf8'));
  return deepMerge(inherited, omit(own, 'extends'));
}

/** Replaces the defaults of the reference design that do not fit the rest of the file. */
function withDerivedDefaults(planned: Topology, file: unknown, purpose: TopologyPurpose): Topology {
  const isSet = (...path: readonly string[]): boolean => valueAtPath(file, path) !== undefined;
  // Most applications need DNS, and every cluster of kubeadm has it.
  const dns =
    (planned.application !== undefined || isSet('kubeadm') || isSet('provision')) &&
    !isSet('dns') &&
    ({ dns: 'deployment' } as const);
  const topology = { ...(isSet('vip') ? planned : withSafeVipPrefix(planned)), ...dns };
  // Addresses are derived only for labs. In an existing network, a guessed address could belong to any machine.
  if (purpose !== 'lab') return topology;
  const hasObserver = isSet('observer', 'address');
  const others = [
    ...(isSet('vip') ? [topology.vip.address] : []),
    ...(hasObserver ? [topology.observer.address] : []),
  ];
  const onNetwork = isSet('network') ? topology : withNetworkOfHosts(topology, others);
  return hasObserver ? onNetwork : withUnusedObserverAddress(onNetwork);
}

/**
 * Uses a /32 VIP if several VIP hosts run etcd. With the reference design's mask, the VIP becomes the source address of connections between
 * these hosts (lint rule vip-mask). etcd members would then lose contact whenever the VIP moves, although the user's file never chose that
 * mask.
 */
function withSafeVipPrefix(topology: Topology): Topology {
  const members = vipCandidateHosts(topology).filter(({ roles }) => roles.includes('etcd'));
  return members.length > 1 ? { ...topology, vip: { ...topology.vip, prefixLength: 32 } } : topology;
}

/** Derives a topology's default name from its file name, without the extension and with invalid characters replaced. */
function topologyNameFromFile(fileName: string): string {
  const name = basename(fileName)
    .toLowerCase()
    .replace(/\.ya?ml$/, '');
  return name.replaceAll(/[^a-z0-9.-]+/g, '-').replace(/^[-.]+/, '') || 'cluster';
}

/** Merges mappings recursively. Any other value in `above` replaces the value in `below`. */
export function deepMerge(below: unknown, above: unknown): unknown {
  if (!isMapping(below) || !isMapping(above)) return above;
  const merged: Record<string, unknown> = { ...below };
  for (const [key, value] of Object.entries(above)) {
    merged[key] = key in below ? deepMerge(below[key], value) : value;
  }
  return merged;
}

type TopologyFile = z.infer<typeof topologySchema> | z.infer<typeof kubeVipTopologySchema>;

/** `by` has no default, because the user must set it to select kube-vip. */
function defaultKubeVip(vip: string): Partial<z.infer<typeof kubeVipSchema>> {
  const { durationS: leaseDurationS, ...times } = DEFAULT_KUBE_VIP_TIMES;
  return { address: vip.split('/')[0] ?? '', leaseDurationS, ...times, image: KUBE_VIP_IMAGE };
}

/**
 * Fills in the defaults that depend on the hosts (priorities 100, 95, 90 …; members etcd01, etcd02 …), and applies the common SSH settings
 * to every host.
 * @param folder the folder against which relative paths are resolved
 */
function applyHostDefaults(
  { ssh: common, balancer, vip, application, kubeadm, provision, ...keys }: TopologyFile,
  folder: string,
): Topology {
  const file = withCommonHostKeys(keys);
  const holders = vipCandidateHosts(file);
  const members = file.hosts.filter(({ roles }) => roles.includes('etcd'));
  const isStacked = file.hosts.every(({ roles }) => roles.includes('master') === roles.includes('etcd'));
  const { etcdServers = isStacked ? 'local' : undefined } = file;
  const hasEtcdPods = isStacked && (kubeadm ?? provision) !== undefined;
  const sshOf = (own: SshSettings | undefined): { readonly ssh?: SshSettings } =>
    common || own ? { ssh: resolveSshPaths({ ...common, ...own }, folder) } : {};
  const { name, address: observedFrom, local, ssh } = file.observer;
  return {
    ...omit(omit(omit(omit(file, 'files'), 'image'), 'endpoint'), 'distribution'),
    ...planBalancer(file.hosts, balancer),
    ...(etcdServers && { etcdServers }),
    ...(hasEtcdPods && { hasEtcdPods }),
    // What holds the VIP follows from what the commands leave.
    ...parseVipSetting(provision && typeof vip !== 'string' ? vip.address : vip, folder),
    ...(application && { application: resolveApplicationPaths(application, folder) }),
    hosts: file.hosts.map((host) => {
      const { etcdName = `etcd${String(members.indexOf(host) + 1).padStart(2, '0')}` } = host;
      return {
        ...(holders.includes(host) && { priority: 100 - 5 * holders.indexOf(host) }),
        ...(members.includes(host) &&
          (hasEtcdPods
            ? { etcdName: host.name, etcdDataDir: '/var/lib/etcd' }
            : { etcdName, etcdDataDir: `/var/lib/etcd/${etcdName}` })),
        ...host,
        ...sshOf(host.ssh),
      };
    }),
    observer: {
      name,
      address: observedFrom,
      ...(keys.names && { names: keys.names }),
      ...(local ? { local } : sshOf(ssh)),
    },
  };
}

function resolveUserPath(folder: string, path: string): string {
  return resolve(folder, path.replace(/^~(?=\/)/, homedir()));
}

function resolveUserFileKeys({ files = {}, kubeadm = [] }: TopologyFile, folder: string): UserFileKeys {
  const absolute = (paths: string | readonly string[]): readonly string[] =>
    [paths].flat().map((path) => resolveUserPath(folder, path));
  const roots = Object.entries(files).map(([hosts, paths]) => [hosts, absolute(paths)] as const);
  return { files: Object.fromEntries(roots), kubeadm: absolute(kubeadm) };
}

function resolveApplicationPaths(
  { manifests = [], images = [], commands }: ApplicationPlan,
  folder: string,
): ApplicationPlan {
  return {
    manifests: manifests.map((path) => resolveUserPath(folder, path)),
    images: images.map((image) => (isImageArchive(image) ? resolveUserPath(folder, image) : image)),
    ...(commands && { commands, folder }),
  };
}

function parseVipSetting(vip: TopologyFile['vip'], folder: string): Pick<Topology, 'vip' | 'kubeVip'> {
  // An address without a prefix length is a /32, as in keepalived and kube-vip.
  const [address = '', prefixLength = '32'] = (typeof vip === 'string' ? vip : vip.address).split('/');
  const own = { vip: { address, prefixLength: Number(prefixLength) } };
  if (typeof vip === 'string') return own;
  const { leaseDurationS: durationS, renewDeadlineS, retryPeriodS, image, program } = vip;
  const path = program === undefined ? undefined : resolveUserPath(folder, program);
  const source = path === undefined ? { image } : { image: LOCAL_KUBE_VIP_IMAGE, program: path };
  return { ...own, kubeVip: { durationS, renewDeadlineS, retryPeriodS, ...source } };
}

/** Checks that `vip.program` is a statically linked binary, because the image that is built from it contains no libraries. */
function kubeVipBinaryProblems({ kubeVip }: Topology): readonly TopologyProblem[] {
  const program = kubeVip?.program;
  if (program === undefined || isStaticallyLinked(program)) return [];
  const found = existsSync(program) ? 'which is no static Linux program' : 'which does not exist';
  return [{ path: ['vip', 'program'], text: `found ${program}, ${found}; expected the program kube-vip` }];
}

const COLOCATED_BALANCER_PORT = 8443;

/**
 * Derives the balancer's detection times by generating and parsing its haproxy.cfg, so that they match a real file with the same settings.
 */
function planBalancer(
  hosts: TopologyFile['hosts'],
  balancer: TopologyFile['balancer'],
): Pick<Topology, 'balancer' | 'haproxy'> {
  if (balancer === undefined && !hosts.some(({ roles }) => roles.includes('balancer'))) return {};
  const sharesHost = vipCandidateHosts({ hosts }).some(({ roles }) => roles.includes('master'));
  const { port = sharesHost ? COLOCATED_BALANCER_PORT : API_PORT, intervalS = 2, fall = 3 } = balancer ?? {};
  const haproxy = { port, intervalS, fall };
  const cfg = renderHaproxyCfg(haproxy, [{ name: 'any', address: '127.0.0.1' }]);
  const read = findApiBalancer(parseHaproxyCfg(cfg).backends);
  return read ? { balancer: read, haproxy } : {};
}

/** Makes paths absolute, because later commands may run in another folder. */
export function resolveSshPaths(ssh: SshSettings, folder: string): SshSettings {
  const absolute = (path: string): string => (/^(~\/|\/|%)/.test(path) ? path : join(folder, path));
  const { config, identityFile, knownHosts } = ssh;
  return {
    ...ssh,
    ...(config !== undefined && { config: absolute(config) }),
    ...(identityFile !== undefined && { identityFile: absolute(identityFile) }),
    ...(knownHosts !== undefined && { knownHosts: absolute(knownHosts) }),
  };
}

function unknownTopologyError(name: string): UsageError {
  const names = listTopologies();
  const meant = nearestName(name, names);
  return new UsageError(`unknown topology ${name}`, {
    unknownName: name,
    hint: `${meant ? `did you mean ${meant}? ` : ''}built-in topologies: ${names.join(', ')}; for your own, give the path of a YAML file`,
  });
}
