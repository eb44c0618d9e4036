// Two hosts have the VIP, and clients are sent to the host that cannot serve them.
//
// A failed check with a weight only lowers keepalived's priority, and a host that hears no adverts becomes master with any priority. Only a
// failed check without a weight puts keepalived into the state FAULT (keepalived.conf(5), vrrp_script). A frozen host also keeps the
// address, and its kernel answers ARP requests.
import { TAKEOVER_ALLOWANCE_MS } from '../../../../domain/vrrp.ts';
import { damageFromFaults } from '../../../../model/damage.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import { spanLengthMs, clipSpans, type Span } from '../../../timeline/span.ts';
import { vipHoldersAt, arpTimelineOf, vipTimelineOf } from '../../../timeline/vip-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  phasesOverLimit,
  type Cause,
  failedSampleShare,
  injectionStep,
  findHealthyApiserverHost,
} from '../cause.ts';

export const secondHolderCannotServe: Cause = {
  name: 'second-holder-cannot-serve',
  title: 'A second host has the VIP, and cannot serve clients',
  explanation:
    'A host that is frozen, or receives nothing from the others, holds the VIP at the same time as the working host. Both answer for the address, and clients follow whichever announced it last.',
  setting: 'check of keepalived',
  explains: [...API_DEPENDENT_SUBJECTS, 'two holders', 'survivor'],
  prove(record, result) {
    const [proof] = phasesOverLimit(record, result).flatMap(({ phase, fault }) => {
      const during = { fromMs: phase.since.toMs, toMs: phase.untilMs };
      const fails = (host: string): boolean =>
        (failedSampleShare(record, { capability: 'apiserver', host }, during) ?? 0) > 0.25;
      const misled = timesOnSecondHolder(record, during).filter(({ host }) => fails(host));
      const [first, last, working] = [misled[0], misled.at(-1), findHealthyApiserverHost(record, during)];
      if (!first || !last || working === undefined) return [];
      const { fromMs, host: unfit } = first;
      const time = { fromMs, toMs: last.toMs };
      const holders = vipHoldersAt(record, fromMs);
      const remedy = damageFromFaults(...phase.inForce).isFrozen(unfit)
        ? 'Let a hardware watchdog reset a host that freezes (RuntimeWatchdogSec in systemd), or put a load balancer in front of the apiservers'
        : 'Remove the weight from the health check of keepalived, so that a host whose apiserver does not work gives up the VIP even if it hears no other host. No host then holds the VIP while all checks fail, which lint notes as check-without-weight';
      return {
        steps: [
          injectionStep(fault),
          {
            atMs: fromMs,
            text: `${holders.join(' and ')} have the VIP, but the apiserver on ${unfit} does not work`,
          },
          {
            atMs: time.toMs,
            text: `until now, clients are sent to ${unfit}, although the apiserver on ${working} works`,
          },
        ],
        remedy: `${remedy}. Clients were sent there over ${formatDuration(spanLengthMs(time))}.`,
        effectMs: spanLengthMs(time),
      };
    });
    return proof;
  },
};

/** Returns when clients were sent to one of several holders. Without their ARP entry, any holder may have had them. */
function timesOnSecondHolder(
  record: ScenarioRecord,
  during: Span,
): readonly (Span & { readonly host: string })[] {
  const splits = clipSpans(vipTimelineOf(record).stretches, during).filter(
    ({ holders }) => holders.length > 1,
  );
  const entries = arpTimelineOf(record)?.stretches;
  return splits
    .flatMap((split): readonly (Span & { readonly host: string })[] =>
      entries
        ? clipSpans(entries, split).flatMap(({ host, ...time }) =>
            host !== undefined && split.holders.includes(host) ? { ...time, host } : [],
          )
        : split.holders.map((host) => ({ ...split, host })),
    )
    .filter((time) => spanLengthMs(time) > TAKEOVER_ALLOWANCE_MS);
}
