// kube-vip: two hosts have the VIP after a failover.
//
// A holder that cannot renew its lease stops trying after the renew deadline. client-go then tries to release the lease for the same time
// again (tools/leaderelection: ReleaseOnCancel), and kube-vip removes the address only afterwards (pkg/cluster: OnStoppedLeading). In many
// versions of client-go, a late release also clears the lease of the new holder. A third host then takes the lease immediately, and the
// second holder keeps the address until its own renew deadline.
import { TAKEOVER_ALLOWANCE_MS } from '../../../../domain/vrrp.ts';
import { describeRecommendedLease } from '../../../../model/kube-vip-settings.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import { damageFromFaults } from '../../../../model/damage.ts';
import { injectedFaults } from '../../../timeline/scenario-view.ts';
import { spanLengthMs, type Span, totalSpanMs } from '../../../timeline/span.ts';
import { certainVipTimelineOf } from '../../../timeline/vip-view.ts';
import { type Cause, hasCheckFailed, injectionStep } from '../cause.ts';
import { faultThatEndedLease } from './kube-vip-lease.ts';

export const kubeVipReleasesLate: Cause = {
  name: 'kube-vip-releases-late',
  title: 'Two hosts have the VIP, because kube-vip removes it late',
  explanation:
    'A VIP holder that cannot renew its lease spends another vip_renewdeadline trying to release the lease, and removes the VIP only afterwards. Meanwhile the lease expires, and another host takes the VIP.',
  setting: 'lease of kube-vip',
  explains: ['two holders', 'api'],
  prove(record, result) {
    const better = describeRecommendedLease(record.run.topology);
    if (!better || !hasCheckFailed(result, 'vip-held-once')) return undefined;
    const overlaps = findHolderOverlaps(record).filter((overlap) => isKubeVipRunning(record, overlap));
    const [first] = overlaps;
    const fault = first && faultThatEndedLease(record, first.fromMs);
    if (!fault) return undefined;
    return {
      steps: [
        injectionStep(fault, `${first.old}, which has the VIP, cannot renew its lease`),
        ...overlaps.flatMap((overlap, index) => [
          {
            atMs: overlap.fromMs,
            text: `${overlap.taker} takes the VIP, which ${overlap.old} still has${lateReleaseClause(overlap, overlaps[index - 1])}`,
          },
          {
            atMs: overlap.toMs,
            text: `${overlap.old} removes the VIP, ${formatDuration(spanLengthMs(overlap))} later`,
          },
        ]),
      ],
      remedy: `Set ${better.settings}: the old holder then removes the VIP before its lease expires, and ${better.failover}.`,
      effectMs: totalSpanMs(overlaps),
    };
  },
};

interface HolderOverlap extends Span {
  readonly old: string;
  readonly taker: string;
}

/** Returns the periods in which the old holder still had the VIP after another host had taken it. */
function findHolderOverlaps(record: ScenarioRecord): HolderOverlap[] {
  const { stretches } = certainVipTimelineOf(record);
  return stretches.flatMap(({ fromMs, holders }, index) => {
    const [old, ...more] = stretches[index - 1]?.holders ?? [];
    const taker = holders.find((host) => host !== old);
    if (old === undefined || more.length > 0 || taker === undefined || !holders.includes(old)) return [];
    const end = stretches.slice(index).find((one) => !one.holders.includes(old));
    if (!end || end.fromMs - fromMs <= TAKEOVER_ALLOWANCE_MS) return [];
    return [{ fromMs, toMs: end.fromMs, old, taker }];
  });
}

/** Returns a clause that explains an overlap, if the late release of the previous holder had cleared this holder's lease. */
function lateReleaseClause({ old }: HolderOverlap, previous: HolderOverlap | undefined): string {
  return previous?.taker === old ? `: the late release of ${previous.old} has ended the lease of ${old}` : '';
}

/** Whether kube-vip was running on the old holder. If it was not, the address stayed for a reason other than a late release. */
function isKubeVipRunning(record: ScenarioRecord, { old, toMs }: HolderOverlap): boolean {
  const faults = injectedFaults(record).filter(({ injected }) => injected.fromMs < toMs);
  return damageFromFaults(...faults).runsProcess(old, 'kube-vip');
}
