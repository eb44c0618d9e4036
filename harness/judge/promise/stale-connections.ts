// After a node with pods is lost, a few new connections to the Service still go to that node.
//
// The forwarding node keeps each unanswered connection attempt in conntrack for two minutes, together with the chosen pod
// (nf_conntrack_tcp_timeout_syn_sent), and kube-proxy removes such entries only for UDP. A client that reuses the source port hits that
// entry (test/fixtures/runs/cases/source-port-used-again.jsonl.gz).
import { limitTerm } from '../../model/time-limit.ts';
import { hostsDownOrFrozen } from '../../model/damage.ts';
import { workerNames } from '../../model/workload.ts';
import { injectedFaults } from '../timeline/scenario-view.ts';
import { joinWindows, windowAfter } from '../timeline/window.ts';
import type { OutageAllowance, PromiseContext } from './promise.ts';

const CONNTRACK_SYN_SENT_MS = 120_000;
/** Linux assigns source ports in sequence from a new start every 10 s, so reused ports come in bursts. */
const ALLOWED_PORT_REUSE_BURSTS = 3;

export function staleConntrackAllowances({
  record,
  series,
  phase,
}: PromiseContext): readonly OutageAllowance[] {
  const { capability, connection, timeoutMs } = series.definition;
  if (capability !== 'service' || connection !== 'new') return [];
  const workers = workerNames(record.run);
  const losses = injectedFaults(record)
    .filter(({ effect }) => hostsDownOrFrozen(effect).some((host) => workers.includes(host)))
    .map(({ beganMs, healingMs = Infinity }) =>
      windowAfter({ fromMs: beganMs, toMs: healingMs }, CONNTRACK_SYN_SENT_MS),
    );
  const window = joinWindows(losses).findLast(
    ({ fromMs, toMs }) => fromMs < phase.untilMs && toMs > phase.fromMs,
  );
  if (!window) return [];
  return [
    {
      terms: limitTerm('connections to a lost pod', timeoutMs),
      windows: Array.from({ length: ALLOWED_PORT_REUSE_BURSTS }, () => window),
      because: 'a connection that reuses a source port can still go to a lost pod',
    },
  ];
}
