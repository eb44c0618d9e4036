// Builds the designs that `holdfast predict` works on, from topologies and from any configuration files that the user passes.
import { isIPv4 } from 'node:net';
import { snapshotOfFiles } from './from-files.ts';
import { designOf } from './predict.ts';
import { type ClusterFiles, readClusterFiles, type TextFile } from '../config/cluster-files.ts';
import { isApiBackend } from '../config/haproxy/api-backends.ts';
import { findApiBalancer, failureDetectionMs } from '../config/haproxy/balancer.ts';
import { hasK0sProxy, k0sVrrpInstances, k0sKeepalivedSettings } from '../config/k0s-config.ts';
import { createLocalFileReaders } from '../config/keepalived/keepalived-scripts.ts';
import { kubeVipApiRoute } from '../config/kube-vip/api-route.ts';
import { isGoTrue, leaseFromSettings } from '../config/kube-vip/settings.ts';
import { vipInstanceOf } from '../config/lab-files/plan.ts';
import { loadTopology } from '../config/read-topology.ts';
import { applyRules, LINT_RULES } from '../lint/index.ts';
import type { BalancerFile } from '../domain/balancer.ts';
import { type HostPlan, hostsWithRole, vipCandidateHosts } from '../domain/description.ts';
import { DISTRIBUTIONS } from '../domain/distributions.ts';
import type { K0sConfig } from '../domain/k0s.ts';
import { KUBE_VIP_IMAGE, type KubeVipManifest } from '../domain/kube-vip.ts';
import type { Design } from '../domain/topology/settings.ts';
import { describePlan, type DescribedTopology } from '../domain/topology/topology.ts';
import { awaitsProvision } from '../domain/topology/provision.ts';
import { UNBUILT_HINT, UNBUILT_TEXT } from './built-lab.ts';
import { HoldfastError, UsageError } from '../util/errors.ts';
import { pluralize } from '../util/text.ts';

type KeepalivedConfWithIncludes = TextFile & ReturnType<typeof createLocalFileReaders>;

/**
 * @param names topologies; a single topology can be followed by the keepalived.conf of each host and an haproxy.cfg
 * @param note receives a message for each assumption and each ignored file
 * @throws UsageError if a file cannot be read or the files do not fit the topology
 */
export function loadDesigns(
  names: readonly string[],
  note: (text: string) => void = () => undefined,
): readonly Design[] {
  const files = readClusterFiles(names);
  const { keepalived, balancers, kubeVip, k0s } = files;
  requireFailoverFilesRead(files);
  requireNoFatalMistake(files);
  const topologies = files.topologies.map((one) => one.topology);
  if (topologies.length + keepalived.length + balancers.length + kubeVip.length + k0s.length === 0)
    throw new UsageError(`${names.join(', ')}: found nothing to predict from`, {
      hint: 'pass a topology, which lists the hosts (docs/topology.md); holdfast lint checks this file by itself',
    });
  const unbuilt = files.topologies.find(({ topology }) => awaitsProvision(topology));
  if (unbuilt) throw new HoldfastError(`${unbuilt.name}: ${UNBUILT_TEXT}`, { hint: UNBUILT_HINT });
  for (const { file, what } of files.others) note(`left out ${file}: ${what}`);
  for (const { problem } of files.unread) note(`left out ${problem}`);
  if (files.unreadScripts.length > 0) note(`left out ${pluralize(files.unreadScripts.length, 'script')}`);
  if (files.ignored > 0) note(`left out ${pluralize(files.ignored, 'unrelated file')}`);
  if (topologies.length === 0 && kubeVip.length > 0)
    note(
      'assuming the hosts of the lab kube-vip: three control-plane nodes, and etcd on two workers. Pass a topology to use your own',
    );
  if (keepalived.length + balancers.length + kubeVip.length === 0)
    return [...topologies.map(designOf), ...k0s.map(designOfK0s)];
  if ([keepalived, kubeVip, k0s].filter(({ length }) => length > 0).length > 1 || k0s.length > 0)
    throw new UsageError('these files describe several ways to the API', {
      hint: 'pass either those of keepalived, of kube-vip, or of k0s',
    });
  const [topology = kubeVip.length > 0 ? loadTopology('kube-vip').topology : undefined, another] = topologies;
  if (!topology || another) {
    throw new UsageError('the files of hosts need one topology, which lists the hosts', {
      hint: 'example: holdfast predict --topology prod.yaml cp-1/keepalived.conf cp-2/keepalived.conf cp-3/keepalived.conf haproxy.cfg',
    });
  }
  return [designFromConfigFiles(topology, files)];
}

