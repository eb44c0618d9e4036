import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { editedFile, type RepositoryFiles, writeRepository } from '../../../../test/support/lab-files.ts';
import { loadTopology } from '../../../config/read-topology.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { releaseProfile } from '../../images/profiles/index.ts';
import { firstMasterPlan } from '../context.ts';
import { initConfiguration, joinConfiguration } from '../kubeadm.ts';
import { podPatches } from '../pod-patches.ts';
import { filesForHost } from './adapt.ts';
import { describeLabOverrides } from './overrides.ts';
import { removeShortcutsCommands } from './shortcuts.ts';

const profile = releaseProfile('v1.34.3');
const secrets = { bootstrapToken: 'token-of-lab', certificateKey: 'key-of-lab' };

function topologyWith(changes: RepositoryFiles = {}): DescribedTopology {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return loadTopology(writeRepository(folder, changes), 'lab').topology;
}

test("the user's documents keep their version and settings, except those that a lab requires", () => {
  const topology = topologyWith();
  const text = initConfiguration(topology, firstMasterPlan(topology), profile, secrets);
  const [init, cluster, kubelet] = parseAllDocuments(text).map((one) => one.toJS() as object);
  expect(init).toMatchObject({
    apiVersion: 'kubeadm.k8s.io/v1beta3',
    localAPIEndpoint: { advertiseAddress: '10.10.50.12', bindPort: 6444 },
    nodeRegistration: { kubeletExtraArgs: { 'node-ip': '10.10.50.12' } },
  });
  expect(cluster).toMatchObject({
    controlPlaneEndpoint: 'api.prod.test:443',
    imageRepository: profile.images.repository,
    controllerManager: { extraArgs: { 'leader-elect-lease-duration': '20s' } },
  });
  expect(cluster).not.toHaveProperty('apiServer');
  expect(kubelet).toMatchObject({ maxPods: 42, cgroupDriver: 'cgroupfs' });
  expect(describeLabOverrides(topology, profile)).toEqual([
    'the lab overrides deploy/kubeadm.yaml: imageRepository of the ClusterConfiguration',
    'the lab overrides deploy/kubeadm.yaml: cgroupDriver of the KubeletConfiguration',
  ]);
});

test('a join merges lists of flags by name, and never uses the tokens of production', () => {
  const topology = topologyWith({
    ...editedFile('lab.yaml', 'kubeadm.yaml]', 'kubeadm.yaml, join.yaml]'),
    'join.yaml': `apiVersion: kubeadm.k8s.io/v1beta4
kind: JoinConfiguration
discovery: { tlsBootstrapToken: of-production, bootstrapToken: { token: of-production } }
nodeRegistration:
  kubeletExtraArgs: [{ name: node-ip, value: 10.10.9.9 }, { name: v, value: '2' }]
`,
  });
  const text = joinConfiguration(
    topology,
    { name: 'cp-1', address: '10.10.50.11', roles: ['master'] },
    profile,
    secrets,
    'sha256:0',
  );
  expect(parse(text)).toMatchObject({
    discovery: { bootstrapToken: { apiServerEndpoint: 'api.prod.test:443', token: 'token-of-lab' } },
    controlPlane: { localAPIEndpoint: { bindPort: 6444 } },
    nodeRegistration: {
      kubeletExtraArgs: [
        { name: 'v', value: '2' },
        { name: 'node-ip', value: '10.10.50.11' },
      ],
    },
  });
  const notes = describeLabOverrides(topology, profile).join('\n');
  expect(notes).toContain(
    'discovery.bootstrapToken.token, discovery.tlsBootstrapToken, nodeRegistration.kubeletExtraArgs.node-ip',
  );
  expect(text + notes).not.toContain('of-production');
});

test("no file brings production's credentials, or needs a registry", () => {
  const topology = topologyWith({
    'deploy/common/etc/kubernetes/admin.conf': 'secret',
    'deploy/common/etc/kubernetes/manifests/agent.yaml':
      'spec: { containers: [{ name: agent, image: "registry:5000/agent" }] }',
    'deploy/common/etc/kubernetes/manifests/pinned.yaml':
      'spec: { containers: [{ name: pinned, image: "agent:1" }] }',
  });
  const files = new Map(
    filesForHost(topology, firstMasterPlan(topology), profile).map((file) => [file.path, file]),
  );
  const textOf = (path: string): string | undefined => files.get(path)?.content.toString();
  expect(files.get('/etc/kubernetes/admin.conf')?.when).toBe('never');
  expect(textOf('/etc/kubernetes/manifests/agent.yaml')).toContain('imagePullPolicy: IfNotPresent');
  expect([...files.values()].filter(({ override }) => override !== undefined)).toHaveLength(2);
});

