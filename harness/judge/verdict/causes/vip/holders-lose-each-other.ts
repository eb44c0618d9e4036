// Two hosts have the VIP, and the apiserver on one of them cannot reach the kubelet on the other.
//
// A VIP with a longer prefix than its network adds a more specific route, so a holder connects to the other control-plane nodes
// from the VIP. Linux drops a packet from the network whose source is one of its own addresses.
import { hostsInNetworkOfVip } from '../../../../domain/topology/addresses.ts';
import { lintVipMask } from '../../../../lint/cluster/topology.ts';
import { eventsOfType } from '../../../timeline/scenario-view.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import { type Cause, faultsDuring, injectionStep } from '../cause.ts';
import { vipNetmaskRemedy } from './mask.ts';

export const holdersLoseEachOther: Cause = {
  name: 'holders-lose-each-other',
  title: 'Two holders of the VIP cannot reach each other',
  explanation:
    "The mask of the VIP makes it the source address of connections that a holder opens to the other control-plane nodes. A second holder drops packets from its own address, so the first holder's apiserver cannot reach its kubelet.",
  setting: 'keepalived.conf',
  explains: ['survivor'],
  prove(record) {
    const { topology } = record.run;
    if (lintVipMask(topology).length === 0) return undefined;
    const neighbours = hostsInNetworkOfVip(topology);
    const [proof] = eventsOfType(record.events, 'survivor.asked').flatMap(({ fromMs, atMs, answers }) => {
      const holders = vipHoldersAt(record, fromMs).filter((host) => neighbours.includes(host));
      const failed = answers.filter(({ outcome }) => outcome !== 'ok');
      const isExplained = failed.every(
        ({ kind, outcome, about }) => kind === 'kubelet' && outcome === 'silent' && holders.includes(about),
      );
      if (holders.length < 2 || !failed[0] || !isExplained) return [];
      return {
        steps: [
          ...faultsDuring(record, { fromMs, toMs: fromMs }).map((fault) => injectionStep(fault)),
          { atMs: fromMs, text: `${holders.join(' and ')} have the VIP` },
          { atMs, text: `the API gets no answer from the kubelet of ${failed[0].about}` },
        ],
        remedy: vipNetmaskRemedy(topology.vip),
        effectMs: atMs - fromMs,
      };
    });
    return proof;
  },
};
