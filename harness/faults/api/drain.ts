// This fault drains a node, as before maintenance: no new pods start on the node, and its pods move to other nodes.
import { kubernetesNodeHosts, type Description, hostsWithRole } from '../../domain/description.ts';
import {
  kubeconfigShellExpression,
  kubectlCommandOf,
  kubectlProgram,
  releaseFactsOf,
} from '../../domain/facts.ts';
import { firstUnavailableReason, impairedEffect, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps, UNDO_FOLDER, durableWriteCommand } from '../undo/undo-script.ts';
import { throughAnyApiserver } from './api-objects.ts';

/** The timeout covers the grace period of the pods. Also, after the VIP has moved, kubelets may notice an eviction 45 s late. */
const DRAIN_TIMEOUT_S = 120;
/** The request timeout is short because the undo also runs at boot, before the API is available, and is retried until it succeeds. */
function kubectlWithShortTimeout(facts: Description): string {
  return `${kubectlCommandOf(facts)} --request-timeout 5s`;
}

export const drain = defineHostFault({
  name: 'drain',
  summary:
    'Drains a node, as before maintenance. Healing allows new pods there again, unless it was cordoned before.',
  // Only workers are impaired: control-plane nodes serve clients from static pods, which a drain does not evict.
  effect: ({ targets, topology }) => {
    const workers = targets.filter((target) => hostThatDrains(target, topology) !== target);
    return workers.length > 0 ? impairedEffect(workers, 'its pods are evicted') : {};
  },
  unavailable: firstUnavailableReason(async ({ topology, testbed }, target) => {
    if (!kubernetesNodeHosts(topology).some(({ name }) => name === target))
      return `${target} is not a node of the cluster`;
    const host = hostThatDrains(target, topology);
    const script = `command -v ${kubectlProgram(topology)} > /dev/null && [ -r "${kubeconfigShellExpression(topology)}" ] || echo missing`;
    const { stdout } = await testbed.host(host).run(['sh', '-c', script], { timeoutMs: 10_000 });
    return stdout === '' ? undefined : `${host} has no kubectl or no kubeconfig`;
  }),
  scripts: ({ targets, topology, id }) => {
    const { drainFlag } = releaseFactsOf(topology);
    /** This marker file exists only if the fault cordoned the node. A node that was cordoned before stays cordoned. */
    const cordonMarker = (node: string): string => `${UNDO_FOLDER}/${id}.${node}.cordoned`;
    const inject = (node: string): string => `before=$(${printUnschedulableCommand(node, topology)})
[ "$before" = true ] || ${durableWriteCommand(cordonMarker(node))} < /dev/null
${kubectlWithShortTimeout(topology)} drain ${node} --ignore-daemonsets ${drainFlag} --timeout ${DRAIN_TIMEOUT_S}s`;
    const undo = (node: string): string => `if [ -e ${cordonMarker(node)} ]; then
${throughAnyApiserver(topology, `${kubectlWithShortTimeout(topology)} uncordon ${node}`)}
fi
rm -f ${cordonMarker(node)}`;
    return [...Map.groupBy(targets, (target) => hostThatDrains(target, topology))].map(([host, nodes]) => ({
      host,
      inject: nodes.map(inject).join('\n'),
      undo: independentSteps(...nodes.map(undo)),
      timeoutMs: nodes.length * (DRAIN_TIMEOUT_S + 10) * 1000,
    }));
  },
  evidence: checkEachTarget(async ({ testbed, topology }, target) => {
    const script = printUnschedulableCommand(target, topology);
    const host = testbed.host(hostThatDrains(target, topology));
    const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
    const holds = stdout === 'true';
    return { witness: 'the API', holds, detail: `${target} ${holds ? 'accepts no' : 'accepts'} new pods` };
  }),
});

/** Returns the host on which kubectl drains the node. Only control-plane nodes have the credentials. */
function hostThatDrains(node: string, topology: Description): string {
  const masters = hostsWithRole(topology, 'master').map(({ name }) => name);
  if (masters.includes(node)) return node;
  return masters.find((name) => !topology.protect?.includes(name)) ?? masters[0] ?? node;
}

/** Returns a shell command that prints "true" if the node is cordoned. */
function printUnschedulableCommand(node: string, facts: Description): string {
  return `${kubectlWithShortTimeout(facts)} get node ${node} -o 'jsonpath={.spec.unschedulable}'`;
}
