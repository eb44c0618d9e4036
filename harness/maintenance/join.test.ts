// test/night/clusters/safety.test.ts joins a node of a real cluster.
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { FakeHost } from '../../test/support/hosts/fake-host.ts';
import { parseKubeadmConfig } from '../cluster/inspection/kubeadm-config.ts';
import { discoveryKubeconfig, joinConfiguration, type JoiningNode } from './join.ts';

const ANNOTATED = { 'kubeadm.alpha.kubernetes.io/cri-socket': 'unix:///annotated.sock' };

function joining(socket: string, annotations = {}, endpoint = 'api.test:8443'): JoiningNode {
  const host = new FakeHost('cp-1')
    .when('kubeadm version', { stdout: 'v1.34.3\n' })
    .when('sh', { stdout: socket });
  void host.upload('/var/lib/kubelet/kubeadm-flags.env', 'KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.1"');
  const text = `{ kind: ClusterConfiguration, controlPlaneEndpoint: '${endpoint}' }`;
  const input = {
    config: parseKubeadmConfig(text),
    text,
    kubeletMap: { name: 'kubelet-config', text: '' },
    patches: { folder: '/patches', textFor: () => '' },
  };
  return { topology: STACKED, host, node: { metadata: { annotations } }, input };
}

test.each([
  ['unix:///configured.sock\n', {}, 'unix:///configured.sock'],
  ['\n', ANNOTATED, 'unix:///annotated.sock'],
])(
  'a node joins by file, with its patches and its runtime: %j, %j',
  async (socket, annotations, criSocket) => {
    const configuration = parse(
      await joinConfiguration(joining(socket, annotations), '/discovery'),
    ) as object;
    expect(configuration).toMatchObject({
      nodeRegistration: { criSocket },
      patches: { directory: '/patches' },
    });
    expect(configuration).toHaveProperty('discovery', { file: { kubeConfigPath: '/discovery' } });
  },
);

test('kubeadm is never left to guess the runtime', async () => {
  await expect(joinConfiguration(joining(''), '/discovery')).rejects.toThrow('which container runtime');
});

test.each([
  ['api.test:7443', 'https://api.test:7443'],
  ['api.test', `https://api.test:${STACKED.cluster.apiPort}`],
  ['fd00::1', `https://[fd00::1]:${STACKED.cluster.apiPort}`],
])('the discovery file has the token and the endpoint %s', (endpoint, server) => {
  expect(parse(discoveryKubeconfig(joining('', {}, endpoint), 'token'))).toMatchObject({
    clusters: [{ cluster: { server } }],
    users: [{ user: { token: 'token' } }],
  });
});
