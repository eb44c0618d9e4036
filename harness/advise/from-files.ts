// Builds one snapshot from the configuration files of a cluster. Both `lint` and `predict` start from this snapshot.
import { basename, dirname, resolve, sep } from 'node:path';
import type { ClusterFiles } from '../config/cluster-files.ts';
import { findApiBackends, guessDistributionFromBackends } from '../config/haproxy/api-backends.ts';
import { type KeepalivedConfFile, readKeepalivedConfFiles } from '../config/keepalived/keepalived-files.ts';
import { createLocalFileReaders } from '../config/keepalived/keepalived-scripts.ts';
import { vipFromSettings } from '../config/kube-vip/settings.ts';
import { isPlaceholderValue } from '../config/placeholders.ts';
import { clusterFactsOfDistribution, isApiserverUnchecked } from '../lint/cluster-facts.ts';
import { isReadCompletely, servesOtherHosts } from '../domain/balancer.ts';
import { vipCandidateHosts } from '../domain/description.ts';
import type { KnownClusterFacts } from '../domain/snapshot.ts';
import type { VrrpInstance } from '../domain/vrrp.ts';

/**
 * keepalived.conf does not contain the host's address. A placeholder is enough, because the address only breaks ties between equal
 * priorities.
 */
const UNKNOWN_ADDRESS = '0.0.0.0';

type SnapshotSectionsFromFiles = Pick<ClusterFiles, 'balancers' | 'kubeVip' | 'k0s' | 'installers'> &
  ReturnType<typeof readKeepalivedConfFiles>;

/** @throws UsageError for a keepalived.conf that cannot be parsed */
export function snapshotOfFiles(
  files: ClusterFiles,
): SnapshotSectionsFromFiles & { readonly known: KnownClusterFacts } {
  const { kubeVip, k0s, installers } = files;
  const confs = keepalivedConfsIn(files);
  const ofKeepalived = readKeepalivedConfFiles(confs);
  const balancers = withNearestKeepalived(files.balancers, confs);
  return {
    known: clusterFactsFromFiles(files, ofKeepalived.vrrp),
    ...ofKeepalived,
    balancers,
    kubeVip,
    k0s,
    installers,
  };
}

/** A balancer and a keepalived.conf are on one host, unless either has a nearer partner, as cp-1/haproxy.cfg has in cp-1/keepalived.conf. */
function withNearestKeepalived(
  balancers: ClusterFiles['balancers'],
  confs: readonly KeepalivedConfFile[],
): ClusterFiles['balancers'] {
  const serving = findApiBackends(balancers).map(({ balancer }) => balancer);
  const nearest = (file: string, others: readonly { readonly file: string }[]): number =>
    Math.max(...others.map((other) => sharedFolderDepth(file, other.file)));
  const balancerDepths = new Map(confs.map(({ file }) => [file, nearest(file, serving)]));
  return balancers.map((balancer) => {
    const depth = nearest(balancer.file, confs);
    const beside = confs.filter(
      ({ file }) => sharedFolderDepth(file, balancer.file) === depth && balancerDepths.get(file) === depth,
    );
    if (beside.length === confs.length) return balancer;
    return { ...balancer, keepalivedHosts: readKeepalivedConfFiles(beside).vrrp.map(({ host }) => host) };
  });
}

function sharedFolderDepth(file: string, other: string): number {
  const [own = [], others = []] = [file, other].map((one) => dirname(resolve(one)).split(sep));
  const depth = own.findIndex((folder, index) => folder !== others[index]);
  return depth === -1 ? own.length : depth;
}

function clusterFactsFromFiles(
  { topologies, balancers, kubeVip, k0s, installers }: ClusterFiles,
  vrrp: readonly VrrpInstance[],
): KnownClusterFacts {
  const named = [
    ...installers.map((one) => one.distribution),
    ...balancers.map(({ backends }) => guessDistributionFromBackends(backends)),
  ];
  const defaults = clusterFactsOfDistribution(k0s.length > 0 ? 'k0s' : named.find(Boolean));
  // Several topologies are alternatives to each other, so host addresses are taken from a topology only if there is exactly one.
  const [only, another] = topologies.map(({ topology }) => topology);
  const vips = [
    ...vrrp.flatMap(({ virtualAddresses }) => virtualAddresses.map((one) => one.replace(/\/.*/, ''))),
    ...kubeVip.flatMap(({ settings }) => vipFromSettings(settings) ?? []),
  ];
  const apiPort = installers.find((one) => one.apiPort)?.apiPort;
  const backends = findApiBackends(balancers).map(({ backend }) => backend);
  return {
    ...defaults,
    electionMs: installers.find(({ electionMs }) => electionMs)?.electionMs ?? defaults.electionMs,
    apiPort,
    balancerPort: backends.flatMap(({ frontends }) => frontends).find(servesOtherHosts)?.ports[0],
    isApiserverUnchecked: isApiserverUnchecked(vrrp, apiPort),
    apiserverAddresses: backends
      .filter(({ servers }) => servers.length > 1)
      .flatMap(({ servers }) =>
        servers.flatMap(({ address, mayBeSeveral }) => (mayBeSeveral ? [] : address)),
      ),
    balancerPorts: portsOfApiBalancers(balancers),
    vips: vips.filter((vip) => !isPlaceholderValue(vip)),
    holderAddresses: [
      ...vrrp.flatMap(({ sourceAddress }) => sourceAddress ?? []),
      ...(only && !another && vrrp.length > 0 ? vipCandidateHosts(only).map(({ address }) => address) : []),
    ],
  };
}

function portsOfApiBalancers(balancers: ClusterFiles['balancers']): readonly number[] | undefined {
  const serving = findApiBackends(balancers);
  const isComplete = serving.every(
    ({ balancer, backend: { frontends } }) =>
      isReadCompletely(balancer) && frontends.length > 0 && frontends.every(({ ports }) => ports.length > 0),
  );
  return serving.length > 0 && isComplete ? serving.flatMap(({ balancer }) => balancer.ports) : undefined;
}

export function keepalivedConfsIn({ keepalived, scripts }: ClusterFiles): readonly KeepalivedConfFile[] {
  return keepalived.map(({ file, text }) => {
    // Files of several hosts usually have the same name, so the path identifies the host.
    const isAlone = keepalived.filter((one) => basename(one.file) === basename(file)).length === 1;
    const isShared = keepalived.filter((one) => one.file === file).length > 1;
    return {
      text,
      file,
      host: isAlone ? basename(file) : `${file}${isShared ? `:${text.search(/[^\n]/) + 1}` : ''}`,
      address: UNKNOWN_ADDRESS,
      mayBeTemplate: true,
      ...createLocalFileReaders(file, scripts),
    };
  });
}
