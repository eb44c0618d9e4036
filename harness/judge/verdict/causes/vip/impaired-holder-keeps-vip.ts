// A host that is slow or loses packets keeps the VIP, because its health check tests only the local apiserver.
import { damageFromFaults } from '../../../../model/damage.ts';
import { formatDuration } from '../../../../util/text.ts';
import { controlPlaneNodesOf } from '../../../timeline/scenario-view.ts';
import { spanLengthMs } from '../../../timeline/span.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import {
  phasesOverLimit,
  type Cause,
  injectionStep,
  VIP_DEPENDENT_SUBJECTS,
  findHealthyApiserverHost,
  servedUntilMs,
} from '../cause.ts';

export const impairedHolderKeepsVip: Cause = {
  name: 'impaired-holder-keeps-vip',
  title: 'The VIP stays on a host that is slow or loses packets',
  explanation:
    'The health check runs on the host itself, and one good answer resets its count of failures. It does not see what clients see on the way to that host, so the host keeps the VIP or takes it back.',
  setting: 'check of keepalived',
  explains: [...VIP_DEPENDENT_SUBJECTS, 'survivor'],
  prove(record, result) {
    const [proof] = phasesOverLimit(record, result).flatMap(({ phase, fault, time, failuresMs }) => {
      const damage = damageFromFaults(...phase.inForce);
      const impairedAt = (atMs: number): string | undefined =>
        vipHoldersAt(record, atMs).find((host) => damage.impairment(host) !== undefined);
      const failuresOnImpairedMs = failuresMs.filter((atMs) => impairedAt(atMs) !== undefined);
      const unimpaired = controlPlaneNodesOf(record).filter((host) => damage.impairment(host) === undefined);
      const [lastMs, working] = [
        failuresOnImpairedMs.at(-1),
        findHealthyApiserverHost(record, time, unimpaired),
      ];
      const holder = lastMs === undefined ? undefined : impairedAt(lastMs);
      if (lastMs === undefined || holder === undefined || working === undefined) return [];
      if (failuresOnImpairedMs.length < failuresMs.length / 2) return [];
      return {
        steps: [
          injectionStep(fault, damage.impairment(holder)),
          { atMs: time.fromMs, text: `requests fail, although the apiserver on ${working} works` },
          { atMs: lastMs, text: `${holder} still has the VIP` },
        ],
        remedy: `Put a load balancer on other hosts in front of the apiservers, whose checks take the path of the clients. Until then, alert on failed requests through the VIP, and stop ${record.run.topology.cluster.vip.by} on such a host. Requests failed over ${formatDuration(spanLengthMs(time))}.`,
        effectMs: spanLengthMs(time),
        untilMs: servedUntilMs(record, holder, lastMs),
      };
    });
    return proof;
  },
};
