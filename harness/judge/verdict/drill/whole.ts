// Decides whether a cluster is whole, from its examinations before and after a drill.
import { type Description, hostsWithRole } from '../../../domain/description.ts';
import type { ClusterExamined, EtcdMemberView } from '../../../record/events.ts';
import { formatNameList, pluralize } from '../../../util/text.ts';
import type { WholePart } from '../../result/drill.ts';

export interface Examinations {
  readonly topology: Description;
  readonly without: readonly string[];
  /** Set if the run itself searches the cluster for defects afterwards. */
  readonly isSearchedLater?: boolean;
  readonly before: ClusterExamined;
  readonly after: ClusterExamined;
}

type Finding = Omit<WholePart, 'part'>;

export function wholePartsOf(examined: Examinations): readonly WholePart[] {
  return [
    { part: 'one cluster', ...judgeUnity(examined) },
    { part: 'secret', ...judgeSecret(examined) },
    { part: 'watches', ...judgeWatch(examined) },
    { part: 'pods', ...judgePods(examined) },
    ...judgeCordons(examined),
    ...judgeWorkloads(examined),
    { part: 'redundancy', ...judgeRedundancy(examined) },
  ];
}

/** Returns undefined if nothing is known to be wrong, but a part was not checked. */
export function isWhole(parts: readonly WholePart[]): boolean | undefined {
  if (parts.some(({ holds }) => holds === false)) return false;
  return parts.length > 0 && parts.every(({ holds }) => holds) ? true : undefined;
}

/** Whether everything holds that can be known before the search for new defects. */
export function isWholeBeforeSearch(examined: Examinations): boolean {
  return (
    examined.after.unmet !== undefined &&
    wholePartsOf(examined).every(({ part, holds }) => holds ?? part === 'redundancy')
  );
}

/**
 * Groups the members that have a quorum by their data. Two sides of a split can have the same cluster ID. They can even have the same
 * members, if the old cluster has taken in a restored one. A later read then gives a lower revision, which one history never does.
 */
export function etcdClustersOf({ etcd }: ClusterExamined): readonly (readonly EtcdMemberView[])[] {
  const members = etcd.filter(({ peers }) => peers);
  return [...Map.groupBy(members, identityOf).values()].flatMap((same) => {
    const highest = Math.max(...same.map(({ revisions }) => revisions?.[0] ?? 0));
    return [...Map.groupBy(same, ({ revisions }) => (revisions?.[1] ?? highest) < highest).values()];
  });
}

/** Members that were restored alone with etcd's default settings all get the same IDs, so only their hosts tell them apart. */
export function identityOf({ host, clusterId, peers = [] }: EtcdMemberView): string {
  return [peers.length === 1 ? host : '', clusterId, ...peers.map(({ id }) => id).toSorted()].join();
}

/** Whether a member has a quorum, and data that never belonged to this cluster. */
export function hasForeignData({ before, after }: Examinations): boolean {
  const origins = before.etcd.flatMap(({ origin }) => origin ?? []);
  return (
    origins.length > 0 && after.etcd.some(({ peers, origin = '' }) => peers && !origins.includes(origin))
  );
}

export function hostsOf(members: readonly { readonly host: string }[]): string {
  return formatNameList(members.map(({ host }) => host));
}

function judgeUnity({ after }: Examinations): Finding {
  const clusters = etcdClustersOf(after);
  if (clusters.length === 1) return { holds: true, text: 'there is one cluster' };
  if (clusters.length === 0) return { holds: false, text: 'no etcd member has a quorum' };
  return {
    holds: false,
    text: `there are ${clusters.length} clusters with different data: ${clusters.map(hostsOf).join('; ')}`,
  };
}

function judgeSecret({ after: { secret = [], etcd } }: Examinations): Finding {
  if (etcd.some((member) => member.secret === 'absent'))
    return { holds: false, text: 'a Secret from before is gone' };
  const answers = secret.filter(({ status, missingKeyFile }) => (status ?? missingKeyFile) !== undefined);
  const wrong = answers.find(({ problem }) => problem !== undefined);
  if (wrong)
    return {
      holds: false,
      text: `a Secret from before cannot be read on ${wrong.host}: ${wrong.problem ?? ''}`,
    };
  return answers.length > 0
    ? { holds: true, text: 'a Secret from before can be read' }
    : { text: 'Secrets were not checked, because no apiserver answers' };
}

