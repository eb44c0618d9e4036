// Predicts which hosts hold the VIP and are leaders after some faults. In each result, the most likely answer comes first.
import { sumOfTermsMs } from '../../model/time-limit.ts';
import { impact, controlPlaneUnderEffects } from '../../model/impact.ts';
import { maxEtcdElectionMs, leaderTakeoverMs } from '../../model/timers.ts';
import { predictVipMove } from '../../model/vip-move.ts';
import { hostsWithRole, vipCandidateHosts } from '../../domain/description.ts';
import { hasVipHolder, vipHolderLease } from '../../domain/facts.ts';
import { type SnapshotWithDesign, valueIfRead } from '../../domain/snapshot.ts';
import type { FaultEffect } from '../../record/events.ts';

export type LeaderElectedProgram = 'etcd' | 'kube-controller-manager' | 'kube-scheduler';

export interface StateAfterFaults {
  /** The snapshot, whose `holder` is the VIP holder before the newest fault. */
  readonly snapshot: SnapshotWithDesign;
  readonly effects: readonly FaultEffect[];
  /** The minimum time that has passed since the newest fault. */
  readonly elapsedMs: number;
}

/** Returns the possible outcomes. Each outcome lists the running hosts that hold the VIP at the same time. */
export function possibleVipHolders({
  snapshot,
  effects,
  elapsedMs,
}: StateAfterFaults): readonly (readonly string[])[] {
  const { design, holder } = snapshot;
  if (!hasVipHolder(design)) return [[]];
  const plane = controlPlaneUnderEffects(snapshot, effects);
  const { damage } = plane;
  const isModelled = vipHolderLease(design) !== undefined || (valueIfRead(snapshot.vrrp) ?? []).length > 0;
  const settled = isModelled
    ? plane.vip.map(({ holders }) => holders.filter((host) => damage.runs(host)))
    : eligibleVipHolders(snapshot, effects);
  if (holder === undefined || settled.every((hosts) => hosts.join() === holder)) return settled;
  const isMoving = isModelled ? elapsedMs < sumOfTermsMs(predictVipMove(plane).terms) : elapsedMs === 0;
  const hasReleased = !damage.runs(holder) || damage.lostProcess(holder, 'keepalived')?.how === 'stopped';
  const all = [...settled, ...(mayComeBack(holder, effects) ? [[holder]] : [])];
  if (!isMoving) return all;
  if (hasReleased) return [...all, []];
  return elapsedMs === 0 ? [[holder], ...all] : [...all, [holder]];
}

/** If keepalived's configuration is unknown, any host that can serve clients may win the election. */
function eligibleVipHolders(
  snapshot: SnapshotWithDesign,
  effects: readonly FaultEffect[],
): readonly (readonly string[])[] {
  const able = impact(snapshot, effects, ['takeover'])[0]?.left ?? [];
  const { damage } = controlPlaneUnderEffects(snapshot, effects);
  const running = vipCandidateHosts(snapshot.design).flatMap(({ name }) => (damage.runs(name) ? name : []));
  const hosts = able.length > 0 ? able : running;
  const kept = hosts.filter((host) => host === snapshot.holder);
  return hosts.length === 0 ? [[]] : (kept.length > 0 ? kept : hosts).map((host) => [host]);
}

/** @returns the hosts that may be the leader; the list is empty if there is no leader, or if the API cannot report the leader */
export function possibleLeaders(
  program: LeaderElectedProgram,
  former: string | undefined,
  { snapshot, effects, elapsedMs }: StateAfterFaults,
): readonly string[] {
  const { design } = snapshot;
  const { quorum, damage, serves } = controlPlaneUnderEffects(snapshot, effects);
  const able =
    program === 'etcd'
      ? quorum.leaders.filter((member) => design.hosts.some(({ name }) => name === member))
      : hostsWithRole(design, 'master').flatMap(({ name }) =>
          damage.runsProcess(name, program) && serves(name) !== false ? name : [],
        );
  if (former === undefined) return able;
  if (able.includes(former))
    return damage.impairment(former) === undefined ? [former] : [...new Set([former, ...able])];
  // A lease still names a lost holder until the lease expires. An etcd member reports itself as the leader only while it runs.
  const isStillNamed =
    program === 'etcd'
      ? damage.runsProcess(former, program) && elapsedMs < maxEtcdElectionMs(design)
      : quorum.state !== 'lost' && (able.length === 0 || elapsedMs < leaderTakeoverMs(design));
  if (isStillNamed && elapsedMs === 0) return [former, ...able];
  return isStillNamed || mayComeBack(former, effects) ? [...able, former] : able;
}

function mayComeBack(host: string, effects: readonly FaultEffect[]): boolean {
  return effects.some(
    ({ hostsComeBack = [], processesDown = [] }) =>
      hostsComeBack.includes(host) || processesDown.some((one) => one.host === host && one.comesBack),
  );
}
