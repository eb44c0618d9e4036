// Starts keepalived on the control-plane nodes, and the logapi workload on the workers.
import { readFile } from 'node:fs/promises';
import { commandInProbePodNetwork } from '../../../cluster/probe-pods.ts';
import { findVipHolders } from '../../../cluster/state/vip.ts';
import type { Host } from '../../../hosts/host.ts';
import { hostsWithRole } from '../../../domain/description.ts';
import { LOGAPI_NODE_PORT } from '../../../domain/ports.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import { waitFor } from '../../../util/wait.ts';
import {
  type ClusterCreationContext,
  firstMaster,
  kubectl,
  runOnEachHost,
  otherMasters,
} from '../context.ts';
import { controlPlaneEndpoint } from '../kubeadm.ts';

const MANIFESTS_FOLDER = new URL('../../../../fixtures/manifests/', import.meta.url);

/**
 * Starts keepalived on the preferred VIP holder, where it takes over the VIP. This must happen before the cluster depends on the VIP,
 * because no host has the address during keepalived's first Master_Down_Interval.
 */
export async function startFirstKeepalived(context: ClusterCreationContext): Promise<void> {
  await startKeepalived(firstMaster(context), context.signal);
  await awaitPreferredVipHolder(context);
}

/** Starts keepalived on the other control-plane nodes, and checks that only the preferred holder has the VIP. */
export async function startOtherKeepalived(context: ClusterCreationContext): Promise<void> {
  await runOnEachHost(context, otherMasters(context), (host) => startKeepalived(host, context.signal));
  await awaitPreferredVipHolder(context);
}

export async function startKeepalived(host: Host, signal: AbortSignal): Promise<void> {
  const script = 'systemctl enable --now --quiet keepalived && systemctl is-active keepalived';
  await host.run(['sh', '-c', script], { signal });
  await waitFor(`keepalived's own log file on ${host.name}`, { timeoutMs: 40_000, signal }, async () => {
    const { stdout } = await host.run(['cat', '/var/log/keepalived.log'], { signal });
    return stdout.includes('Keepalived') ? { done: undefined } : { missing: 'no entries of keepalived yet' };
  });
}

async function awaitPreferredVipHolder(context: ClusterCreationContext): Promise<void> {
  const { lab, topology, signal } = context;
  const masters = hostsWithRole(topology, 'master').map(({ name }) => lab.host(name));
  const preferred = firstMaster(context);
  const limit = { timeoutMs: 80_000, intervalMs: 300, signal };
  await waitFor(`VIP on ${preferred.name} alone`, limit, async () => {
    const argv = ['grep', '-c', 'Entering MASTER STATE', '/var/log/keepalived.log'];
    const { stdout } = await preferred.run(argv, { acceptExitCodes: [0, 1], signal });
    if (stdout.trim() === '0') return { missing: 'keepalived is not in MASTER state yet' };
    const holders = await findVipHolders(masters, topology.vip.address, signal);
    return holders.length === 1 && holders[0] === preferred.name
      ? { done: undefined }
      : { missing: `held by ${holders.join(', ') || 'no master'}` };
  });
}

/** Deploys logapi, and the probe pods from which the prober sends requests to logapi's Service. */
export async function deployWorkload(context: ClusterCreationContext): Promise<void> {
  const manifests = await Promise.all(
    ['logapi.yaml', 'probe-pods.yaml'].map((name) => readFile(new URL(name, MANIFESTS_FOLDER), 'utf8')),
  );
  await kubectl(context, ['apply', '--filename', '-'], { stdin: manifests.join('---\n') });
}

/** Waits until all pods are available and logapi answers on the NodePort of each node. */
export async function verifyWorkload(context: ClusterCreationContext): Promise<void> {
  const rollout = ['rollout', 'status'];
  await kubectl(context, [...rollout, '--timeout=100s', 'deployment/logapi']);
  await kubectl(context, [...rollout, '--timeout=60s', '--namespace=holdfast', 'daemonset/holdfast-client']);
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
async function verifyServiceFromPod(context: ClusterCreationContext): Promise<void> {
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
    const hint = 'the kernel of this machine needs the module br_netfilter; see holdfast doctor';
    throw new EnvironmentError(`pods on ${node.name} do not reach a Service`, { cause: thrown, hint });
  });
}

/** Checks that the API answers through the VIP. The probes verify its certificate with the cluster's CA. */
export async function verifyVip(context: ClusterCreationContext): Promise<void> {
  const url = `https://${controlPlaneEndpoint(context.topology)}/readyz`;
  await awaitHttpResponse(context, `API through the VIP (${url})`, { url, flags: '-fsSk', answer: /^ok$/ });
}

/** Sends requests from the observer until a response matches `answer`. */
async function awaitHttpResponse(
  { lab, signal }: ClusterCreationContext,
  what: string,
  { url, flags, answer }: { readonly url: string; readonly flags: string; readonly answer: RegExp },
): Promise<void> {
  await waitFor(what, { timeoutMs: 60_000, signal }, async () => {
    const argv = ['curl', flags, '-m', '2', url];
    const { stdout } = await lab.observer.run(argv, { timeoutMs: 5_000, signal });
    return answer.test(stdout) ? { done: undefined } : { missing: `${url} answered ${stdout}` };
  });
}
