// keepalived: two standbys take the VIP in the same instant, and the gratuitous ARP of the one that gives it up is the last that clients
// receive (test/fixtures/runs/cases/standbys-take-over-together.jsonl.gz).
//
// A standby waits (256 − priority)/256 s longer than three adverts, so priorities that differ by 5 are only 20 ms apart.
import { hasVrrp } from '../../../../domain/facts.ts';
import type { ScenarioRecord, VipAddressEvent } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import { eventsOfType } from '../../../timeline/scenario-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  type Cause,
  type CauseProof,
  hasViolationDuring,
  proofSpan,
  vipReleases,
} from '../cause.ts';
import { findBriefHolder } from './brief-holder.ts';

/** A standby that takes the VIP later than this after another has had time to hear its advert. */
const MAX_APART_MS = 500;
/** The entry of a client follows a gratuitous ARP within this time. */
const ARP_DELAY_MS = 250;

export const standbysTakeOverTogether: Cause = {
  name: 'standbys-take-over-together',
  title: 'Two standbys take the VIP at once, and clients follow the one that gives it up',
  explanation:
    'Standbys with similar priorities wait almost equally long for the lost holder, so both can take the VIP and announce it. The one that keeps it repeats its gratuitous ARP only some seconds later.',
  setting: 'keepalived.conf',
  explains: [...API_DEPENDENT_SUBJECTS, 'two holders'],
  consequences: ['brief-takeover'],
  prove(record, result) {
    if (!hasVrrp(record.run.topology)) return undefined;
    return vipReleases(record)
      .flatMap((release) => proveAt(record, release) ?? [])
      .find((proof) => hasViolationDuring(result, proofSpan(proof)));
  },
};

function proveAt(record: ScenarioRecord, release: VipAddressEvent): CauseProof | undefined {
  const { host, atMs: releasedMs } = release;
  const brief = findBriefHolder(record, release, ARP_DELAY_MS);
  if (!brief) return undefined;
  const { takenMs, back } = brief;
  const rival = eventsOfType(record.events, 'vip.address')
    .filter(({ present, source }) => present && source === 'event')
    .find((one) => one.host !== host && Math.abs(one.atMs - takenMs) <= MAX_APART_MS);
  if (!rival) return undefined;
  const effectMs = back.atMs - releasedMs;
  return {
    steps: [
      { atMs: Math.min(takenMs, rival.atMs), text: `${host} and ${rival.host} both take the VIP` },
      { atMs: releasedMs, text: `${host} gives it up again, but clients still send to ${host}` },
      { atMs: back.atMs, text: `clients send to ${back.host}` },
    ],
    remedy: `In keepalived.conf, set garp_lower_prio_delay 1 (default 5), and priorities that are at least 30 apart; the weight of a health check must still exceed their range. Clients were misled for ${formatDuration(effectMs)}.`,
    effectMs,
  };
}
