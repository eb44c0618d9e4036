// Hosts as each distribution lays them out. k0s, kubeadm and kubespray's etcd were seen on real clusters, the others are built after
// their sources.
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { FOUND, STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { hostSurvey } from '../../../test/support/hosts/host-survey.ts';
import type { ClusterDescription, ClusterComponent, ProcessName } from '../../domain/description.ts';
import { etcdCurlCommand, remoteEtcdCurlCommand } from '../../domain/etcd-shell.ts';
import {
  programsThatExitWith,
  kubeconfigShellExpression,
  supervisorOf,
  systemdUnitOf,
} from '../../domain/facts.ts';
import { detectComponents, detectDistributionName, hasProgram } from './components.ts';
import { detectEtcdClientSettings, detectEtcdListenUrls, mapApiserversToEtcd } from './etcd.ts';
import type { HostSurvey } from './host-survey.ts';
import { parseOpenShiftConfigFlags, parseStaticPodManifest, type RunningProgram } from './manifests.ts';

function running(...names: readonly ProcessName[]): Readonly<Record<string, RunningProgram>> {
  return Object.fromEntries(names.map((name) => [name, { words: [`/usr/bin/${name}`], env: {} }]));
}

function pods(namespace: string, ...names: readonly string[]): HostSurvey['pods'] {
  return names.flatMap((name) =>
    parseStaticPodManifest(
      JSON.stringify({ metadata: { name, namespace }, spec: { containers: [{ image: `x/${name}:1` }] } }),
    ),
  );
}

const CONTROL_PLANE = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

const HOSTS = {
  k0s: hostSurvey('k0s', {
    units: ['k0scontroller'],
    programs: running(...CONTROL_PLANE, 'etcd', 'keepalived'),
  }),
  'k0s worker': hostSurvey('k0s worker', {
    units: ['k0sworker'],
    programs: running('kubelet', 'containerd'),
  }),
  RKE2: hostSurvey('RKE2', {
    units: ['rke2-server'],
    marks: ['/etc/kubernetes'],
    programs: running(...CONTROL_PLANE, 'etcd', 'kubelet', 'containerd', 'kube-vip'),
    pods: pods('kube-system', ...CONTROL_PLANE, 'etcd'),
  }),
  k3s: hostSurvey('k3s', { units: ['k3s'], programs: running('etcd', 'containerd') }),
  'k3s with another database': hostSurvey('k3s', { units: ['k3s'], programs: running('containerd') }),
  'k3s worker': hostSurvey('k3s worker', { units: ['k3s-agent'], programs: running('containerd') }),
  MicroK8s: hostSurvey('MicroK8s', {
    units: ['snap.microk8s.daemon-kubelite', 'snap.microk8s.daemon-containerd'],
    programs: running(...CONTROL_PLANE, 'containerd'),
  }),
  'MicroK8s worker': hostSurvey('MicroK8s worker', {
    units: ['snap.microk8s.daemon-kubelite', 'snap.microk8s.daemon-containerd'],
    marks: ['/var/snap/microk8s/current/var/lock/clustered.lock'],
    programs: running('containerd'),
  }),
  OpenShift: hostSurvey('OpenShift', {
    units: ['kubelet', 'crio'],
    marks: ['/etc/machine-config-daemon', '/etc/kubernetes'],
    programs: running('kube-apiserver', 'etcd', 'kubelet'),
    pods: [...pods('openshift-kube-apiserver', 'kube-apiserver'), ...pods('openshift-etcd', 'etcd')],
  }),
  kOps: hostSurvey('kOps', {
    units: ['kubelet', 'containerd'],
    marks: ['/opt/kops', '/etc/kubernetes'],
    programs: running('kube-apiserver', 'etcd', 'kubelet', 'containerd'),
    pods: pods('kube-system', 'kube-apiserver', 'etcd-manager-main', 'etcd-manager-events'),
  }),
  kubespray: hostSurvey('kubespray', {
    units: ['kubelet', 'containerd', 'etcd'],
    marks: ['/etc/kubernetes/kubelet.env', '/etc/kubernetes'],
    programs: running('kube-apiserver', 'etcd', 'kubelet', 'containerd'),
    pods: pods('kube-system', 'kube-apiserver'),
  }),
};

/** Program → what starts it again. */
function supervised(survey: HostSurvey): Readonly<Record<string, string>> {
  const runtime = survey.units.includes('crio') ? 'crio' : 'containerd';
  const text = ({ supervisor, unit, pod, namespace }: ClusterComponent): string =>
    [supervisor, unit, namespace, pod].filter(Boolean).join(' ');
  return Object.fromEntries(detectComponents(survey, 'host', runtime).map((one) => [one.program, text(one)]));
}

const CHILD = 'parent k0scontroller';

test.each<[keyof typeof HOSTS, string, Readonly<Record<string, string>>]>([
  [
    'k0s',
    'k0s',
    {
      ...{ keepalived: CHILD, etcd: CHILD, 'kube-apiserver': CHILD },
      ...{ 'kube-controller-manager': CHILD, 'kube-scheduler': CHILD },
    },
  ],
  ['k0s worker', 'k0s', { kubelet: 'parent k0sworker', containerd: 'parent k0sworker' }],
  [
    'RKE2',
    'RKE2',
    {
      ...{ kubelet: 'parent rke2-server', 'kube-vip': 'parent', etcd: 'static-pod etcd-host' },
      ...{ containerd: 'systemd rke2-server', 'kube-apiserver': 'static-pod kube-apiserver-host' },
      'kube-controller-manager': 'static-pod kube-controller-manager-host',
      'kube-scheduler': 'static-pod kube-scheduler-host',
    },
  ],
  [
    'k3s',
    'k3s',
    {
      ...{ kubelet: 'systemd k3s', etcd: 'systemd k3s', containerd: 'systemd k3s' },
      ...{ 'kube-apiserver': 'systemd k3s', 'kube-controller-manager': 'systemd k3s' },
      'kube-scheduler': 'systemd k3s',
    },
  ],
  ['k3s worker', 'k3s', { kubelet: 'systemd k3s-agent', containerd: 'systemd k3s-agent' }],
  [
    'MicroK8s worker',
    'MicroK8s',
    {
      kubelet: 'systemd snap.microk8s.daemon-kubelite',
      containerd: 'systemd snap.microk8s.daemon-containerd',
    },
  ],
  [
    'OpenShift',
    'OpenShift',
    {
      ...{ kubelet: 'systemd kubelet', etcd: 'static-pod openshift-etcd etcd-host' },
      ...{ containerd: 'systemd crio' },
      'kube-apiserver': 'static-pod openshift-kube-apiserver kube-apiserver-host',
    },
  ],
  [
    'kOps',
    'kOps',
    {
      ...{ kubelet: 'systemd kubelet', etcd: 'parent', containerd: 'systemd containerd' },
      'kube-apiserver': 'static-pod kube-apiserver-host',
    },
  ],
  [
    'kubespray',
    'kubespray',
    {
      ...{ kubelet: 'systemd kubelet', etcd: 'systemd etcd', containerd: 'systemd containerd' },
      'kube-apiserver': 'static-pod kube-apiserver-host',
    },
  ],
])('%s is recognised, with what starts its programs again', (name, distribution, expected) => {
  expect(detectDistributionName(HOSTS[name])).toBe(distribution);
  expect(supervised(HOSTS[name])).toEqual(expected);
});

test('without anything of Kubernetes, a host has no distribution', () => {
  expect(detectDistributionName(hostSurvey('db', { units: ['docker'] }))).toBeUndefined();
  expect(detectDistributionName(hostSurvey('cp', { units: ['kubelet'], marks: ['/etc/kubernetes'] }))).toBe(
    'kubeadm',
  );
});

test('k3s contains etcd only if it uses no other database', () => {
  expect(hasProgram(HOSTS.k3s, 'etcd')).toBe(true);
  expect(hasProgram(HOSTS['k3s with another database'], 'etcd')).toBe(false);
});

describe('a fault', () => {
  const cluster = {
    distribution: 'k3s',
    components: [
      ...detectComponents(HOSTS.k3s, 'server', 'containerd'),
      ...detectComponents(HOSTS['k3s worker'], 'agent', 'containerd'),
      ...detectComponents(HOSTS.RKE2, 'rke2', 'containerd'),
      ...detectComponents(HOSTS.k0s, 'k0s', 'containerd'),
    ],
  } as unknown as ClusterDescription;

  test.each<[ProcessName, string, readonly ProcessName[]]>([
    ['kube-apiserver', 'server', ['kubelet', 'etcd', 'containerd', ...CONTROL_PLANE]],
    ['kubelet', 'agent', ['kubelet', 'containerd']],
    // It ends together with its container runtime, but not the other way round.
    ['containerd', 'rke2', ['kubelet', 'containerd']],
    ['kubelet', 'rke2', ['kubelet']],
    ['etcd', 'k0s', ['etcd']],
  ])('on %s of %s takes down all that ends with it', (process, host, expected) => {
    expect(programsThatExitWith(process, { ...TOPOLOGY, cluster }, host)).toEqual(expected);
  });

  test('uses the unit of the host it is on', () => {
    expect(systemdUnitOf('kubelet', { ...TOPOLOGY, cluster }, 'agent')).toBe('k3s-agent');
    expect(supervisorOf('kubelet', { ...TOPOLOGY, cluster }, 'rke2')).toBe('parent');
  });

  test('finds the kubeconfig of the distribution', () => {
    expect(kubeconfigShellExpression({ ...TOPOLOGY, cluster })).toContain('/etc/rancher/k3s/k3s.yaml');
    expect(kubeconfigShellExpression(TOPOLOGY)).toContain('/etc/kubernetes/admin.conf');
  });
});

test('etcd is queried as its apiserver does it', () => {
  const words = [
    ...['/var/lib/k0s/bin/kube-apiserver', '--etcd-servers=https://127.0.0.1:2379'],
    ...['--etcd-cafile=/var/lib/k0s/pki/etcd/ca.crt', '--etcd-certfile=/var/lib/k0s/pki/client.crt'],
    '--etcd-keyfile=/var/lib/k0s/pki/client.key',
  ];
  const k0s = { ...HOSTS.k0s, programs: { ...HOSTS.k0s.programs, 'kube-apiserver': { words } } };
  expect(detectEtcdClientSettings([k0s])).toEqual({
    localUrl: 'https://127.0.0.1:2379',
    tls: {
      ca: '/var/lib/k0s/pki/etcd/ca.crt',
      cert: '/var/lib/k0s/pki/client.crt',
      key: '/var/lib/k0s/pki/client.key',
    },
  });
  // Its apiserver has no command line.
  expect(detectEtcdClientSettings([HOSTS.k3s]).tls?.ca).toBe(
    '/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt',
  );
});

test('the apiserver of k3s uses the etcd member in its own process', () => {
  expect(mapApiserversToEtcd([HOSTS.k3s], [])).toEqual({ servers: { k3s: ['k3s'] }, unknown: [] });
});

test('etcd can have another port, as with kOps', () => {
  const words = ['kube-apiserver', '--etcd-servers=https://127.0.0.1:4001'];
  const kOps = { ...HOSTS.kOps, programs: { 'kube-apiserver': { words } } };
  expect(detectEtcdClientSettings([kOps]).port).toBe(4001);
});

test('the flags of OpenShift are in a file of YAML, or of JSON in one line', () => {
  const flags = ['--etcd-servers=https://a:2379,https://b:2379'];
  const config = {
    kind: 'KubeAPIServerConfig',
    apiServerArguments: { 'etcd-servers': ['https://a:2379', 'https://b:2379'] },
  };
  expect([JSON.stringify(config), stringify(config)].map((text) => parseOpenShiftConfigFlags(text))).toEqual([
    flags,
    flags,
  ]);
});

test.each([
  ['https://127.0.0.1:2382', 'https://127.0.0.1:2382/health', false],
  ['https://[::]:2383', `https://${STACKED.hosts[0]?.address ?? ''}:2383/health`, true],
])('an etcd that has HTTP on %s is asked there', (listener, own, isRemote) => {
  const words = [
    'etcd',
    `--listen-client-http-urls=${listener}`,
    '--listen-metrics-urls=http://0.0.0.0:9979',
  ];
  const listeners = detectEtcdListenUrls([hostSurvey('cp', { programs: { etcd: { words, env: {} } } })]);
  expect(listeners).toEqual({ httpUrl: listener, metricsUrl: 'http://127.0.0.1:9979' });
  const topology = { ...STACKED, cluster: { ...FOUND, etcd: { ...FOUND.etcd, ...listeners } } };
  const host = STACKED.hosts[0]?.name ?? '';
  expect(etcdCurlCommand(topology, host, 'health').split(' ').at(-1)).toBe(own);
  expect(remoteEtcdCurlCommand(topology, host, 'health') !== undefined).toBe(isRemote);
});

test('on Talos, etcd ends with containerd', () => {
  const survey = hostSurvey('cp', {
    marks: ['/system/run/machined'],
    programs: running('etcd', 'containerd'),
  });
  const cluster = {
    ...FOUND,
    distribution: 'Talos',
    components: detectComponents(survey, 'cp', 'containerd'),
  } as const;
  expect(programsThatExitWith('containerd', { ...TOPOLOGY, cluster }, 'cp')).toEqual(['containerd', 'etcd']);
});
