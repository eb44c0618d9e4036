// Starts the logapi workload on the workers, and checks that the workload and the API answer.
import { readFile } from 'node:fs/promises';
import { commandInProbePodNetwork } from '../../../cluster/probe-pods.ts';
import { hasUserPodNetwork } from '../../../domain/topology/user-files.ts';
import { hostsWithRole } from '../../../domain/description.ts';
import { endpointUrl } from '../../../domain/facts.ts';
import { LOGAPI_NODE_PORT } from '../../../domain/ports.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import { waitFor } from '../../../util/wait.ts';
import { type ClusterCreationContext, kubectl, type LabStepContext, runOnEachHost } from '../context.ts';

const MANIFESTS_FOLDER = new URL('../../../../fixtures/manifests/', import.meta.url);

/** Deploys logapi, and the probe pods from which the prober sends requests to logapi's Service. */
export async function deployWorkload(context: ClusterCreationContext): Promise<void> {
  const manifests = await Promise.all(
    ['logapi.yaml', 'probe-pods.yaml'].map((name) => readFile(new URL(name, MANIFESTS_FOLDER), 'utf8')),
  );
  await kubectl(context, ['apply', '--filename', '-'], { stdin: manifests.join('---\n') });
}

/** Waits until all pods are available and logapi answers on the NodePort of each node. */
export async function verifyWorkload(context: LabStepContext): Promise<void> {
  const rollout = ['rollout', 'status'];
  await Promise.all([
    kubectl(context, [...rollout, '--timeout=100s', 'deployment/logapi']),
    kubectl(context, [...rollout, '--timeout=100s', '--namespace=holdfast', 'daemonset/holdfast-client']),
  ]);
  await runOnEachHost(context, hostsWithRole(context.topology, 'node'), (_, { name, address }) =>
    awaitHttpResponse(context, `logapi on ${name}`, {
      url: `http://${address}:${LOGAPI_NODE_PORT}/api/log/greeting`,
      flags: '-fsS',
      answer: /Hello, World!/,
    }),
  );
  await verifyServiceFromPod(context);
}

/**
 * Checks that a pod can reach logapi's Service. It sends 12 requests, so that some go to a pod on the same node, whose replies pass only
 * through the node's bridge.
 */
async function verifyServiceFromPod(context: LabStepContext): Promise<void> {
  const { lab, topology, signal } = context;
  const [node] = hostsWithRole(topology, 'node');
  if (!node) return;
  const { stdout: service } = await kubectl(context, [
    'get',
    'service/logapi',
    '-o',
    'jsonpath={.spec.clusterIP}:{.spec.ports[0].port}',
  ]);
  const urls = Array.from({ length: 12 }, () => `http://${service.trim()}/api/log/greeting`);
  const argv = commandInProbePodNetwork([
    'curl',
    '-fsS',
    '--fail-early',
    '-m',
    '2',
    '-H',
    'Connection: close',
    ...urls,
  ]);
  await waitFor(
    `logapi by its Service from a pod on ${node.name}`,
    { timeoutMs: 30_000, signal },
    async () => ({
      done: await lab.host(node.name).run(argv, { signal }),
    }),
  ).catch((thrown: unknown) => {
    signal.throwIfAborted();
    if (hasUserPodNetwork(topology)) throw thrown;
    const hint = topology.provision
      ? 'let a firewall of the hosts forward between pods, and see holdfast doctor for the module br_netfilter'
      : 'the kernel of this machine needs the module br_netfilter; see holdfast doctor';
    throw new EnvironmentError(`pods on ${node.name} do not reach a Service`, { cause: thrown, hint });
  });
}

/** Checks that the API answers at its endpoint, also if it refuses anonymous clients. The probes verify its certificate. */
export async function verifyVip(context: ClusterCreationContext): Promise<void> {
  const url = `${endpointUrl(context.topology)}/readyz`;
  await awaitHttpResponse(context, `API at ${url}`, {
    url,
    flags: '-sSk',
    answer: /^ok$|"code": ?40[13]/,
  });
}

/** Sends requests from the observer until a response matches `answer`. */
async function awaitHttpResponse(
  { lab, signal }: LabStepContext,
  what: string,
  { url, flags, answer }: { readonly url: string; readonly flags: string; readonly answer: RegExp },
): Promise<void> {
  await waitFor(what, { timeoutMs: 60_000, signal }, async () => {
    const argv = ['curl', flags, '-m', '2', url];
    const { stdout } = await lab.observer.run(argv, { timeoutMs: 5_000, signal });
    return answer.test(stdout) ? { done: undefined } : { missing: `${url} answered ${stdout}` };
  });
}
