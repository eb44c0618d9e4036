// A real etcd and apiserver on loopback, in the namespaces of test/night/isolated.ts, with real controllers and a stand-in for webhooks.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { KubeClient } from '../../../harness/kube/client.ts';
import { PROGRAMS, type Running, start, TOKEN } from '../remedies/programs.ts';
import { FOLDER, kubeconfigText, PEM, startApiserver, startEtcd, stored } from '../watch/cluster.ts';
import type { Backend } from './draw.ts';

const PORT = 7004;
/** Short times, so that a loss plays out within a minute. */
export const GRACE_S = 20;
const FLAGS = [
  '--enable-aggregator-routing',
  '--default-unreachable-toleration-seconds=6',
  '--service-cluster-ip-range=10.96.0.0/16',
];

export interface ControlPlane {
  readonly api: KubeClient;
  readonly url: string;
  readonly kubeconfig: string;
  readonly startControllers: () => void;
  readonly stop: () => Promise<void>;
}

interface ControlPlaneOptions {
  /** Further users, who log in with their names as tokens. */
  readonly users?: readonly string[];
  /** Whether a pod needs its service account, as it does on a real cluster. */
  readonly checksServiceAccounts?: true;
}

/** @param fill writes to etcd before the apiserver starts */
export async function startControlPlane(
  fill?: () => Promise<void>,
  { users = [], checksServiceAccounts }: ControlPlaneOptions = {},
): Promise<ControlPlane> {
  rmSync(`${FOLDER}/etcd`, { recursive: true, force: true });
  const running: Running[] = [startEtcd()];
  await fill?.();
  const plugins = checksServiceAccounts ? [] : ['--disable-admission-plugins=ServiceAccount'];
  running.push(await startApiserver(PORT, users, ...FLAGS, ...plugins));
  const url = `https://127.0.0.1:${PORT}`;
  const kubeconfig = stored(kubeconfigText(url, `token: ${TOKEN}`));
  const client = { headers: { authorization: `Bearer ${TOKEN}` } };
  const api = new KubeClient({
    url,
    caPem: readFileSync(PEM, 'utf8'),
    client,
    sockets: 16,
    timeoutMs: 60_000,
  });
  const common = [
    `--kubeconfig=${kubeconfig}`,
    '--leader-elect=false',
    '--secure-port=0',
    '--kube-api-qps=200',
    '--kube-api-burst=200',
  ];
  const ofNodes = [
    `--node-monitor-grace-period=${GRACE_S}s`,
    '--node-monitor-period=1s',
    '--node-eviction-rate=100',
  ];
  return {
    api,
    url,
    kubeconfig,
    startControllers: () =>
      running.push(
        start([`${PROGRAMS}/kube-controller-manager`, ...common, ...ofNodes]),
        start([`${PROGRAMS}/kube-scheduler`, ...common]),
      ),
    stop: async () => {
      api.close();
      await Promise.all(running.map(({ stop }) => stop()));
    },
  };
}

/**
 * It allows everything, except on the path /deny. One process stands in for the pods of all namespaces, and the apiserver still reaches it
 * after those have died: over an open connection, or until their endpoints are removed.
 * @param hasPod whether a pod that would answer for this namespace runs
 */
export async function startWebhook(
  namespaces: readonly string[],
  hasPod: (namespace: string) => boolean = () => true,
): Promise<Backend & { readonly close: () => void }> {
  const names = namespaces.map((name) => `DNS:hook.${name}.svc`).join();
  const request = `req -x509 -newkey rsa:2048 -nodes -subj /CN=hook -addext subjectAltName=${names},IP:127.0.0.1 -keyout -`;
  const pem = execFileSync('openssl', request.split(' '), { stdio: 'pipe' });
  const server = createServer({ key: pem, cert: pem }, (incoming, response) => {
    void json(incoming).then((body) => {
      const {
        apiVersion,
        kind,
        request: asked,
      } = body as { apiVersion: string; kind: string; request: { uid: string; namespace: string } };
      if (!hasPod(asked.namespace)) response.statusCode = 503;
      response.setHeader('content-type', 'application/json');
      const allowed = !incoming.url?.startsWith('/deny');
      response.end(JSON.stringify({ apiVersion, kind, response: { uid: asked.uid, allowed } }));
    });
  });
  await once(server.listen(0), 'listening');
  const certificate = pem.subarray(pem.indexOf('-----BEGIN CERTIFICATE'));
  return {
    port: (server.address() as AddressInfo).port,
    caBundle: certificate.toString('base64'),
    close: () => server.close().closeAllConnections(),
  };
}