/** A prediction without one of these files would describe another design. The files of installers hardly change a prediction. */
function requireFailoverFilesRead({ unread }: ClusterFiles): void {
  const needed = unread.find(({ programs }) =>
    programs.some((program) => !['kubeadm', 'Talos', 'k3s or RKE2'].includes(program)),
  );
  if (needed)
    throw new UsageError(needed.problem, {
      hint: 'or name the files to predict from, instead of their folder',
    });
}

export function designOfTopology(name: string): Design {
  return designOf(loadTopology(name).topology);
}

function designFromConfigFiles(
  planned: DescribedTopology,
  { keepalived, scripts, balancers, kubeVip }: ClusterFiles,
): Design {
  const confs = keepalived.map((one) => ({ ...one, ...createLocalFileReaders(one.file, scripts) }));
  const topology =
    balancers.length === 0 ? planned : describePlan({ ...planned, ...balancerFromFiles(balancers, planned) });
  if (kubeVip.length > 0) return designWithKubeVip(topology, kubeVip);
  if (confs.length === 0) return designOf(topology);
  const instances = pairConfsWithHosts(confs, vipCandidateHosts(topology)).map(([conf, { name, address }]) =>
    vipInstanceOf({ ...conf, host: name, address }, topology),
  );
  return { topology, instances };
}

/** Reads the API load balancer from its configuration files. If the files differ, the slowest health check and the fewest servers count. */
function balancerFromFiles(
  files: readonly BalancerFile[],
  topology: DescribedTopology,
): Pick<DescribedTopology, 'balancer'> {
  const masters = hostsWithRole(topology, 'master');
  const found = files.map(({ file, backends }) => {
    const balancer = findApiBalancer(backends);
    const listed = backends.find(isApiBackend)?.servers ?? [];
    const servers = masters.filter((host) =>
      listed.some(({ address }) => [host.address, host.name].includes(address)),
    );
    // Unknown addresses may be other names of the control-plane nodes, so all nodes count as backends unless the list is too short.
    const isKnown = listed.every(({ address }) =>
      servers.some((host) => [host.address, host.name].includes(address)),
    );
    const isShort = listed.length < masters.length && !listed.some(({ mayBeSeveral }) => mayBeSeveral);
    const used = isKnown ? servers : isShort ? masters.slice(0, listed.length) : masters;
    if (balancer)
      return { ...balancer, ...(used.length < masters.length && { servers: used.map(({ name }) => name) }) };
    throw new UsageError(`${file}: no backend serves the Kubernetes API`, {
      hint: 'pass the haproxy.cfg of the hosts behind the VIP, or omit the file if clients reach the apiservers directly',
    });
  });
  const [slowest] = found.toSorted((one, other) => failureDetectionMs(other) - failureDetectionMs(one));
  const fewest = found.toSorted(
    (one, other) => (one.servers?.length ?? masters.length) - (other.servers?.length ?? masters.length),
  )[0]?.servers;
  return slowest ? { balancer: { ...slowest, ...(fewest && { servers: fewest }) } } : {};
}

/**
 * Pairs each keepalived.conf with a host: by the host name in the path, or else by order. A single file with conditions such as "@cp-1"
 * applies to all hosts.
 */
function pairConfsWithHosts(
  confs: readonly KeepalivedConfWithIncludes[],
  hosts: readonly HostPlan[],
): readonly (readonly [KeepalivedConfWithIncludes, HostPlan])[] {
  const [only] = confs;
  if (confs.length === 1 && only && /^\s*@/m.test(only.text)) return hosts.map((host) => [only, host]);
  const named = confs.map(({ file }) => hosts.find(({ name }) => hostNameCandidates(file).includes(name)));
  const isNamed = new Set(named).size === confs.length && !named.includes(undefined);
  const pairs = hosts.flatMap((host, index) => {
    const conf = confs[isNamed ? named.indexOf(host) : index];
    return conf ? [[conf, host] as const] : [];
  });
  if (confs.length === hosts.length && pairs.length === hosts.length) return pairs;
  const expected = hosts.map(({ name }) => name).join(', ');
  throw new UsageError(
    `found ${confs.length} keepalived.conf for ${hosts.length} hosts, expected one for each of ${expected}`,
    { hint: 'pass them in the order of the hosts, or with the name of the host in the path' },
  );
}

/**
 * Returns the parts of a path that could be a host name. For example, "confs/cp-1/keepalived.conf" and "keepalived-cp-1.conf" both yield
 * "cp-1".
 */
