// A worker is lost while an admission webhook does not answer, and its pods cannot be replaced. The backend of such a webhook often runs in the
// cluster, and can itself be lost with a node.
import { nodeGraceMs, scenario } from '../harness/index.ts';

const WANTED = 6;

export default scenario({
  hypothesis:
    'While a required admission webhook does not answer, no pod of a lost worker is replaced. Once the webhook is removed, all of these pods are replaced.',
  faults: {
    silence: { fault: 'webhook-silent', target: 'standby' },
    // Switching a worker off would also stop its etcd member, and with two members the whole control plane.
    nodeLoss: { fault: 'kill-process', oneOf: 'nodes', params: { process: 'kubelet', stays: true } },
  },
  needs: ['workload'],
  checks: ['demands-kept'],
  // Pods stay on a lost node for 5 minutes, unless they say otherwise.
  bodyTimeoutMs: 600_000,
  order: [{ inject: 'silence' }, { inject: 'nodeLoss' }],
  async body({ cluster, demand, hosts, inject, logapi, observe }) {
    const silence = await inject('silence');
    const before = await logapi.pods();
    // In a new cluster, all pods may be on one worker.
    const podsOn = (host: string): number => before.filter(({ node }) => node === host).length;
    const [lost = ''] = (await hosts('nodes')).toSorted((one, other) => podsOn(other) - podsOn(one));
    await inject('nodeLoss', lost);

    // The node is marked as lost, and its pods stay a while.
    const limitMs = nodeGraceMs(cluster.topology) + Math.max(...before.map((pod) => pod.staysMs)) + 25_000;
    await demand(`the ${podsOn(lost)} pods of ${lost} are deleted`, limitMs, async () => {
      const left = (await logapi.pods()).filter(({ node, deleting }) => node === lost && !deleting);
      return left.length === 0 ? undefined : `${left.length} are left`;
    });
    await observe(10_000);
    await demand('none of them is replaced', 0, async () => {
      const known = new Set(before.map(({ name }) => name));
      const others = (await logapi.pods()).filter(({ name }) => !known.has(name));
      return others.length === 0 ? undefined : `${others.length} new pods`;
    });

    await silence.heal();
    // The controller tries again at growing intervals, which depend on how long it has failed.
    await demand(`${WANTED} ready pods on the remaining workers`, 60_000, async () => {
      const there = (await logapi.pods()).filter(
        ({ node, ready, deleting }) => node !== lost && ready && !deleting,
      );
      return there.length >= WANTED ? undefined : `${there.length} are ready`;
    });
  },
});
