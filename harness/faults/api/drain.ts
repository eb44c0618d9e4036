// This fault drains a node, as before maintenance: no new pods start on the node, and its pods move to other nodes.
import { clusterMembers, type Description, hostsWithRole } from '../../domain/description.ts';
import { kubeconfigOf, kubectlOf, kubectlProgram, releaseOf } from '../../domain/facts.ts';
import { groupedBy } from '../../util/grouped.ts';
import { firstReason, impaired, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently, UNDO_FOLDER, writeDurably } from '../undo/own-undo.ts';
import { throughAnyApiserver } from './api-objects.ts';

/** The timeout covers the grace period of the pods. Also, after the VIP has moved, kubelets may notice an eviction 45 s late. */
const DRAIN_TIMEOUT_S = 120;
/** The request timeout is short because the undo also runs at boot, before the API is available, and is retried until it succeeds. */
function kubectl(facts: Description): string {
  return `${kubectlOf(facts)} --request-timeout 5s`;
}

export const drain = onHosts({
  name: 'drain',
  summary:
    'Drains a node, as before maintenance. Healing allows new pods there again, unless it was cordoned before.',
  // Only workers are impaired: control-plane nodes serve clients from static pods, which a drain does not evict.
  effect: ({ targets, topology }) => {
    const workers = targets.filter((target) => drainedBy(target, topology) !== target);
    return workers.length > 0 ? impaired(workers, 'its pods are evicted') : {};
  },
  unavailable: firstReason(async ({ topology, testbed }, target) => {
    if (!clusterMembers(topology).some(({ name }) => name === target))
      return `${target} is not a node of the cluster`;
    const host = drainedBy(target, topology);
    const script = `command -v ${kubectlProgram(topology)} > /dev/null && [ -r "${kubeconfigOf(topology)}" ] || echo missing`;
    const { stdout } = await testbed.host(host).run(['sh', '-c', script], { timeoutMs: 10_000 });
    return stdout === '' ? undefined : `${host} has no kubectl or no kubeconfig`;
  }),
  scripts: ({ targets, topology, id }) => {
    const { drainFlag } = releaseOf(topology);
    /** This marker file exists only if the fault cordoned the node. A node that was cordoned before stays cordoned. */
    const cordoned = (node: string): string => `${UNDO_FOLDER}/${id}.${node}.cordoned`;
    const inject = (node: string): string => `before=$(${isUnschedulable(node, topology)})
[ "$before" = true ] || ${writeDurably(cordoned(node))} < /dev/null
${kubectl(topology)} drain ${node} --ignore-daemonsets ${drainFlag} --timeout ${DRAIN_TIMEOUT_S}s`;
    const undo = (node: string): string => `if [ -e ${cordoned(node)} ]; then
${throughAnyApiserver(topology, `${kubectl(topology)} uncordon ${node}`)}
fi
rm -f ${cordoned(node)}`;
    return [...groupedBy(targets, (target) => drainedBy(target, topology))].map(([host, nodes]) => ({
      host,
      inject: nodes.map(inject).join('\n'),
      undo: independently(...nodes.map(undo)),
      timeoutMs: nodes.length * (DRAIN_TIMEOUT_S + 10) * 1000,
    }));
  },
  evidence: onEachTarget(async ({ testbed, topology }, target) => {
    const script = isUnschedulable(target, topology);
    const host = testbed.host(drainedBy(target, topology));
    const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
    const holds = stdout === 'true';
    return { witness: 'the API', holds, detail: `${target} ${holds ? 'accepts no' : 'accepts'} new pods` };
  }),
});

/** Returns the host on which kubectl drains the node. Only control-plane nodes have the credentials. */
function drainedBy(node: string, topology: Description): string {
  const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
  if (masters.includes(node)) return node;
  return masters.find((name) => !topology.protect?.includes(name)) ?? masters[0] ?? node;
}

/** Returns a shell command that prints "true" if the node is cordoned. */
function isUnschedulable(node: string, facts: Description): string {
  return `${kubectl(facts)} get node ${node} -o 'jsonpath={.spec.unschedulable}'`;
}
