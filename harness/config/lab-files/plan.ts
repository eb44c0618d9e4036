// Adapts the plan of a lab to the user's files, so that the build and the preview need no key for what these files already say.
import { isIPv4 } from 'node:net';
import { type HostPlan, vipCandidateHosts } from '../../domain/description.ts';
import { endpointBalancerHosts, hasLoopbackEndpoint, hasMovingVip } from '../../domain/endpoint.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import { UsageError } from '../../util/errors.ts';
import { omit } from '../../util/omit.ts';
import { failureDetectionMs, findApiBalancer } from '../haproxy/balancer.ts';
import { parseKeepalivedConf } from '../keepalived/keepalived-conf.ts';
import type { KeepalivedConfFile } from '../keepalived/keepalived-files.ts';
import { leaseFromSettings, vipFromSettings } from '../kube-vip/settings.ts';
import { readUserText, userStaticPods } from './host-files.ts';
import { withKubeadmSettings } from './kubeadm-plan.ts';
import { requireLoopbackOnEveryNode, withLoopbackOfUserFiles } from './loopback.ts';
import {
  userBalancerFiles,
  userKeepalivedConfs,
  userKubeVipManifest,
  userApiBalancerOn,
} from './programs.ts';

/** Linux allows 15 characters. */
const INTERFACE_NAME_PATTERN = /^(?!lo$)\w[\w.-]{0,14}$/;

/** @throws UsageError if a file cannot be read, or does not fit the topology */
export function withSettingsOfUserFiles(topology: Topology): Topology {
  for (const { name } of topology.hosts) userStaticPods(topology, name);
  const steps = [
    withHostNames,
    withLoopbackOfUserFiles,
    withKeepalived,
    withKubeVip,
    withBalancer,
    withKubeadmSettings,
  ];
  const planned = steps.reduce((earlier, step) => step(earlier), topology);
  requireLoopbackOnEveryNode(planned);
  return planned;
}

/**
 * Returns the instance that carries the VIP in each of the user's keepalived.conf files.
 * @throws UsageError if a file has no such instance
 */
export function userVrrpInstances(
  topology: Pick<Topology, 'userFiles' | 'hosts' | 'vip'>,
): readonly VrrpInstance[] {
  return userKeepalivedConfs(topology).map((conf) => vipInstanceOf(conf, topology));
}

/** @throws UsageError if no instance of the file carries the VIP */
export function vipInstanceOf(
  { text, ...source }: KeepalivedConfFile,
  topology: Pick<Topology, 'vip'>,
): VrrpInstance {
  const instances = parseKeepalivedConf(text, source);
  const found = instances.find((instance) => prefixLengthOfVip(instance, topology) !== undefined);
  if (found) return found;
  const others = instances.flatMap(({ virtualAddresses }) => virtualAddresses);
  throw otherVipError(source.file, topology, others.join(', '));
}

function prefixLengthOfVip(
  { virtualAddresses }: VrrpInstance,
  { vip }: Pick<Topology, 'vip'>,
): number | undefined {
  const found = virtualAddresses.map((one) => one.split('/')).find(([address]) => address === vip.address);
  return found && Number(found[1] ?? 32);
}

function otherVipError(file: string, { vip }: Pick<Topology, 'vip'>, found: string): UsageError {
  return new UsageError(
    `${file}: expected the VIP ${vip.address} of the topology, found ${found || 'none'}`,
    {
      hint: 'correct the file, or set vip in the topology to the address of the API',
    },
  );
}

/** Mixing the user's files with holdfast's would test a design that exists nowhere. A finished cluster gets nothing from holdfast. */
function requireOnEveryVipHost(topology: Topology, what: string, hosts: readonly string[]): void {
  const missing = vipCandidateHosts(topology).filter(({ name }) => !hosts.includes(name));
  const { provision } = topology;
  if (missing.length === 0 || provision?.outcome?.hasLeftCluster) return;
  const names = missing.map(({ name }) => name).join(', ');
  const found = provision ? 'your commands left' : 'files: found';
  throw new UsageError(`${found} ${what} for ${hosts.join(', ')}, but not for ${names}`, {
    hint: `give each host that can hold the VIP this file${provision ? '' : ', in the key files of the topology'}`,
  });
}

function withInterface(host: HostPlan, name: string | undefined): HostPlan {
  return name !== undefined && INTERFACE_NAME_PATTERN.test(name) ? { ...host, interface: name } : host;
}