test('a missing controlPlaneEndpoint is not added silently', () => {
  const topology = topologyWith(editedFile('deploy/kubeadm.yaml', 'controlPlaneEndpoint', '# endpoint'));
  expect(describeLabOverrides(topology, profile).at(-1)).toContain(
    'controlPlaneEndpoint, which deploy/kubeadm.yaml lacks',
  );
});

test("a lab with the user's files restarts and probes its programs as production does", () => {
  const shortcutsOf = (topology: DescribedTopology): readonly string[] => {
    const texts = [
      initConfiguration(topology, firstMasterPlan(topology), profile, secrets),
      ...podPatches(profile, topology).values(),
    ];
    return ['crashLoopBackOff', 'syncFrequency', 'startupProbe'].filter((key) => texts.join().includes(key));
  };
  const [own, users] = [loadTopology().topology, topologyWith()];
  expect(shortcutsOf(own)).toHaveLength(3);
  expect(shortcutsOf(users)).toEqual([]);
  expect(removeShortcutsCommands(own, firstMasterPlan(own).name)).toEqual([]);
  expect(removeShortcutsCommands(users, 'cp-1').join()).toContain('quick-restart');
});

test("Debian's package creates /run/haproxy only for its own program", () => {
  const own = topologyWith({ 'deploy/common/opt/lb/haproxy': '#!/bin/sh\n' });
  expect(removeShortcutsCommands(own, 'cp-1').join()).toContain('tmpfiles.d/haproxy.conf');
  expect(removeShortcutsCommands(topologyWith(), 'cp-1').join()).not.toContain('haproxy');
});

test('settings of kubeadm that would break a lab are overridden or followed, and never in silence', () => {
  const topology = topologyWith({
    'deploy/kubeadm.yaml': `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration:
  kubeletExtraArgs: [{ name: cloud-provider, value: external }, { name: v, value: '2' }]
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
controlPlaneEndpoint: 10.10.50.10:443
certificatesDir: /etc/kubernetes/ssl/
networking: { dnsDomain: prod.test }
proxy: { disabled: true }
apiServer: { extraEnvs: [{ name: GOGC, value: "off" }] }
`,
  });
  const text = initConfiguration(topology, firstMasterPlan(topology), profile, secrets);
  const [init, cluster] = parseAllDocuments(text, { version: '1.1' }).map((one) => one.toJS() as object);
  expect(init).toMatchObject({
    nodeRegistration: { kubeletExtraArgs: [{ name: 'v' }, { name: 'node-ip' }] },
  });
  expect(cluster).toMatchObject({ proxy: { disabled: false }, apiServer: { extraEnvs: [{ value: 'off' }] } });
  expect(topology.dnsDomain).toBe('prod.test');
  expect(describeLabOverrides(topology, profile)).toEqual([
    'the lab overrides deploy/kubeadm.yaml: nodeRegistration.kubeletExtraArgs.cloud-provider of the InitConfiguration',
    'the lab overrides deploy/kubeadm.yaml: proxy.disabled of the ClusterConfiguration',
    'the lab adds /etc/kubernetes/pki as a link to your certificatesDir, /etc/kubernetes/ssl',
  ]);
});

test('a root may have any folder, and files below /run are announced as short-lived', () => {
  const topology = topologyWith({ 'deploy/common/run/haproxy/.keep': '', 'deploy/common/app/lb.conf': '' });
  expect(topology.userFiles?.hosts['cp-1']).toHaveProperty(['/app/lb.conf']);
  expect(describeLabOverrides(topology, profile)).toContain(
    'deploy/common/run/haproxy/.keep lasts only until its host reboots, like all of /run',
  );
});

test.each(['nginx/nginx.conf', 'cp-1/etc/hosts', 'proc/sys/vm/swappiness'])(
  'a root with %s is refused',
  (path) => {
    expect(() => topologyWith({ [`deploy/common/${path}`]: '' })).toThrow(
      "expected the folders of a host's root",
    );
  },
);
