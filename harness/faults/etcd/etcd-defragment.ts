// This fault defragments etcd members, as scheduled maintenance jobs do. A member does not answer during a defragmentation, which takes
// about ten seconds per gigabyte.
import { queryEtcdGateway } from '../../kube/etcd.ts';
import { etcdCurlCommand } from '../../domain/etcd-shell.ts';
import type { Evidence } from '../../record/events.ts';
import { formatVerdictTime } from '../../util/text.ts';
import { type FaultCall, firstUnavailableReason, impairedEffect, checkEachTarget } from '../fault.ts';
import { checkHogIsRunning, startHogScript, stopHogScript } from '../machine/resources.ts';
import { defineHostFault } from '../undo/on-host.ts';

/** The timeout is long enough for the largest database that etcd recommends. */
const DEFRAGMENT_TIMEOUT_S = 300;
/** How long the evidence check waits for a defragmentation to finish. */
const EVIDENCE_TIMEOUT_S = 60;

export const etcdDefragment = defineHostFault({
  name: 'etcd-defragment',
  summary: 'Defragments an etcd member repeatedly. The member does not answer during a defragmentation.',
  parameters: {
    everyS: {
      summary: 'seconds between the end of one defragmentation and the start of the next',
      default: 1,
      min: 0,
      max: 3600,
    },
  },
  effect: ({ targets }) =>
    impairedEffect(targets, 'its etcd member does not answer while it is defragmented'),
  unavailable: firstUnavailableReason(whyCannotDefragment),
  scripts: ({ topology, targets, params, id }) =>
    targets.map((host) => ({
      host,
      inject: `${defragMetricsCommand(topology, host)} > ${initialMetricsFile(id)}
${startHogScript(id, `while :; do ${etcdCurlCommand(topology, host, 'v3/maintenance/defragment', DEFRAGMENT_TIMEOUT_S)} -d "{}"; sleep ${String(params['everyS'])}; done`)}`,
      undo: `${stopHogScript(id)}\nrm -f ${initialMetricsFile(id)}`,
    })),
  evidence: checkEachTarget(checkDefragmentFinished),

  remains: checkHogIsRunning,
});

function initialMetricsFile(id: string): string {
  return `/run/holdfast-${id}.defragmentations`;
}

/** Returns a shell command that prints how many defragmentations the member has finished, and their total duration in seconds. */
function defragMetricsCommand(topology: FaultCall['topology'], host: string): string {
  return `${etcdCurlCommand(topology, host, 'metrics')} | awk '/^etcd_disk_backend_defrag_duration_seconds_count/ { count = $2 } /^etcd_disk_backend_defrag_duration_seconds_sum/ { sum = $2 } END { print count + 0, sum + 0 }'`;
}

async function whyCannotDefragment(
  { testbed, topology }: FaultCall,
  target: string,
): Promise<string | undefined> {
  if (topology.hosts.find(({ name }) => name === target)?.etcdDataDir === undefined)
    return `${target} does not run etcd`;
  const { header } = await queryEtcdGateway(testbed, target, 'maintenance/status');
  return header ? undefined : `${target}: etcd does not answer requests in JSON (/v3)`;
}

async function checkDefragmentFinished(
  { testbed, topology, id }: FaultCall,
  target: string,
): Promise<Evidence> {
  const script = `cat ${initialMetricsFile(id)}
for second in $(seq ${EVIDENCE_TIMEOUT_S}); do
  now=$(${defragMetricsCommand(topology, target)})
  [ "\${now% *}" = "$(cut -d ' ' -f 1 ${initialMetricsFile(id)})" ] || break
  sleep 1
done
echo "$now"`;
  const timeoutMs = 2_000 * EVIDENCE_TIMEOUT_S;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs });
  const [count0 = NaN, sum0 = NaN, count1 = NaN, sum1 = NaN] = stdout.trim().split(/\s+/).map(Number);
  const finished = count1 - count0;
  return {
    witness: `etcd on ${target}`,
    holds: finished > 0,
    detail:
      finished > 0
        ? `a defragmentation takes ${formatVerdictTime((1000 * (sum1 - sum0)) / finished)}`
        : `no defragmentation ended within ${EVIDENCE_TIMEOUT_S} s`,
  };
}