function judgeWatch({ after: { watch } }: Examinations): Finding {
  if (!watch) return { text: 'watches were not checked, because the API takes no writes' };
  if (!watch.seesChanges) return { holds: false, text: 'a watch that ran throughout misses new changes' };
  return watch.staleObjects > 0
    ? {
        holds: false,
        text: `a watch that ran throughout still shows ${pluralize(watch.staleObjects, 'lost object')}`,
      }
    : { holds: true, text: 'a watch that ran throughout sees new changes' };
}

function judgePods({ after: { nodesWithoutPod } }: Examinations): Finding {
  if (!nodesWithoutPod)
    return { text: 'pods were not checked, because a step failed or the API takes no writes' };
  return nodesWithoutPod.length > 0
    ? { holds: false, text: `a new DaemonSet gets no running pod on ${formatNameList(nodesWithoutPod)}` }
    : { holds: true, text: 'controllers and kubelets start a new pod on every node' };
}

/** Older records have neither cordons nor workloads. */
function judgeCordons({ before, after, without }: Examinations): WholePart[] {
  if (!before.cordoned) return [];
  if (!after.cordoned) return [{ part: 'nodes', text: 'the nodes could not be read' }];
  const added = after.cordoned.filter((node) => !before.cordoned?.includes(node) && !without.includes(node));
  const text =
    added.length > 0 ? `the runbook leaves ${formatNameList(added)} cordoned` : 'no node stays cordoned';
  return [{ part: 'nodes', holds: added.length === 0, text }];
}

/** A cluster that goes on without some hosts may lack the room for all pods. */
function judgeWorkloads({ before, after: { workloads }, without }: Examinations): WholePart[] {
  if (!before.workloads) return [];
  if (!workloads) return [{ part: 'workloads', text: 'the workloads were not checked' }];
  const lacking = Object.entries(before.workloads).flatMap(([name, had]) => {
    const has = workloads[name] ?? 0;
    return has < (without.length > 0 ? Math.min(had, 1) : had)
      ? `${name} has ${has} of its ${pluralize(had, 'ready pod')}`
      : [];
  });
  return [
    {
      part: 'workloads',
      holds: lacking.length === 0,
      text: formatNameList(lacking) || 'every workload is back',
    },
  ];
}

/** Returns what is wrong with the list of etcd's members, or undefined if it has exactly the expected hosts. */
export function describeMembership({ topology, without, after }: Examinations): string | undefined {
  const [cluster, other] = etcdClustersOf(after);
  const peers = cluster?.[0]?.peers;
  if (!peers || other) return undefined;
  const planned = hostsWithRole(topology, 'etcd').map(({ name }) => name);
  const voters = peers.filter(({ isVoter }) => isVoter);
  const lacking = planned.filter(
    (name) => !without.includes(name) && voters.every(({ host }) => host !== name),
  );
  if (lacking.length > 0)
    return `etcd has ${pluralize(voters.length, 'voting member')} of ${planned.length}, and lacks ${formatNameList(lacking)}`;
  // The members that a commit adds are examined when the run reads the changed lab.
  const added = (topology.newHosts ?? []).flatMap(({ name, address }) => [name, address]);
  const dead = voters.filter(
    ({ host }) => !added.includes(host) && cluster.every((member) => member.host !== host),
  );
  return dead.length > 0 ? `etcd still counts on ${hostsOf(dead)}, which gives no answer` : undefined;
}

export function describeNewDefect({ before, after }: Examinations): string | undefined {
  const added = after.defects?.find(({ id }) => before.defects?.every((known) => known.id !== id));
  return added && `the cluster has a new defect: ${added.what} (${added.id})`;
}

function judgeRedundancy(examined: Examinations): Finding {
  const { before, after, without } = examined;
  const problem = describeMembership(examined) ?? after.unmet?.[0] ?? describeNewDefect(examined);
  if (problem !== undefined) return { holds: false, text: problem };
  if (!after.unmet) return { text: 'the redundancy was not checked' };
  if (without.length > 0) return { holds: true, text: `everything works without ${formatNameList(without)}` };
  if (examined.isSearchedLater)
    return { holds: true, text: 'etcd has all its members, and the cluster is steady' };
  if (!before.defects || !after.defects) return { text: 'the cluster was not searched for new defects' };
  return { holds: true, text: 'the redundancy is what it was' };
}
