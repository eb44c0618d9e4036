// Two hosts have the VIP, and clients are sent to the host that cannot serve them.
//
// A failed check with a weight only lowers keepalived's priority, and a host that hears no adverts becomes master with any priority. Only a
// failed check without a weight puts keepalived into the state FAULT (keepalived.conf(5), vrrp_script). A frozen host also keeps the
// address, and its kernel answers ARP requests.
import { formatDuration } from '../../../util/text.ts';
import { damageFromFaults } from '../../../model/damage.ts';
import { spanLengthMs } from '../../timelines/span.ts';
import { vipHoldersAt } from '../../timelines/vip-view.ts';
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
  explains: [...API_DEPENDENT_SUBJECTS, 'two holders', 'survivor'],
  prove(record, result) {
    const [proof] = phasesOverLimit(record, result).flatMap(({ phase, fault, time, failuresMs }) => {
      const split = failuresMs.filter((atMs) => vipHoldersAt(record, atMs).length > 1);
      const [fromMs, working] = [split[0], findHealthyApiserverHost(record, time)];
      if (fromMs === undefined || working === undefined || split.length < failuresMs.length / 2) return [];
      const holders = vipHoldersAt(record, fromMs);
      const unfit = holders.find(
        (host) => (failedSampleShare(record, { capability: 'apiserver', host }, time) ?? 0) > 0.5,
      );
      if (unfit === undefined) return [];
      const remedy = damageFromFaults(...phase.inForce).isFrozen(unfit)
        ? 'Let a hardware watchdog reset a host that freezes (RuntimeWatchdogSec in systemd), or put a load balancer in front of the apiservers'
        : 'Remove the weight from the health check of keepalived, so that a host whose apiserver does not work gives up the VIP even if it hears no other host';
      return {
        steps: [
          injectionStep(fault),
          {
            atMs: fromMs,
            text: `${holders.join(' and ')} have the VIP, but the apiserver on ${unfit} does not work`,
          },
          { atMs: time.toMs, text: `the last request fails, although the apiserver on ${working} works` },
        ],
        remedy: `${remedy}. Requests failed over ${formatDuration(spanLengthMs(time))}.`,
        effectMs: spanLengthMs(time),
      };
    });
    return proof;
  },
};
