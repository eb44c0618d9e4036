// Settings of running programs, as kubeadm, kubespray and others start them.
import { describe, expect, test } from 'vitest';
import { STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { hostSurvey } from '../../../test/support/hosts/host-survey.ts';
import type { HostPlan } from '../../domain/description.ts';
import { mapApiserversToEtcd } from './etcd.ts';
import type { HostSurvey } from './host-survey.ts';
import { describeClusterLimitations } from './limitations.ts';
import { parseStaticPodManifest, type RunningProgram, type StaticPod } from './manifests.ts';
import { apiserverCertificatePath, descriptionFromSurvey } from './survey.ts';
import { detectClusterTimers, type SurveyedTimers } from './timers.ts';

const API = { version: 'v1.34.3', leaseSeconds: {} };

function pod(name: string, ...flags: readonly string[]): StaticPod {
  const [found] = parseStaticPodManifest(`apiVersion: v1
kind: Pod
metadata: { name: ${name}, namespace: kube-system }
spec:
  containers:
    - name: ${name}
      image: registry.k8s.io/${name}:v1.34.3
      command: ${JSON.stringify([name, ...flags])}
      volumeMounts: [{ name: k8s-certs, mountPath: /etc/kubernetes/pki, readOnly: true }]
  hostNetwork: true
  volumes: [{ name: k8s-certs, hostPath: { path: /srv/pki, type: DirectoryOrCreate } }]
`);
  if (!found) throw new Error('no pod');
  return found;
}

/** A unit of systemd that runs etcd, with variables from its EnvironmentFile. */
function etcdUnit(program: Partial<RunningProgram>, name = 'cp-1'): HostSurvey {
  return hostSurvey(name, {
    units: ['etcd'],
    programs: { etcd: { words: ['/usr/local/bin/etcd'], ...program } },
  });
}

function electionOf(program: Partial<RunningProgram>): SurveyedTimers['timers']['etcdElection'] {
  return detectClusterTimers([etcdUnit(program)], API).timers.etcdElection;
}

describe("etcd's election timeout", () => {
  test('is the one of the environment file that kubespray writes', () => {
    const env = { ETCD_NAME: 'etcd1', ETCD_DATA_DIR: '/var/lib/etcd', ETCD_ELECTION_TIMEOUT: '5000' };
    expect(electionOf({ env })).toEqual({ value: 5_000, from: 'etcd on cp-1 (ETCD_ELECTION_TIMEOUT)' });
  });

  test('is that of a flag, which etcd prefers to a variable', () => {
    const words = ['/usr/bin/etcd', '--election-timeout', '2500'];
    expect(electionOf({ words, env: { ETCD_ELECTION_TIMEOUT: '5000' } })?.value).toBe(2_500);
    expect(electionOf({ words: ['etcd', '-election-timeout=3000'], env: {} })?.value).toBe(3_000);
  });

  test('is that of the configuration file, which replaces flags and variables', () => {
    const words = ['etcd', '--config-file=/etc/etcd/etcd.yml', '--election-timeout=2500'];
    const config = 'name: etcd1\nelection-timeout: 4000\n';
    expect(electionOf({ words, env: {}, config })).toEqual({
      value: 4_000,
      from: 'etcd on cp-1 (/etc/etcd/etcd.yml)',
    });
    expect(electionOf({ words, env: {}, config: 'name: etcd1\n' })?.value).toBe(1_000);
  });

  test('is the default only if nothing sets another', () => {
    const survey = hostSurvey('cp-1', { pods: [pod('etcd', '--data-dir=/var/lib/etcd')] });
    expect(detectClusterTimers([survey], API).timers.etcdElection?.value).toBe(1_000);
    expect(electionOf({ env: {} })?.value).toBe(1_000);
  });

  test('is the longest of all members', () => {
    const members = ['1000', '5000', '2000'].map((value, index) =>
      etcdUnit({ env: { ETCD_ELECTION_TIMEOUT: value } }, `cp-${index + 1}`),
    );
    expect(detectClusterTimers(members, API).timers.etcdElection?.value).toBe(5_000);
  });

  test.each<[string, HostSurvey, string]>([
    ['the environment', etcdUnit({}), 'the environment of etcd on cp-1 is not readable'],
    ['the file', etcdUnit({ words: ['etcd', '--config-file=/x'] }), '/x of etcd on cp-1 is not readable'],
    ['the process', hostSurvey('cp-1', { units: ['etcd'] }), 'no process of etcd on cp-1 was found'],
    ['the value', etcdUnit({ env: { ETCD_ELECTION_TIMEOUT: 'soon' } }), 'cannot read the time "soon"'],
  ])('is unknown if %s cannot be read', (_, survey, why) => {
    const { timers, unknown } = detectClusterTimers([survey], API);
    expect(timers.etcdElection).toBeUndefined();
    expect(unknown.join()).toContain(why);
  });
});

describe('the leases of controller-manager and scheduler', () => {
  const leaders = (flags: readonly string[], scheduler: Partial<RunningProgram> = {}): HostSurvey =>
    hostSurvey('cp-1', {
      pods: [pod('kube-controller-manager', '--leader-elect=true', ...flags), pod('kube-scheduler')],
      programs: { 'kube-scheduler': { words: ['kube-scheduler', '--leader-elect=true'], ...scheduler } },
    });
  const msOf = (survey: HostSurvey, leases = {}): readonly (number | undefined)[] => {
    const { leaseDuration, leaseRenewDeadline, leaseRetryPeriod } = detectClusterTimers([survey], {
      ...API,
      leaseSeconds: leases,
    }).timers;
    return [leaseDuration?.value, leaseRenewDeadline?.value, leaseRetryPeriod?.value];
  };

  test('have the defaults of kubeadm’s clusters', () => {
    expect(msOf(leaders([]))).toEqual([15_000, 10_000, 2_000]);
  });

  test('have the times of their flags; the slower program counts', () => {
    const slow = [
      '--leader-elect-lease-duration=2m17s',
      '--leader-elect-renew-deadline=107s',
      '--leader-elect-retry-period=26s',
    ];
    expect(msOf(leaders(slow))).toEqual([137_000, 107_000, 26_000]);
  });

  test('have the duration that the leader has written', () => {
    const leases = { 'kube-controller-manager': 60, 'kube-scheduler': 30 };
    const { leaseDuration } = detectClusterTimers([leaders([])], { ...API, leaseSeconds: leases }).timers;
    expect(leaseDuration).toEqual({
      value: 60_000,
      from: 'lease kube-controller-manager (leaseDurationSeconds)',
    });
  });

  test('have the times of the scheduler’s configuration file', () => {
    const words = ['kube-scheduler', '--config=/etc/kubernetes/kubescheduler-config.yaml'];
    const config = 'kind: KubeSchedulerConfiguration\nleaderElection:\n  renewDeadline: 40s\n';
    expect(msOf(leaders([], { words, config }))).toEqual([15_000, 40_000, 2_000]);
    expect(msOf(leaders([], { words }))).toEqual([undefined, undefined, undefined]);
  });
});

describe('an apiserver', () => {
  const hosts = ['cp-1', 'cp-2', 'cp-3'];
  const plans = hosts.map((name): HostPlan => ({ name: `${name}.lan`, address: '', roles: [] }));
  const serversWith = (flag: string): ReturnType<typeof mapApiserversToEtcd> =>
    mapApiserversToEtcd(
      hosts.map((name, index) =>
        hostSurvey(name, {
          addresses: [`10.0.0.1${index + 1}/24`],
          pods: [pod('etcd'), pod('kube-apiserver', `--etcd-servers=${flag}`)],
        }),
      ),
      plans,
    );

  test('uses its local etcd member with kubeadm, and all of them with kubespray', () => {
    expect(serversWith('https://127.0.0.1:2379').servers).toEqual({
      'cp-1.lan': ['cp-1.lan'],
      'cp-2.lan': ['cp-2.lan'],
      'cp-3.lan': ['cp-3.lan'],
    });
    const all = 'https://10.0.0.11:2379,https://10.0.0.12:2379,https://cp-3.lan:2379';
    expect(serversWith(all).servers['cp-2.lan']).toEqual(['cp-1.lan', 'cp-2.lan', 'cp-3.lan']);
  });

  test('uses unknown members if one is not in the inventory', () => {
    const { servers, unknown } = serversWith('https://10.0.0.11:2379,https://etcd.example:2379');
    expect(servers).toEqual({});
    expect(unknown[0]).toContain(
      'the apiserver on cp-1: --etcd-servers is https://10.0.0.11:2379,https://etcd',
    );
  });

  test('has its certificate where its flags and mounts say', () => {
    const pathWith = (...flags: readonly string[]): string =>
      apiserverCertificatePath(hostSurvey('cp-1', { pods: [pod('kube-apiserver', ...flags)] }));
    const kubespray = '/etc/kubernetes/ssl/apiserver.crt';
    expect(pathWith(`--tls-cert-file=${kubespray}`)).toBe(kubespray);
    expect(pathWith('--tls-cert-file=/etc/kubernetes/pki/apiserver.crt')).toBe('/srv/pki/apiserver.crt');
    expect(pathWith()).toBe('/var/run/kubernetes/apiserver.crt');
  });
});

test('a silent node is NotReady after the time of the flag, else after the default of the release', () => {
  const survey = (...flags: string[]): HostSurvey =>
    hostSurvey('cp-1', { pods: [pod('kube-controller-manager', ...flags)] });
  const graceOf = (...flags: string[]) => detectClusterTimers([survey(...flags)], API).timers.nodeGrace;
  expect(graceOf('--node-monitor-grace-period=20s')).toEqual({
    value: 20_000,
    from: 'kube-controller-manager on cp-1 (--node-monitor-grace-period)',
  });
  expect(graceOf()?.value).toBe(50_000);
});

test('attach lists what is unknown, and where it looked', async () => {
  const survey = etcdUnit({});
  const kubernetes = {
    version: 'v1.34.3',
    nodes: [],
    hasWorkload: false,
    electionsWithoutLease: [],
    leaseSeconds: {},
  };
  const times = { name: 'plndr-cp-lock', durationS: 15, retryPeriodS: 2 };
  const lease = { ...times, from: 'kube-vip on cp-1', isGuess: true } as const;
  const vip = {
    address: '10.0.0.10',
    prefixLength: 32,
    port: 6443,
    facts: { by: 'kube-vip', lease },
    instances: [],
  } as const;
  const findings = { kubernetes, surveys: [survey], vip, apiPort: 6443, isHealthPublic: true };
  const cluster = { isLab: false, ...(await descriptionFromSurvey(findings, STACKED.hosts, [])) };
  const limits = describeClusterLimitations({ ...findings, topology: { ...STACKED, cluster } }).join('\n');
  expect(limits).toContain("nothing is judged by it: etcd's election timeout: --election-timeout is not set");
  expect(limits).toContain("nothing is judged by it: the times of kube-vip's lease: kube-vip on cp-1");
});
