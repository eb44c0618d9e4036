// Names what an answer of `lint --without` cannot cover, and what could not be read for it.
import type { AcceptedFinding } from '../../domain/finding.ts';
import { isUnread, type SnapshotGap, type SnapshotWithDesign, valueIfRead } from '../../domain/snapshot.ts';
import { isPodServing, type PodVolume } from '../../domain/workloads/pods.ts';
import { formatNameList } from '../../util/text.ts';
import { acceptable, FAILOVER_NOT_CHECKED_ID, type RemovalObstacle } from './obstacle.ts';

function volumesInUse({ pods }: SnapshotWithDesign): readonly PodVolume[] {
  return (valueIfRead(pods)?.workloads ?? []).flatMap((workload) =>
    workload.pods.flatMap((pod) => (isPodServing(pod) && pod.volumes) || []),
  );
}

/** Returns what holdfast needs to answer for workloads, but could not read. */
export function describeUnreadWorkloadFacts(
  snapshot: SnapshotWithDesign,
  isDrain: boolean,
): readonly string[] {
  const { pods = { unread: 'applications: not read' }, routes = [] } = snapshot;
  if (isUnread(pods)) return [pods.unread];
  return [
    ...[pods.budgets, routes, isDrain ? pods.webhooks : []].filter(isUnread).map(({ unread }) => unread),
    ...volumesInUse(snapshot).flatMap(({ unread }) => unread ?? []),
    ...(isDrain ? pods.workloads.flatMap(({ unreadTemplate }) => unreadTemplate ?? []) : []),
  ];
}

/** Returns what the API does not show to any account. */
export function describeUnseen(
  snapshot: SnapshotWithDesign,
  { isDrain, affectsControlPlane }: { readonly isDrain: boolean; readonly affectsControlPlane: boolean },
): readonly string[] {
  const drivers = volumesInUse(snapshot).flatMap(({ driver }) => driver ?? []);
  const webhooks = (isDrain && valueIfRead(snapshot.routes)?.evictionWebhooks) || [];
  const isEndpointUnseen = snapshot.access === 'kubeconfig' && valueIfRead(snapshot.holders)?.length === 0;
  return [
    ...(drivers.length > 0
      ? [
          `on which nodes ${formatNameList(drivers.toSorted())} keeps the data of volumes, and whether their replicas are complete`,
        ]
      : []),
    ...(webhooks.length > 0 ? [`whether the webhook ${formatNameList(webhooks)} allows the evictions`] : []),
    ...(affectsControlPlane && isEndpointUnseen
      ? [
          'whether the VIP or load balancer of the API fails over; holdfast lint --cluster reads it on the hosts',
        ]
      : []),
  ];
}

/**
 * Turns the checks of a failover that need more access into obstacles that the user can accept, and returns the snapshot as if these checks
 * had passed. They are the direct requests to each apiserver, and the state of a keepalived that runs outside of pods. A check that failed
 * or timed out stays in the snapshot, and so does everything about etcd.
 * @param hosts the control-plane hosts in the question
 */
export function setAsideFailoverChecks(
  snapshot: SnapshotWithDesign,
  hosts: readonly string[],
  accept: readonly AcceptedFinding[],
): { readonly snapshot: SnapshotWithDesign; readonly obstacles: readonly RemovalObstacle[] } {
  if (hosts.length === 0 || snapshot.access !== 'kubeconfig') return { snapshot, obstacles: [] };
  const { gaps = [] } = snapshot;
  const isSetAside = ({ section, needsAccess }: SnapshotGap): boolean => needsAccess && section === 'answers';
  const holders = valueIfRead(snapshot.holders) ?? [];
  const losesHolder = holders.some(({ host, holds }) => holds && hosts.includes(host));
  const unread = losesHolder ? holders.filter(({ health }) => isUnread(health)) : [];
  const standbys = unread.flatMap(({ host }) => (hosts.includes(host) ? [] : host));
  const texts = [
    ...gaps.filter(isSetAside).map(({ text }) => text),
    ...(standbys.length > 0
      ? [
          `whether ${formatNameList(standbys)} can take the VIP: needs the hosts (holdfast attach, then --cluster)`,
        ]
      : []),
  ];
  const where = hosts.join(', ');
  return {
    snapshot: {
      ...snapshot,
      gaps: gaps.filter((gap) => !isSetAside(gap)),
      ...(unread.length > 0 && {
        holders: holders.map((one) => (unread.includes(one) ? { ...one, health: 'healthy' } : one)),
      }),
    },
    obstacles: [...new Set(texts)].map((because) =>
      acceptable(
        { problem: 'not-checked', where, because, isCertain: false },
        FAILOVER_NOT_CHECKED_ID,
        accept,
        hosts,
      ),
    ),
  };
}
