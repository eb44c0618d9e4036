// Keeps a fault in place until every node that it spares has shown whether it still reaches the API.
import type { Description } from '../domain/description.ts';
import { endpointPort, endpointUrl, nodeGraceMs, PRINT_SERVERS_SHELL } from '../domain/facts.ts';
import type { Host } from '../hosts/host.ts';
import { nodesSparedBy } from '../judge/timeline/heartbeats.ts';
import type { SilentNodeExamined } from '../record/heartbeats.ts';
import { sleepFor } from '../util/wait.ts';
import type { ExecuteScenarioOptions } from './context.ts';

const POLL_INTERVAL_MS = 100;
/** A heartbeat that arrives this soon after a failover may have been sent before it. */
const IN_FLIGHT_MS = 200;
/** kubelet's interval and its timeout have both passed by then, but a dead connection is still there. */
const OVERDUE_MS = 21_000;
/** The gap must exceed the grace period also if holdfast's watch was closed for a moment. */
const GRACE_MARGIN_MS = 2_000;
/** While no write has succeeded for this long, a silent node says nothing. */
const API_AWAY_MS = 5_000;
const MAX_EXAMINED_NODES = 3;

/** Prints the server, curl's exit code, and a line for each connection. The arguments are a server and its default, and two ports. */
const EXAMINE_SCRIPT = `server=\${1:-$(${PRINT_SERVERS_SHELL} /etc/kubernetes/kubelet.conf 2> /dev/null | head -n 1)}
echo "\${server:=$2}"
curl -sk --noproxy '*' -o /dev/null -m 5 "$server/version"; echo $?
ss -Htnp state established "( dport = :$3 or dport = :$4 )" | sed -n 's/^[0-9]* *[0-9]* *[^ ]* *\\([^ ]*\\) *users:(("\\([^"]*\\)".*/\\2 \\1/p' | sort -u`;

type HeartbeatContext = Pick<
  ExecuteScenarioOptions,
  'measuring' | 'testbed' | 'recorder' | 'clock' | 'signal'
>;

/** Waits until each spared node has been heard since the failover, or has missed its grace period. Returns at once while the API is down. */
export async function waitForHeartbeats({
  measuring: { live },
  testbed,
  recorder,
  clock,
  signal,
}: HeartbeatContext): Promise<void> {
  const { topology } = testbed.descriptor;
  const faults = [...live.faults.values()].filter(({ injectedMs }) => injectedMs !== undefined);
  if (faults.length === 0) return;
  const injectedMs = faults.map(({ injectedMs: fromMs = 0, injectionMs = 0 }) => fromMs + injectionMs);
  const sinceMs = Math.max(live.vipTakenMs, ...injectedMs) + IN_FLIGHT_MS;
  const spared = nodesSparedBy(faults, topology);
  let examining: Promise<unknown> | undefined;
  while (clock.now() - (live.answeredMs('api-write') ?? -Infinity) < API_AWAY_MS) {
    const dueMs = clock.now() - nodeGraceMs(topology) - GRACE_MARGIN_MS;
    const awaited = [...live.heardMs].filter(
      ([node, atMs]) => spared.includes(node) && atMs < sinceMs && atMs > dueMs,
    );
    if (awaited.length === 0) break;
    if (clock.now() - sinceMs > OVERDUE_MS)
      examining ??= Promise.allSettled(
        awaited.slice(0, MAX_EXAMINED_NODES).map(async ([node]) => {
          const atMs = clock.now();
          recorder.append({
            type: 'node.examined',
            atMs,
            node,
            ...(await examineNode(testbed.host(node), topology)),
          });
        }),
      );
    await sleepFor(POLL_INTERVAL_MS, signal);
  }
  await examining;
}

async function examineNode(
  host: Host,
  topology: Description,
): Promise<Pick<SilentNodeExamined, 'server' | 'isReachable' | 'connections'>> {
  const own = topology.hosts.find(({ name }) => name === host.name)?.kubeletAccess?.server ?? '';
  const ports = [endpointPort(topology), topology.cluster.apiPort].map(String);
  const { stdout } = await host.run(['sh', '-c', EXAMINE_SCRIPT, 'sh', own, endpointUrl(topology), ...ports]);
  const [server = '', exitCode = '', ...lines] = stdout.trim().split('\n');
  if (exitCode === '127') throw new Error(`${host.name} has no curl`);
  const connections = lines
    .map((line) => line.split(' '))
    .map(([program = '', peer = '']) => ({ program, peer }));
  return { server, isReachable: exitCode === '0', connections };
}
