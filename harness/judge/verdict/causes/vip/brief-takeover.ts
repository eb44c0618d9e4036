// keepalived: a standby holds the VIP for a moment, and its gratuitous ARP is the last that clients receive.
//
// The VIP holder answers the standby's advert immediately, but announces the VIP again only after garp_lower_prio_delay
// (keepalived.conf(5)).
import { hasVrrp } from '../../../../domain/facts.ts';
import type { ScenarioRecord, VipAddressEvent } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import { eventsOfType } from '../../../timeline/scenario-view.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  type Cause,
  apiClientSamples,
  hasViolationDuring,
  type CauseProof,
  proofSpan,
  vipReleases,
} from '../cause.ts';
import { findBriefHolder, MAX_BRIEFLY_HELD_MS } from './brief-holder.ts';

/** The remedy sets garp_lower_prio_delay to 1 s, so it helps only if clients were misled for longer than that. */
const MIN_MISLED_MS = 1_000;

export const briefTakeover: Cause = {
  name: 'brief-takeover',
  title: 'A standby takes the VIP for a moment, and clients keep sending to it',
  explanation:
    'The holder was late with its adverts or its health check, so a standby took the VIP and gave it up at once. Its gratuitous ARP came last, and the holder repeats its own only some seconds later.',
  setting: 'keepalived.conf',
  explains: [...API_DEPENDENT_SUBJECTS, 'two holders'],
  prove(record, result) {
    if (!hasVrrp(record.run.topology)) return undefined;
    return vipReleases(record)
      .flatMap((release) => proveBriefTakeover(record, release) ?? [])
      .find((proof) => hasViolationDuring(result, proofSpan(proof)));
  },
};

function proveBriefTakeover(record: ScenarioRecord, release: VipAddressEvent): CauseProof | undefined {
  const { host, atMs: releasedMs } = release;
  const brief = findBriefHolder(record, release, MIN_MISLED_MS);
  if (!brief) return undefined;
  const { takenMs, back } = brief;
  // A host that is cut off has the VIP too.
  const holder = vipHoldersAt(record, releasedMs + MIN_MISLED_MS).find((one) => one === back.host);
  if (holder === undefined) return undefined;
  const meanwhile = apiClientSamples(record).filter(({ atMs }) => atMs > releasedMs && atMs < back.atMs);
  if (meanwhile.filter(({ ok }) => !ok).length <= meanwhile.length / 2) return undefined;
  const lowered = eventsOfType(record.events, 'vrrp.advert').some(
    (advert, index, all) =>
      advert.host === holder &&
      advert.atMs < takenMs &&
      advert.atMs > takenMs - MAX_BRIEFLY_HELD_MS &&
      all.slice(index).some((later) => later.host === holder && later.priority > advert.priority),
  );
  const effectMs = back.atMs - releasedMs;
  return {
    steps: [
      {
        atMs: takenMs,
        text: `${host} takes the VIP${lowered ? `, because the health check on ${holder} has failed` : ''}`,
      },
      { atMs: releasedMs, text: `${host} gives it up again, but clients still send to ${host}` },
      { atMs: back.atMs, text: `clients send to ${holder} again` },
    ],
    remedy: `Set garp_lower_prio_delay 1 in keepalived.conf (default 5): the holder then announces the VIP again after 1 s. Clients were misled for ${formatDuration(effectMs)}.`,
    effectMs,
  };
}
