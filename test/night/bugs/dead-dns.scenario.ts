// kubernetes#125467: kube-proxy leaves UDP flows with a pod that has stopped serving.
import { nodeGraceMs, scenario } from '../../../harness/index.ts';
import { switchDnsVariant } from '../../../harness/scenario-helpers.ts';
import { kubectl } from './kubectl.ts';

/** Prints the pod that answers the kept port: of the lasting flows, its own was used last. */
const SERVER = `conntrack -L -p udp --dport 53 -u ASSURED 2> /dev/null | sort -k 3,3nr | head -n 1 | sed -n 's/.* src=\\([^ ]*\\) .*/\\1/p'`;

export default scenario({
  hypothesis:
    'A resolver that keeps its port gets another DNS pod when the node of its own is no longer Ready.',
  faults: { powerCut: { fault: 'power-off', oneOf: 'masters' } },
  setting: {
    prepare: (cluster) => switchDnsVariant(cluster, 'daemonset'),
    clear: (cluster) => switchDnsVariant(cluster, 'none'),
  },
  // The grace period of the node, after a change of the controller-manager's leader.
  limits: ['dns outage 80s'],
  bodyTimeoutMs: 300_000,
  async body({ cluster, hosts, inject, observe }) {
    const [[worker = ''], [holder]] = [await hosts('nodes'), await hosts('vip-holder')];
    const onWorker = async (script: string): Promise<string> =>
      (await cluster.testbed.host(worker).run(['sh', '-c', script])).stdout.trim();
    // With the VIP's holder, kube-proxy would lose its watch too.
    for (let attempt = 0; attempt < 15; attempt += 1) {
      await observe(3_000);
      const pod = `--field-selector status.podIP=${await onWorker(SERVER)}`;
      const node = await kubectl(
        cluster,
        `get pods -n kube-system ${pod} -o 'jsonpath={.items[0].spec.nodeName}'`,
      );
      if (node !== holder) {
        await inject('powerCut', node);
        return observe(nodeGraceMs(cluster.topology) + 45_000);
      }
      await onWorker('conntrack -D -p udp --dport 53 -u ASSURED');
    }
    throw new Error('the resolver always got the pod on the holder of the VIP');
  },
});