function hostNameCandidates(file: string): readonly string[] {
  const parts = file.split('/').flatMap((part) => [part, part.replace(/\.conf$/, '')]);
  return parts.flatMap((part) => [
    part,
    part.replace(/^keepalived[-_.]/, ''),
    part.replace(/[-_.]keepalived$/, ''),
  ]);
}

/** Returns the design with the lease times of the kube-vip manifests. If the manifests differ, the longest lease counts. */
function designWithKubeVip(topology: DescribedTopology, manifests: readonly KubeVipManifest[]): Design {
  const leases = manifests.flatMap((manifest) => {
    const { file, line, settings, image, unread } = manifest;
    if (!isGoTrue(settings['cp_enable']) || !isGoTrue(settings['vip_arp'])) return [];
    const lease = leaseFromSettings(settings, unread.length > 0 ? '' : image, `${file}:${line}`);
    return lease.isGuess
      ? []
      : [
          {
            ...lease,
            ...(kubeVipApiRoute(manifest).through === 'service' && { isThroughService: true as const }),
          },
        ];
  });
  const [lease] = leases.toSorted((one, other) => other.durationS - one.durationS);
  if (!lease) {
    throw new UsageError(
      `${manifests[0]?.file ?? ''}: found no kube-vip for the API in ARP mode whose times are known`,
      {
        hint: 'describe it in a topology, with vip: { by: kube-vip, leaseDurationS: 15 }, or use holdfast predict --cluster',
      },
    );
  }
  const { durationS, retryPeriodS, renewDeadlineS = durationS - 1 } = lease;
  const plan = describePlan({
    ...topology,
    kubeVip: { image: KUBE_VIP_IMAGE, durationS, renewDeadlineS, retryPeriodS },
  });
  return designOf({
    ...plan,
    name: `${topology.name} with ${manifests[0]?.file ?? ''}`,
    cluster: { ...plan.cluster, vip: { by: 'kube-vip', lease } },
  });
}

function designOfK0s(config: K0sConfig): Design {
  const [name = ''] = config.files;
  const { storage } = config.spec ?? {};
  const hosts = (config.hosts ?? []).map(({ isController, isWorker, addresses }, index): HostPlan => ({
    name: `host-${index + 1}`,
    // The address only breaks ties between equal VRRP priorities, so a made-up address is good enough.
    address: addresses.find((one) => isIPv4(one)) ?? `0.0.0.${index % 256}`,
    roles: isController ? ['master', 'etcd'] : ['node'],
    ...(!isWorker && { isNode: false }),
  }));
  const instances = vipCandidateHosts({ hosts }).flatMap((host) =>
    k0sVrrpInstances(config, host.name, host.address).slice(0, 1),
  );
  const [address] = instances[0]?.virtualAddresses[0]?.split('/') ?? [];
  if (address === undefined || storage?.type === 'kine' || storage?.etcd?.externalCluster) {
    throw new UsageError(
      `${name}: predict needs the hosts of a k0sctl.yaml, with their own etcd and a VIP (controlPlaneLoadBalancing)`,
      {
        hint: 'describe the cluster in a topology (docs/topology.md), or attach it and use holdfast predict --cluster',
      },
    );
  }
  const plan = describePlan({
    ...loadTopology().topology,
    name,
    hosts,
    vip: { address, prefixLength: 32 },
    etcdServers: 'local',
  });
  const balancer = {
    noticeMs: DISTRIBUTIONS.k0s.proxyNoticeMs,
    keepsSessions: true as const,
    from: 'the source of k0s',
  };
  const isBalanced = !k0sKeepalivedSettings(config).disableLoadBalancer;
  const cluster = {
    ...plan.cluster,
    isLab: false,
    distribution: 'k0s' as const,
    ...(isBalanced && { balancer }),
  };
  // Without the proxy of k0s, virtualServers balance the API. Their failover time is unknown, like that of an external load balancer.
  const isKnown = hasK0sProxy(config) || !isBalanced;
  return isKnown
    ? { topology: { ...plan, cluster }, instances }
    : {
        topology: { ...plan, cluster: { ...plan.cluster, isLab: false, vip: { by: 'other' } } },
        instances: [],
      };
}

/** Rejects files with a fatal lint mistake, because the prediction would describe a program that does not work. */
function requireNoFatalMistake(files: ClusterFiles): void {
  const { findings } = applyRules(snapshotOfFiles(files));
  const mistake = findings.find(({ id, severity }) => severity === 'mistake' && LINT_RULES.get(id)?.isFatal);
  if (mistake)
    throw new UsageError(`${mistake.where}: ${mistake.what}`, {
      hint: `holdfast lint ${files.names.join(' ')} shows the remedy`,
    });
}
