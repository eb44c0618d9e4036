// Divides the files of a repository into clusters, so that the rules do not compare one cluster's files with another's.
import { join, relative, sep } from 'node:path';
import type { ClusterFiles } from '../config/cluster-files.ts';
import { findApiBackends } from '../config/haproxy/api-backends.ts';
import { isGoTrue } from '../config/kube-vip/settings.ts';
import { snapshotOfFiles } from './from-files.ts';

/** What a group of files reveals about its cluster. */
interface ClusterIdentity {
  readonly distributions: readonly string[];
  /** The VIPs. Endpoints do not count, because an endpoint that is not the VIP is a finding. */
  readonly vips: readonly string[];
}

/** Matches the folder of one host, such as cp-1 or master2. Hosts are always compared, because a different VIP there is a mistake. */
const HOST_FOLDER_PATTERN =
  /^(?!.*(cluster|site|env))(.*\d|(cp|master|node|host|server|lb)\w*[-_.][a-z]|master|backup)$/i;

/** Matches a folder that is named for a program, a role or a kind of file, and so holds only a part of a cluster's files. */
const PART_FOLDER_PATTERN =
  /keepalived|haproxy|nginx|balanc|proxy|vrrp|control.?plane|(^|[^a-z])(vip|lb|ha|api|apiserver|all|common|shared|base|default|master|host|etc|conf|config|file|template|role|manifest|script)s?($|[^a-z])/i;

interface Subfolder {
  /** Empty for the files directly in the folder. */
  readonly entry: string;
  readonly files: ClusterFiles;
  readonly identity: ClusterIdentity;
}

/**
 * Subfolders hold different clusters if their files name different distributions or have no VIP in common, or if nothing links the
 * balancer of one to the keepalived of another. Other files stay together.
 * @returns the files of each cluster; a single entry if nothing suggests several clusters
 */
export function separateClusters(files: ClusterFiles, folder: string): readonly ClusterFiles[] {
  const entryOf = (file: string): string => {
    const [first = '', ...rest] = relative(folder, file).split(sep);
    return rest.length > 0 ? first : '';
  };
  const configured = [...files.keepalived, ...files.balancers, ...files.kubeVip, ...files.installers];
  const paths = [...configured.map(({ file }) => file), ...files.k0s.flatMap((one) => one.files)];
  const parts = [...Map.groupBy(paths, entryOf).keys()].sort().map((entry) => {
    const own = selectFiles(files, (file) => entryOf(file) === entry);
    const clusters = entry === '' ? [own] : separateClusters(own, join(folder, entry));
    return { entry, files: own, clusters, identity: identityOf(own) };
  });
  const apart = parts.filter(
    (one) =>
      one.clusters.length > 1 ||
      hasForeignBalancer(one, parts) ||
      parts.some(
        (other) => other !== one && contradicts(one.identity, other.identity, isHost(one) && isHost(other)),
      ),
  );
  if (apart.length === 0) return [files];
  const together = parts.filter((one) => !apart.includes(one)).map(({ entry }) => entry);
  return [
    ...apart.flatMap(({ clusters }) => clusters),
    ...(together.length > 0 ? [selectFiles(files, (file) => together.includes(entryOf(file)))] : []),
  ];
}

function isHost({ entry }: Subfolder): boolean {
  return HOST_FOLDER_PATTERN.test(entry);
}

/** A balancer's file has no VIP that could contradict another, so the names of the folders decide unless it binds that VIP. */
function hasForeignBalancer(own: Subfolder, all: readonly Subfolder[]): boolean {
  const frontends = findApiBackends(own.files.balancers).map(({ backend }) => backend.frontends);
  const holders = all.filter(({ files }) => files.keepalived.length > 0);
  if (frontends.length === 0 || holders.length === 0 || holders.includes(own)) return false;
  const addresses = frontends.flat().flatMap(({ binds }) => binds.map(({ address }) => address));
  const isPart = ({ entry }: Subfolder): boolean => entry === '' || PART_FOLDER_PATTERN.test(entry);
  const isLinked = (holder: Subfolder): boolean =>
    isPart(own) ||
    isPart(holder) ||
    (isHost(own) && isHost(holder)) ||
    holder.identity.vips.some((vip) => [...addresses, ...own.identity.vips].includes(vip));
  return !holders.some(isLinked);
}

function contradicts(one: ClusterIdentity, other: ClusterIdentity, areHosts: boolean): boolean {
  const differ = (key: keyof ClusterIdentity): boolean =>
    one[key].length > 0 && other[key].length > 0 && !one[key].some((value) => other[key].includes(value));
  return differ('distributions') || (!areHosts && differ('vips'));
}

function identityOf(files: ClusterFiles): ClusterIdentity {
  const { installers, k0s } = files;
  const kubeVip = files.kubeVip.filter(({ settings }) => isGoTrue(settings['cp_enable']));
  const { vips = [] } = snapshotOfFiles({ ...files, kubeVip }).known;
  return {
    // A file of k3s cannot always be told from one of RKE2.
    distributions: [
      ...installers.flatMap(({ distribution }) => distribution ?? []),
      ...k0s.map(() => 'k0s'),
    ].map((name) => (name === 'RKE2' ? 'k3s' : name)),
    vips: vips.concat(installers.flatMap(({ vip }) => vip ?? [])),
  };
}

function selectFiles(files: ClusterFiles, isOwn: (file: string) => boolean): ClusterFiles {
  const own = <Item extends { readonly file: string }>(items: readonly Item[]): Item[] =>
    items.filter(({ file }) => isOwn(file));
  return {
    ...files,
    topologies: files.topologies.filter(({ name }) => isOwn(name)),
    keepalived: own(files.keepalived),
    balancers: own(files.balancers),
    kubeVip: own(files.kubeVip),
    k0s: files.k0s.filter(({ files: [first = ''] }) => isOwn(first)),
    installers: own(files.installers),
  };
}
