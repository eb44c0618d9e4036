// A control-plane node does not reach the API after it has lost the VIP.
//
// While a host has the VIP, connections to the VIP from the same host also come from that address (Linux chooses the destination as
// the source of local connections). When the VIP moves, answers go to the new holder, and the client waits until its own timeout.
import { formatDuration } from '../../../util/text.ts';
import { eventsOfType } from '../../scenario-view.ts';
import { type Cause, hasFailed, sinceSteady } from '../cause.ts';

export const connectionsFromTheVip: Cause = {
  name: 'connections-from-the-vip',
  title: 'A former holder of the VIP does not reach the API',
  explanation:
    'While a host has the VIP, its own clients, such as kubelet, connect to the API from that address. When the VIP moves to another host, no answer reaches them any more, and they wait on a dead connection.',
  prove(record, result) {
    const ended = sinceSteady(record, eventsOfType(record.events, 'connections.ended'));
    if (ended.length === 0 || !hasFailed(result, 'nodes-ready-afterwards')) return undefined;
    return {
      steps: ended.flatMap(({ atMs, forMs, hosts }) => [
        { atMs: atMs - forMs, text: `clients on ${hosts.join(', ')} wait for answers to the VIP` },
        { atMs, text: `holdfast ends their connections, after ${formatDuration(forMs)}` },
      ]),
      remedy:
        'On control-plane nodes, let kubelet use the address of its own host instead of the VIP (server in /etc/kubernetes/kubelet.conf; the certificate may lack 127.0.0.1): its connections then survive every move of the VIP. In return, the node becomes NotReady if its apiserver stays down.',
      effectMs: ended.reduce((sum, { forMs }) => sum + forMs, 0),
    };
  },
};
