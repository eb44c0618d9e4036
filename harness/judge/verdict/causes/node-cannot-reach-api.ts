// A node cannot open any connection to the API after a failover, although other clients can.
import type { ScenarioRecord } from '../../../record/events.ts';
import { formatNameList } from '../../../util/text.ts';
import { type NotReadyNode, unaffectedNodesNotReady } from '../../promise/expectations/other-nodes.ts';
import { eventsOfType, recordEndMs } from '../../timeline/scenario-view.ts';
import { vipHoldersAt } from '../../timeline/vip-view.ts';
import {
  type Cause,
  faultsDuring,
  hasCheckFailed,
  injectionStep,
  logLineStep,
  POD_DEPENDENT_SUBJECTS,
  type ProofStep,
} from './cause.ts';

/** What kubelet logs if it cannot even connect. On a dead connection, it waits only for the headers. */
const NO_CONNECTION_PATTERN = /"(https:\/\/[^/]+)\/.*(waiting for connection|dial tcp)/;

export const nodeCannotReachApi: Cause = {
  name: 'node-cannot-reach-api',
  title: 'A node cannot reach the API on the host that took over',
  explanation:
    'Other clients reach the API, but new connections from this node get no answer. A firewall or a route of the host that took over differs from that of the lost host, or the node is sent to the lost host only.',
  setting: undefined,
  explains: ['nodes', 'node-api', 'scheduling', ...POD_DEPENDENT_SUBJECTS],
  prove(record, result) {
    const cutOff = hasCheckFailed(result, 'other-nodes-ready') ? nodesWithoutRoute(record) : [];
    const [first] = cutOff;
    const [fault] = first ? faultsDuring(record, { fromMs: first.atMs, toMs: first.atMs }) : [];
    if (!first || !fault) return undefined;
    const { server, step, atMs, readyAgainMs = recordEndMs(record) } = first;
    const [holder] = vipHoldersAt(record, atMs);
    const { hostname, port } = new URL(server);
    const nodes = formatNameList(cutOff.map(({ node }) => node).toSorted());
    const isOwnRoute = record.run.topology.hosts.some(
      ({ name, kubeletAccess }) => name === first.node && kubeletAccess,
    );
    return {
      steps: [
        injectionStep(fault),
        step,
        { atMs, text: `${first.node} has missed its grace period` },
      ].toSorted((one, other) => one.atMs - other.atMs),
      remedy:
        holder === undefined || isOwnRoute
          ? `Let ${hostname}:${port || 443} on ${nodes} lead to every apiserver: check the balancer, firewalls and routes.`
          : `Open port ${port || 443} on ${holder} for ${nodes}, who cannot reach the VIP there: check its firewall and the routes.`,
      effectMs: readyAgainMs - atMs,
      untilMs: readyAgainMs,
    };
  },
};

/** holdfast's own attempt decides. Without one, kubelet's log does. */
export function nodesWithoutRoute(
  record: ScenarioRecord,
): readonly (NotReadyNode & { readonly server: string; readonly step: ProofStep })[] {
  return unaffectedNodesNotReady(record).flatMap((lost) => {
    const { node, silentFromMs, readyAgainMs = Infinity, isAlone } = lost;
    const isDuring = ({ atMs }: { readonly atMs: number }): boolean =>
      atMs > silentFromMs && atMs < readyAgainMs;
    if (!isAlone) return [];
    const tried = eventsOfType(record.events, 'node.examined').find(
      (one) => one.node === node && isDuring(one),
    );
    if (tried) {
      const { atMs, server, isReachable } = tried;
      const step = { atMs, text: `a new connection from ${node} to ${server} gets no answer` };
      return isReachable ? [] : { ...lost, server, step };
    }
    const line = record.logs?.lines.find(
      (one) =>
        one.host === node &&
        one.program === 'kubelet' &&
        isDuring(one) &&
        NO_CONNECTION_PATTERN.test(one.text),
    );
    const [, server = ''] = NO_CONNECTION_PATTERN.exec(line?.text ?? '') ?? [];
    return line ? { ...lost, server, step: logLineStep(line) } : [];
  });
}
