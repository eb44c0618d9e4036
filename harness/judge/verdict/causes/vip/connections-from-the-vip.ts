// A control-plane node cannot reach the API after it has lost the VIP.
//
// While a host has the VIP, its own connections to the VIP also come from that address (Linux uses the destination as the source of local
// connections). When the VIP moves, replies go to the new holder, and the client waits until its own timeout.
import { endpointUrl } from '../../../../domain/facts.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import {
  unaffectedNodesNotReady,
  KUBELET_LEASE_RENEWAL_MS,
} from '../../../promise/expectations/other-nodes.ts';
import { eventsOfType, recordEndMs } from '../../../timeline/scenario-view.ts';
import {
  type Cause,
  hasCheckFailed,
  logLineStep,
  eventsSinceSteadyState,
  type ProofStep,
  vipReleases,
} from '../cause.ts';

export const connectionsFromTheVip: Cause = {
  name: 'connections-from-the-vip',
  title: 'A former holder of the VIP does not reach the API',
  explanation:
    'While a host has the VIP, its own clients, such as kubelet, connect to the API from that address. When the VIP moves to another host, no answer reaches them any more, and they wait on a dead connection.',
  setting: 'keepalived.conf',
  explains: ['repair', 'nodes', 'node-api', 'scheduling', 'bystanders'],
  prove(record, result) {
    const ended = hasCheckFailed(result, 'nodes-ready-afterwards')
      ? eventsSinceSteadyState(record, eventsOfType(record.events, 'connections.ended'))
      : [];
    // kubelet may time out and close its dead connection before holdfast ends that connection.
    const silent = hasCheckFailed(result, 'other-nodes-ready')
      ? formerHoldersWithoutApi(record).filter(({ node }) => !ended.some(({ hosts }) => hosts.includes(node)))
      : [];
    const waits = [
      ...ended.map(({ atMs, forMs, hosts }) => ({
        forMs,
        steps: [
          { atMs: atMs - forMs, text: `clients on ${hosts.join(', ')} wait for answers to the VIP` },
          { atMs, text: `holdfast ends their connections, after ${formatDuration(forMs)}` },
        ],
      })),
      ...silent,
    ];
    if (waits.length === 0) return undefined;
    return {
      steps: waits.flatMap(({ steps }) => steps),
      remedy:
        'On control-plane nodes, let kubelet use the address of its own host instead of the VIP (server in /etc/kubernetes/kubelet.conf; the certificate may lack 127.0.0.1): its connections then survive every move of the VIP. In return, the node becomes NotReady if its apiserver stays down.',
      effectMs: waits.reduce((sum, { forMs }) => sum + forMs, 0),
    };
  },
};

/** Returns the nodes that stopped reporting when they gave up the VIP, and whose kubelet then logged a timeout of the API endpoint. */
export function formerHoldersWithoutApi(
  record: ScenarioRecord,
): readonly { readonly node: string; readonly forMs: number; readonly steps: readonly ProofStep[] }[] {
  const url = endpointUrl(record.run.topology);
  return unaffectedNodesNotReady(record)
    .filter(({ isAlone }) => isAlone)
    .flatMap(({ node, atMs, silentFromMs, readyAgainMs = recordEndMs(record) }) => {
      const released = vipReleases(record).find(
        (one) => one.host === node && Math.abs(one.atMs - silentFromMs) <= KUBELET_LEASE_RENEWAL_MS,
      );
      if (!released) return [];
      const line = record.logs?.lines.find(
        (one) =>
          one.host === node &&
          one.program === 'kubelet' &&
          one.atMs > released.atMs &&
          one.atMs < atMs &&
          one.text.includes(url) &&
          /Timeout exceeded|deadline exceeded/.test(one.text),
      );
      if (!line) return [];
      const steps = [
        { atMs: released.atMs, text: `${node} gives up the VIP` },
        logLineStep(line),
        { atMs, text: `${node} is not Ready` },
      ];
      return { node, forMs: readyAgainMs - released.atMs, steps };
    });
}
