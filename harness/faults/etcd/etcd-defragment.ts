// This fault defragments etcd members, as scheduled maintenance jobs do. A member does not answer during a defragmentation, which takes
// about ten seconds per gigabyte.
import { askEtcd } from '../../kube/etcd.ts';
import { etcdCurl } from '../../domain/etcd-shell.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstReason, impaired, onEachTarget } from '../fault.ts';
import { checkHog, startHog, stopHog } from '../machine/resources.ts';
import { onHosts } from '../undo/on-host.ts';

/** The timeout is long enough for the largest database that etcd recommends. */
const LONGEST_S = 300;
/** How long the evidence check waits for a defragmentation to finish. */
const FINISHED_WITHIN_S = 60;

export const etcdDefragment = onHosts({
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
  effect: ({ targets }) => impaired(targets, 'its etcd member does not answer while it is defragmented'),
  unavailable: firstReason(whyNot),
  scripts: ({ topology, targets, params, id }) =>
    targets.map((host) => ({
      host,
      inject: `${defragmentations(topology, host)} > ${countBefore(id)}
${startHog(id, `while :; do ${etcdCurl(topology, host, 'v3/maintenance/defragment', LONGEST_S)} -d "{}"; sleep ${String(params['everyS'])}; done`)}`,
      undo: `${stopHog(id)}\nrm -f ${countBefore(id)}`,
    })),
  evidence: onEachTarget(checkDuration),

  remains: checkHog,
});

function countBefore(id: string): string {
  return `/run/holdfast-${id}.defragmentations`;
}

/** Returns a shell command that prints how many defragmentations the member has finished, and their total duration in seconds. */
function defragmentations(topology: FaultCall['topology'], host: string): string {
  return `${etcdCurl(topology, host, 'metrics')} | awk '/^etcd_disk_backend_defrag_duration_seconds_count/ { count = $2 } /^etcd_disk_backend_defrag_duration_seconds_sum/ { sum = $2 } END { print count + 0, sum + 0 }'`;
}

async function whyNot({ testbed, topology }: FaultCall, target: string): Promise<string | undefined> {
  if (topology.hosts.find(({ name }) => name === target)?.etcdDataDir === undefined)
    return `${target} does not run etcd`;
  const { header } = await askEtcd(testbed, target, 'maintenance/status');
  return header ? undefined : `${target}: etcd does not answer requests in JSON (/v3)`;
}

async function checkDuration({ testbed, topology, id }: FaultCall, target: string): Promise<Evidence> {
  const script = `cat ${countBefore(id)}
for second in $(seq ${FINISHED_WITHIN_S}); do
  now=$(${defragmentations(topology, target)})
  [ "\${now% *}" = "$(cut -d ' ' -f 1 ${countBefore(id)})" ] || break
  sleep 1
done
echo "$now"`;
  const timeoutMs = 2_000 * FINISHED_WITHIN_S;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs });
  const [count0 = NaN, sum0 = NaN, count1 = NaN, sum1 = NaN] = stdout.trim().split(/\s+/).map(Number);
  const finished = count1 - count0;
  return {
    witness: `etcd on ${target}`,
    holds: finished > 0,
    detail:
      finished > 0
        ? `a defragmentation takes ${Math.round((1000 * (sum1 - sum0)) / finished)} ms`
        : `no defragmentation ended within ${FINISHED_WITHIN_S} s`,
  };
}
