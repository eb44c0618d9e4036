// After a node with pods is lost, a few new connections to the Service still go to that node.
//
// The forwarding node keeps each unanswered connection attempt in conntrack for two minutes, together with the chosen pod
// (nf_conntrack_tcp_timeout_syn_sent), and kube-proxy removes such entries only for UDP. A client that reuses the source port hits that
// entry (test/fixtures/runs/cases/source-port-used-again.jsonl.gz).
import { term } from '../../model/budget.ts';
import { hostsAway } from '../../model/damage.ts';
import { workloadNodes } from '../../model/workload.ts';
import { injectedFaults } from '../scenario-view.ts';
import type { Allowance, Subject } from './promise.ts';

const SYN_SENT_MS = 120_000;
/** Linux assigns source ports in sequence from a new start every 10 s, so reused ports come in bursts. */
const BURSTS = 3;

export function staleConnections({ record, series, phase }: Subject): readonly Allowance[] {
  const { capability, connection, timeoutMs } = series.definition;
  if (capability !== 'service' || connection !== 'new') return [];
  const workers = workloadNodes(record.run);
  const hasLostWorker = injectedFaults(record).some(
    ({ effect, beganMs, healingMs = Infinity }) =>
      beganMs < phase.untilMs &&
      healingMs > phase.fromMs - SYN_SENT_MS &&
      hostsAway(effect).some((host) => workers.includes(host)),
  );
  if (!hasLostWorker) return [];
  return [
    {
      terms: term('connections to a lost pod', timeoutMs),
      times: BURSTS,
      because: 'a connection that reuses a source port can still go to a lost pod',
    },
  ];
}
