// Divides the files of a repository into clusters, so that the rules do not compare one cluster's files with another's.
import { join, relative, sep } from 'node:path';
import type { ClusterFiles } from '../config/cluster-files.ts';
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

/**
 * Subfolders hold different clusters if their files name different distributions or have no VIP in common. Files that
 * contradict no other subfolder stay together.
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
    return { entry, clusters, identity: identityOf(own) };
  });
  const isHost = ({ entry }: (typeof parts)[number]): boolean => HOST_FOLDER_PATTERN.test(entry);
  const apart = parts.filter(
    (one) =>
      one.clusters.length > 1 ||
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
