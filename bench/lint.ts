// npm run bench:lint: how long `holdfast lint --cluster` takes on the test cluster, and with 500 nodes whose kubelets never answer.
import { runLabProgram } from '../test/fixtures/lab-program.ts';
import type { Testbed } from '../harness/hosts/provider.ts';
import { HoldfastError } from '../harness/util/errors.ts';
import { makeForeignCluster } from '../test/support/clusters/foreign-cluster.ts';
import { User } from '../test/support/clusters/as-a-user.ts';
import { runScript } from '../test/night/defects/trial.ts';
import { keptFolder } from '../test/support/kept-folder.ts';

const NODES = 500;
const ADD_NODES = `for number in $(seq ${NODES - 5}); do
  echo "---
  {apiVersion: v1, kind: Node, metadata: {name: empty-$number}, status: {conditions: [{type: Ready, status: 'True'}], addresses: [{type: InternalIP, address: $(at worker-2)}], daemonEndpoints: {kubeletEndpoint: {Port: 9}}}}"
done | kubectl create -f -`;

async function secondsOf(user: User): Promise<number> {
  const fromMs = performance.now();
  console.log((await user.lint()).checked.join('\n'));
  return (performance.now() - fromMs) / 1000;
}

async function compare(lab: Testbed, user: User): Promise<string> {
  const few = await secondsOf(user);
  await runScript(lab, 'worker-2', 'drop INPUT -p tcp --dport 9');
  await runScript(lab, 'cp-a', ADD_NODES);
  const many = await secondsOf(user);
  const text = `5 nodes: ${few.toFixed(1)} s (at most 20); ${NODES} nodes: ${(many / few).toFixed(2)} times as long (at most 3)`;
  if (few > 20 || many > 3 * few) throw new HoldfastError(text);
  return text;
}

process.exitCode = await runLabProgram(() => ({
  title: 'lint',
  keep: false,
  make: async (where) => {
    const folder = keptFolder('bench-lint');
    const cluster = await makeForeignCluster({ ...where, variant: 'systemd', folder });
    const user = new User(cluster, folder, where.signal);
    await user.attach();
    return compare(cluster.lab, user);
  },
}));
