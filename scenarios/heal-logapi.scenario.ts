// Self-healing, which the reference document leaves untested: a pod is deleted, a container is killed, a worker is lost.
import { nodeGraceMs, scenario } from '../harness/index.ts';
import { describeLogapiState, WORKLOAD_SCENARIO_PROBES } from '../harness/scenario-helpers.ts';

const WANTED = 6;
const MAIN_PROCESS = '^node /srv/server.mjs';

export default scenario({
  hypothesis:
    'logapi returns to full strength on its own after a pod is deleted, after a container is killed, and ' +
    'after a worker is lost.',
  faults: {
    // Switching node2 off would also stop its etcd member, and with two members the whole control plane.
    nodeLoss: { fault: 'kill-process', target: 'node2', params: { process: 'kubelet', stays: true } },
  },
  needs: ['workload'],
  checks: ['demands-kept'],
  probes: WORKLOAD_SCENARIO_PROBES,
  // Pods stay on a lost node for 5 minutes, unless they say otherwise.
  bodyTimeoutMs: 600_000,
  otherChanges: ['a logapi pod is deleted', 'the main process of a logapi container on node1 is killed'],
  async body({ cluster, demand, hosts, inject, logapi, note }) {
    const [pod] = (await logapi.pods()).filter(({ deleting }) => !deleting);
    await logapi.deletePod(pod?.name ?? '');
    await demand(`replacement for pod ${pod?.name ?? '(none found)'}`, 20_000, async () => {
      const state = await logapi.state();
      const isThere = (await logapi.pods()).some(({ name, deleting }) => name === pod?.name && !deleting);
      return state.available === WANTED && !isThere ? undefined : describeLogapiState(state);
    });

    const [node1 = ''] = await hosts('node1');
    const victim = (await logapi.pods()).find(
      ({ node, ready, deleting }) => node === node1 && ready && !deleting,
    );
    await cluster.testbed
      .host(node1)
      .run(['sh', '-euc', killMainProcessOf(victim?.name ?? '')], { timeoutMs: 10_000 });
    note(`killed the container of pod ${victim?.name ?? '(none found)'} on ${node1}`);
    await demand('killed container restarted', 30_000, async () => {
      const state = await logapi.state();
      const now = (await logapi.pods()).find(({ name }) => name === victim?.name);
      const restarts = (now?.restarts ?? 0) - (victim?.restarts ?? 0);
      return restarts > 0 && state.available === WANTED
        ? undefined
        : `${describeLogapiState(state)}, ${restarts} restarts`;
    });

    const nodeLoss = await inject('nodeLoss');
    const [node2 = ''] = nodeLoss.targets;
    const staysMs = Math.max(...(await logapi.pods()).map((one) => one.staysMs));
    // The node is marked as lost (checked every 5 s), its pods stay a while, and new ones start.
    const limitMs = nodeGraceMs(cluster.topology) + staysMs + 25_000;
    await demand(`${WANTED} ready pods on the remaining workers`, limitMs, async () => {
      const there = (await logapi.pods()).filter((one) => one.node !== node2 && one.ready && !one.deleting);
      return there.length >= WANTED ? undefined : `${there.length} are ready`;
    });
  },
});

/** Finds the pod's process by its host name: a pod that is terminating anyway would not be restarted. */
function killMainProcessOf(pod: string): string {
  return `killed=
for pid in $(pgrep -f '${MAIN_PROCESS}'); do
  if grep -qzx 'HOSTNAME=${pod}' /proc/$pid/environ; then killed=$pid; kill -KILL $pid; fi
done
[ -n "$killed" ]`;
}