function withKeepalived(topology: Topology): Topology {
  const instances = userVrrpInstances(topology);
  const [first] = instances;
  if (!first) return topology;
  if (!hasMovingVip(topology))
    throw new UsageError(
      `files: found a keepalived.conf that moves ${topology.vip.address}, which a host has as its own address`,
      {
        hint: 'give the VIP an address that no host uses',
      },
    );
  requireOnEveryVipHost(
    topology,
    'a keepalived.conf',
    instances.map(({ host }) => host),
  );
  if (topology.kubeVip)
    throw new UsageError('files: found a keepalived.conf, but the topology says that kube-vip has the VIP', {
      hint: 'set vip to the address alone',
    });
  const { virtualRouterId, advertIntervalS, garpMasterRefreshS = 0, trackScripts } = first;
  const { intervalS = 1, weight = 0, fall = 1, rise = 1 } = trackScripts[0] ?? {};
  return {
    ...topology,
    vip: { ...topology.vip, prefixLength: prefixLengthOfVip(first, topology) ?? 32 },
    // The password stays in the user's file, because the plan is recorded.
    keepalived: {
      virtualRouterId,
      advertIntervalS,
      garpMasterRefreshS,
      authPass: '',
      check: { intervalS, weight, fall, rise },
    },
    hosts: topology.hosts.map((host) => {
      const own = instances.find((instance) => instance.host === host.name);
      return own ? withInterface({ ...host, priority: own.priority }, own.interface) : host;
    }),
  };
}

function withKubeVip(topology: Topology): Topology {
  const manifests = new Map(
    vipCandidateHosts(topology).flatMap((host) => {
      const manifest = userKubeVipManifest(topology, host);
      return manifest ? [[host.name, manifest] as const] : [];
    }),
  );
  const [first] = manifests.values();
  // Beside keepalived, kube-vip only serves Services.
  if (!first || userKeepalivedConfs(topology).length > 0) return topology;
  requireOnEveryVipHost(topology, 'a static pod of kube-vip', [...manifests.keys()]);
  const { settings, image, file, line } = first;
  const address = vipFromSettings(settings) ?? '';
  if (isIPv4(address) && address !== topology.vip.address)
    throw otherVipError(`${file}:${line}`, topology, address);
  const {
    durationS,
    retryPeriodS,
    renewDeadlineS = durationS - 1,
  } = leaseFromSettings(settings, image, file);
  return {
    ...topology,
    vip: { ...topology.vip, prefixLength: 32 },
    kubeVip: { ...topology.kubeVip, image, durationS, renewDeadlineS, retryPeriodS },
    hosts: topology.hosts.map((host) =>
      withInterface(host, manifests.get(host.name)?.settings['vip_interface']),
    ),
  };
}

/** If the files of the hosts differ, the slowest health check counts. */
function withBalancer(topology: Topology): Topology {
  const found = endpointBalancerHosts(topology).flatMap((host) => {
    // Clients of another address never reach a balancer that listens only on the loopback.
    if (!hasLoopbackEndpoint(topology) && userApiBalancerOn(topology, host)?.isLocal) return [];
    const files = userBalancerFiles(topology, host);
    const balancer = files.map(({ backends }) => findApiBalancer(backends)).find(Boolean);
    return files.length > 0 ? [{ host: host.name, balancer }] : [];
  });
  if (found.length === 0) return topology;
  if (hasMovingVip(topology))
    requireOnEveryVipHost(
      topology,
      'the configuration of a balancer',
      found.map(({ host }) => host),
    );
  const [slowest] = found
    .flatMap(({ balancer }) => balancer ?? [])
    .toSorted((one, other) => failureDetectionMs(other) - failureDetectionMs(one));
  return { ...omit(topology, 'haproxy'), ...(slowest && { balancer: slowest }) };
}

/** The provider writes /etc/hosts at each boot, so the user's entries become part of the plan. */
function withHostNames(topology: Topology): Topology {
  const reserved = ['localhost', ...[...topology.hosts, topology.observer].map(({ name }) => name)];
  const hosts = topology.hosts.map((host) => {
    const lines = readUserText(topology, host.name, '/etc/hosts')?.text.split('\n') ?? [];
    const entries = lines.flatMap((line) => {
      const [address = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/);
      const usable = names.filter(
        (name) => isIPv4(address) && /^\w[\w.-]*$/.test(name) && !reserved.includes(name),
      );
      return usable.map((name) => [name, address] as const);
    });
    // As in /etc/hosts, the first entry of a name counts.
    return entries.length > 0 ? { ...host, names: Object.fromEntries(entries.toReversed()) } : host;
  });
  return { ...topology, hosts };
}
