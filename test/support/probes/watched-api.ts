// The API of a cluster without hosts, on loopback, and the kubeconfig for it.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ScriptedApi } from './scripted-api.ts';
import type { Certificate } from './scripted-servers.ts';

const NODES = '/api/v1/nodes';
const CONTROL_PLANE = { 'node-role.kubernetes.io/control-plane': '', 'kubernetes.io/os': 'linux' };
const POD_LISTS = ['/api/v1/pods', '/api/v1/namespaces/kube-system/pods'];
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
const APISERVERS = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes';

/** One node, cp-1, with its apiserver. @param port of an earlier server that has been closed */
export async function startWatchedApi(
  certificate: Certificate,
  version = 'v1.33.4',
  port?: number,
): Promise<ScriptedApi> {
  const api = await ScriptedApi.start(certificate, port);
  api.documents.set('/version', { gitVersion: version });
  const endpoints = [{ addresses: ['127.0.0.1'] }];
  api.documents.set(APISERVERS, { endpoints, ports: [{ port: api.port }] });
  // The second server has newer objects than the first.
  for (let round = port === undefined ? 1 : 0; round < 2; round += 1) putObjects(api, version);
  return api;
}

function putObjects(api: ScriptedApi, version: string): void {
  const conditions = [{ type: 'Ready', status: 'True', reason: 'KubeletReady' }];
  const nodeInfo = { kubeletVersion: 'v1.33.4', bootID: 'b1' };
  const addresses = [{ type: 'InternalIP', address: '127.0.0.1' }];
  api.put(NODES, {
    metadata: { name: 'cp-1', labels: CONTROL_PLANE },
    spec: {},
    status: { conditions, nodeInfo, addresses },
  });
  const about = { namespace: 'kube-system', annotations: { 'kubernetes.io/config.mirror': version } };
  const pod = {
    metadata: { name: 'kube-apiserver-cp-1', ...about },
    spec: { nodeName: 'cp-1', containers: [{ image: `registry.k8s.io/kube-apiserver:${version}` }] },
    status: { phase: 'Running', conditions },
  };
  for (const list of POD_LISTS) api.put(list, pod);
  const lease = { holderIdentity: 'cp-1_1', leaseDurationSeconds: 15, leaseTransitions: 0 };
  api.put(LEASES, { metadata: { name: 'kube-scheduler', namespace: 'kube-system' }, spec: lease });
}

/** @returns its path */
export async function writeKubeconfig(
  folder: string,
  url: string,
  { cert }: Certificate,
  user: object = { token: 'secret' },
): Promise<string> {
  const path = join(folder, 'kubeconfig');
  const cluster = { server: url, 'certificate-authority-data': Buffer.from(cert).toString('base64') };
  const config = {
    clusters: [{ name: 'lab', cluster }],
    users: [{ name: 'me', user }],
    contexts: [{ name: 'prod', context: { cluster: 'lab', user: 'me' } }],
    'current-context': 'prod',
  };
  // JSON is YAML.
  await writeFile(path, JSON.stringify(config));
  return path;
}
