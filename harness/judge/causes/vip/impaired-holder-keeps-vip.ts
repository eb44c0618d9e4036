// A host that is slow or loses packets keeps the VIP, because its health check tests only the local apiserver.
import { formatDuration } from '../../../util/text.ts';
import { damageBy } from '../../../model/damage.ts';
import { mastersOf } from '../../scenario-view.ts';
import { lengthMs } from '../../timelines/span.ts';
import { holdersAt } from '../../timelines/vip-view.ts';
import { brokenPhases, type Cause, injection, VIP_USERS, workingMaster } from '../cause.ts';

export const impairedHolderKeepsVip: Cause = {
  name: 'impaired-holder-keeps-vip',
  title: 'The VIP stays on a host that is slow or loses packets',
  explanation:
    'The health check runs on the host itself, and one good answer resets its count of failures. It does not see what clients see on the way to that host, so the host keeps the VIP or takes it back.',
  explains: [...VIP_USERS, 'survivor'],
  prove(record, result) {
    const [proof] = brokenPhases(record, result).flatMap(({ phase, fault, time, failuresMs }) => {
      const damage = damageBy(...phase.inForce);
      const impairedAt = (atMs: number): string | undefined =>
        holdersAt(record, atMs).find((host) => damage.impairment(host) !== undefined);
      const there = failuresMs.filter((atMs) => impairedAt(atMs) !== undefined);
      const unimpaired = mastersOf(record).filter((host) => damage.impairment(host) === undefined);
      const [lastMs, working] = [there.at(-1), workingMaster(record, time, unimpaired)];
      const holder = lastMs === undefined ? undefined : impairedAt(lastMs);
      if (lastMs === undefined || holder === undefined || working === undefined) return [];
      if (there.length < failuresMs.length / 2) return [];
      return {
        steps: [
          injection(fault, damage.impairment(holder)),
          { atMs: time.fromMs, text: `requests fail, although the apiserver on ${working} works` },
          { atMs: lastMs, text: `${holder} still has the VIP` },
        ],
        remedy: `Put a load balancer on other hosts in front of the apiservers, whose checks take the path of the clients. Until then, alert on failed requests through the VIP, and stop ${record.run.topology.cluster.vip.by} on such a host. Requests failed over ${formatDuration(lengthMs(time))}.`,
        effectMs: lengthMs(time),
      };
    });
    return proof;
  },
};
