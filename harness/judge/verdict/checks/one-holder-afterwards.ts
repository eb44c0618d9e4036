// Judges whether exactly one host holds the VIP when the scenario ends.
import { hasOwnDesign, hasVrrp } from '../../../domain/facts.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { formatVerdictTime } from '../../../util/text.ts';
import { type Check, fail, inconclusive, type CheckJudgement, pass, withDetails } from '../check.ts';
import { advertTimelineOf } from '../vip-results.ts';
import { eventsOfType, latestVrrpInstances } from '../../timeline/scenario-view.ts';
import type { VipHolderPeriod } from '../../timeline/vip-timeline.ts';
import { vipTimelineOf } from '../../timeline/vip-view.ts';

export const oneHolderAfterwards = {
  name: 'one-holder-afterwards',
  question: 'Does exactly one host hold the VIP at the end?',
  limit: 'exactly one holder at the end',
  needs: ['vip'],
  subject: 'steady state',
  judge(record) {
    const timeline = vipTimelineOf(record);
    const last = timeline.stretches.at(-1);
    if (!last) return inconclusive('The VIP was not watched on any control-plane node.');
    const { holders } = last;
    const measured = { value: holders.length, unit: holders.length === 1 ? 'holder' : 'holders' };
    const meanwhile = `During the scenario two hosts held it for ${formatVerdictTime(timeline.dualHolderMs)}, none for ${formatVerdictTime(timeline.noHolderMs)}.`;
    const { verdict, explanation } = judgeFinalVipHolders(record, last);
    return {
      verdict,
      measured,
      summary: `the VIP ended with ${holders.length === 0 ? 'no holder' : 'several holders'}`,
      ...withDetails(explanation, meanwhile),
      moment: { fromMs: last.fromMs },
    };
  },
} as const satisfies Check;

function judgeFinalVipHolders(
  record: ScenarioRecord,
  { fromMs, holders, unmonitored }: VipHolderPeriod,
): CheckJudgement {
  if (!record.finished) return inconclusive('The record ends before the scenario does.');
  const isAwaited = eventsOfType(record.events, 'steady').some(({ when }) => when === 'after');
  if (record.finished.error !== undefined && !isAwaited)
    return inconclusive('The scenario stopped before the cluster had time to recover.');
  if (holders.length >= 2) return fail(`${holders.join(' and ')} hold the VIP at the same time.`);
  if (unmonitored.length > 0) {
    return inconclusive(`The VIP was not watched on ${unmonitored.join(' and ')} at the end.`);
  }
  const [holder] = holders;
  if (holder === undefined) return fail('No host holds the VIP at the end.');
  return crossCheckWithAdverts(record, holder, fromMs) ?? pass(`${holder} holds the VIP at the end.`);
}

/**
 * Cross-checks the VIP holder with the captured VRRP adverts. Returns undefined if they agree, or if no adverts were captured.
 * @param sinceMs when the host became the only holder
 */
function crossCheckWithAdverts(
  record: ScenarioRecord,
  holder: string,
  sinceMs: number,
): CheckJudgement | undefined {
  if (!hasVrrp(record.run.topology)) return undefined;
  const wire = advertTimelineOf(record);
  // A capture that starts after the last capture has ended belongs to the next scenario, so its adverts are ignored.
  const ended = eventsOfType(record.events, 'capture').findLast(({ state }) => state !== 'started');
  const endMs = ended?.atMs ?? wire?.captured.at(-1)?.toMs;
  const { keepalived } = record.run.topology;
  if (!wire || endMs === undefined || !keepalived) return undefined;
  const { virtualRouterId, advertIntervalS } = keepalived;
  const isOurs = (one: { readonly virtualRouterId: number }): boolean =>
    one.virtualRouterId === virtualRouterId;
  const intervalMs = 1000 * advertIntervalS;
  // The observer cannot capture adverts that are sent with unicast_peer, or in another network. holdfast's own design does neither.
  if (!hasOwnDesign(record.run.topology) && !wire.advertisers.some(isOurs)) return undefined;

  const clockUncertaintyMs = eventsOfType(record.events, 'vrrp.advert').at(-1)?.uncertaintyMs ?? 0;

  // Two active VRRP masters both advertise within the last advert interval. A second interval allows for a late advert.
  const recentMs = Math.max(sinceMs, endMs - 2 * intervalMs);
  const rivals = wire.dual.filter(isOurs).findLast(({ toMs }) => toMs - clockUncertaintyMs >= recentMs);
  if (rivals) return fail(`${rivals.senders.join(' and ')} still send VRRP adverts as master.`);
  const heard = wire.advertisers.filter(
    (one) => isOurs(one) && one.lastMs + clockUncertaintyMs >= endMs - 3 * intervalMs,
  );
  if (heard.some(({ sender }) => sender === holder)) return undefined;
  // The switch floods adverts for a dead peer to every port, so the observer captures unicast adverts only while that peer is off.
  const isUnicast = latestVrrpInstances(record.events).some(
    ({ host, unicastPeers = [] }) => host === holder && unicastPeers.length > 0,
  );
  if (isUnicast && heard.length === 0) return undefined;
  const others = heard.map(({ sender }) => sender).join(' and ');
  const instead =
    others === '' ? 'there were no VRRP adverts at the end' : `the last VRRP adverts came from ${others}`;
  return inconclusive(`${holder} has the VIP address, but ${instead}.`);
}
