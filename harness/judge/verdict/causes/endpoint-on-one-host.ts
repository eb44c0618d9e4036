// A lab without a VIP loses the API together with the host whose address its clients use.
import { endpointHostOf } from '../../../domain/endpoint.ts';
import { lostBalancerOn } from '../../../model/control-plane.ts';
import { damageFromFaults } from '../../../model/damage.ts';
import { type InjectedFault, injectedFaults } from '../../timeline/scenario-view.ts';
import { spansOverlap } from '../../timeline/span.ts';
import {
  API_DEPENDENT_SUBJECTS,
  apiClientOutages,
  type Cause,
  faultActiveSpan,
  injectionStep,
  outageSpan,
} from './cause.ts';

export const endpointOnOneHost: Cause = {
  name: 'endpoint-on-one-host',
  title: 'Clients reach the API through one host only',
  explanation:
    'The endpoint is the own address of a host, which no other host can take over. Clients wait until that host serves them again.',
  setting: undefined,
  explains: API_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const { topology } = record.run;
    const host = endpointHostOf(topology)?.name;
    if (host === undefined) return undefined;
    const isEndpointLost = (fault: InjectedFault): boolean => {
      const damage = damageFromFaults(fault);
      const serves = topology.cluster.balancer
        ? damage.runs(host) && !lostBalancerOn(topology, damage, host)
        : damage.runsProcess(host, 'kube-apiserver');
      return !serves || !damage.linked(topology.observer.name, host);
    };
    for (const fault of injectedFaults(record).filter(isEndpointLost)) {
      const outage = apiClientOutages(result).find((one) =>
        spansOverlap(outageSpan(one), faultActiveSpan(fault)),
      );
      if (!outage) continue;
      return {
        steps: [
          injectionStep(fault),
          { atMs: outage.startMs, text: `requests to ${host} fail, and no other host has its address` },
        ],
        remedy:
          'Let keepalived move an unused address between two or more hosts, or run a balancer on each node.',
        effectMs: outage.lowerMs,
        untilMs: fault.healed?.atMs,
      };
    }
    return undefined;
  },
};
