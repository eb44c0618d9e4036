// Generated configuration files of the reference design, compared with those in the design document.
import { basename, dirname } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { parseKeepalivedConf } from '../../config/keepalived/keepalived-conf.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { CONTROL_PLANE_PROGRAMS } from '../../domain/control-plane-pods.ts';
import { type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { etcdEndpoints } from '../../domain/etcd-shell.ts';
import { preferredVipHolder } from '../../domain/facts.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { releaseProfile } from '../images/profiles/index.ts';
import { etcdEnvironmentFile } from './etcd.ts';
import { keepalivedConf } from './keepalived.ts';
import { initConfiguration, joinConfiguration } from './kubeadm.ts';
import { podPatches } from './pod-patches.ts';
import { cniConfiguration, podRoutesUnit, podSubnet } from './pod-network.ts';
import { dnsAddress } from './steps/dns.ts';
import { guardEnvironmentFile } from './steps/guard.ts';

const { topology } = loadTopology();
const profile = releaseProfile('v1.20.2');
const secrets = { bootstrapToken: 'abcdef.0123456789abcdef', certificateKey: 'f'.repeat(64) };

function host(plan: DescribedTopology, name: string): HostPlan {
  const found = plan.hosts.find((one) => one.name === name);
  if (!found) throw new Error(`no host ${name}`);
  return found;
}

describe("etcd's configuration", () => {
  it('is identical to that in chapter 3.2 of the design document', () => {
    expect(etcdEnvironmentFile(topology, host(topology, '10-10-103-96.node'))).toBe(`ETCD_NAME="etcd01"
ETCD_DATA_DIR="/var/lib/etcd/etcd01"
ETCD_LISTEN_PEER_URLS="http://10.10.103.96:2380"
ETCD_LISTEN_CLIENT_URLS="http://10.10.103.96:2379,http://127.0.0.1:2379"
ETCD_INITIAL_ADVERTISE_PEER_URLS="http://10.10.103.96:2380"
ETCD_ADVERTISE_CLIENT_URLS="http://10.10.103.96:2379"
ETCD_INITIAL_CLUSTER_STATE="new"
ETCD_INITIAL_CLUSTER_TOKEN="huan-etcd-cluster"
ETCD_INITIAL_CLUSTER="etcd01=http://10.10.103.96:2380,etcd02=http://10.10.103.97:2380"
`);
  });

  it('has the times of the topology', () => {
    const etcd = { electionTimeoutMs: 500, heartbeatIntervalMs: 50 };
    const text = etcdEnvironmentFile({ ...topology, etcd }, host(topology, '10-10-103-96.node'));
    expect(text).toContain('\nETCD_ELECTION_TIMEOUT="500"\nETCD_HEARTBEAT_INTERVAL="50"\n');
  });

  it('is only generated for etcd hosts', () => {
    expect(() => etcdEnvironmentFile(topology, host(topology, '10-10-102-91.master'))).toThrow(
      'it is not an etcd host',
    );
  });
});

describe("keepalived's configuration", () => {
  it('matches the design document: one MASTER, two BACKUPs, VRID 51, a check with weight -20', () => {
    const instances = hostsWithRole(topology, 'master').flatMap((plan) =>
      parseKeepalivedConf(keepalivedConf(topology, plan, profile, 'eth0'), {
        host: plan.name,
        address: plan.address,
        file: 'keepalived.conf',
      }),
    );
    expect(instances.map((one) => one.state)).toEqual(['MASTER', 'BACKUP', 'BACKUP']);
    expect(instances.map((one) => one.priority)).toEqual([100, 95, 90]);
    for (const one of instances) {
      expect(one).toMatchObject({
        virtualRouterId: 51,
        advertIntervalS: 1,
        virtualAddresses: ['10.10.102.21/24'],
      });
      expect(one.trackScripts).toMatchObject([{ name: 'check_k8s_master', intervalS: 2, weight: -20 }]);
    }
  });

  it('has VRRP version 3 without authentication for an advert interval with a fraction', () => {
    const plan = { ...topology, keepalived: { ...topology.keepalived, advertIntervalS: 0.5 } };
    const text = keepalivedConf(plan, preferredVipHolder(plan), profile, 'eth0');
    expect(text).toMatch(/^ {4}vrrp_version 3$/m);
    expect(text).not.toContain('auth');
    const source = { host: 'm1', address: '10.10.102.91', file: 'keepalived.conf' };
    expect(parseKeepalivedConf(text, source)).toMatchObject([{ version: 3, advertIntervalS: 0.5 }]);
  });

  it('contains the name of the host’s interface', () => {
    const conf = keepalivedConf(topology, preferredVipHolder(topology), profile, 'enp1s0');
    expect(conf).toContain('    interface enp1s0\n');
  });

  it('enables repeated gratuitous ARP if the topology sets it', () => {
    const asked = { ...topology, keepalived: { ...topology.keepalived, garpMasterRefreshS: 0 } };
    const refreshOf = (plan: DescribedTopology): number | undefined =>
      parseKeepalivedConf(keepalivedConf(plan, preferredVipHolder(plan), profile, 'eth0'), {
        host: 'm1',
        address: '10.10.102.91',
        file: 'keepalived.conf',
      })[0]?.garpMasterRefreshS;
    expect([refreshOf(topology), refreshOf(asked)]).toEqual([10, 0]);
  });

  it('prefers the master with the highest priority', () => {
    expect(preferredVipHolder(topology).name).toBe('10-10-102-91.master');
  });
});

describe("the guard's configuration", () => {
  it('lists the other masters and all other hosts', () => {
    expect(guardEnvironmentFile(topology, host(topology, '10-10-102-92.master')))
      .toBe(`GUARD_MASTERS="10.10.102.91 10.10.102.93"
GUARD_OTHERS="10.10.103.96 10.10.103.97"
GUARD_API_PORT=6443
GUARD_INTERVAL_S=1
GUARD_FALL=3
GUARD_RISE=2
`);
  });
});

describe("the cluster's DNS", () => {
  it('uses the tenth address of the service network, as kubeadm configures it in kubelets', () => {
    expect(dnsAddress(topology)).toBe('10.96.0.10');
    expect(dnsAddress({ ...topology, serviceNetwork: '172.30.8.128/25' })).toBe('172.30.8.138');
  });
});

describe("kubeadm's configuration", () => {
  it('contains the external etcd, and the VIP as endpoint and in the certificate', () => {
    const text = initConfiguration(topology, host(topology, '10-10-102-91.master'), profile, secrets);
    const [init, cluster] = parseAllDocuments(text).map(
      (document) => document.toJS() as Record<string, unknown>,
    );
    expect(init).toMatchObject({
      kind: 'InitConfiguration',
      localAPIEndpoint: { advertiseAddress: '10.10.102.91' },
    });
    expect(cluster).toMatchObject({
      controlPlaneEndpoint: '10.10.102.21:6443',
      etcd: { external: { endpoints: etcdEndpoints(topology) } },
    });
    expect((cluster?.apiServer as { certSANs: string[] }).certSANs).toContain('10.10.102.21');
  });

  it('only adds a control plane to joining masters', () => {
    const join = (name: string): string =>
      joinConfiguration(topology, host(topology, name), profile, secrets, 'sha256:0');
    expect(join('10-10-102-92.master')).toContain('controlPlane:');
    expect(join('10-10-103-96.node')).not.toContain('controlPlane:');
  });
});

describe('the pod network', () => {
  it('has one subnet per host', () => {
    const subnets = topology.hosts.map((plan) => podSubnet(topology, plan));
    expect(new Set(subnets).size).toBe(topology.hosts.length);
    expect(subnets[0]).toBe('10.244.0.0/24');
  });

  it('has routes to the pods of all other hosts', () => {
    const unit = podRoutesUnit(topology, host(topology, '10-10-103-96.node'));
    expect(unit.match(/ip route replace/g)).toHaveLength(topology.hosts.length - 1);
    expect(unit).toContain('10.244.0.0/24 via 10.10.102.91');
    expect(unit).not.toContain('via 10.10.103.96');
  });

  it('stores pod addresses where a reboot deletes them', () => {
    expect(cniConfiguration(topology, host(topology, '10-10-103-96.node'))).toContain('"dataDir": "/run/');
  });
});

describe("kubeadm's configuration of newer versions", () => {
  const newer = releaseProfile('v1.31.4');
  const withLimit = { ...secrets, discoveryTimeoutS: 20 };
  const master = host(topology, '10-10-102-91.master');
  const firstOf = (text: string): unknown => parseAllDocuments(text)[0]?.toJS() as unknown;

  it('has extra arguments as a list, the socket as a URL and all timeouts in one place, as in v1beta4', () => {
    const init = firstOf(initConfiguration(topology, master, newer, secrets));
    expect(init).toMatchObject({
      apiVersion: 'kubeadm.k8s.io/v1beta4',
      nodeRegistration: {
        criSocket: 'unix:///run/containerd/containerd.sock',
        kubeletExtraArgs: [{ name: 'node-ip', value: '10.10.102.91' }],
      },
    });
    const join = firstOf(joinConfiguration(topology, master, newer, withLimit, 'sha256:0'));
    expect(join).toMatchObject({ timeouts: { discovery: '20s' } });
    expect(join).not.toHaveProperty('discovery.timeout');
  });

  it('lets kubelet notice within a second that a control-plane process has started', () => {
    const patches = [...podPatches(newer)];
    const folders = new Set(patches.map(([path]) => dirname(path)));
    const directory = [...folders].join();
    expect(patches.map(([path]) => basename(path, '+strategic.yaml'))).toEqual(CONTROL_PLANE_PROGRAMS);
    expect(patches[0]?.[1]).toContain('periodSeconds: 1\n');
    expect(firstOf(initConfiguration(topology, master, newer, secrets))).toMatchObject({
      patches: { directory },
    });
    expect(firstOf(joinConfiguration(topology, master, newer, secrets, 'sha256:0'))).toMatchObject({
      patches: { directory },
    });
  });

  it('limits the pauses between restarts where kubelet can', () => {
    const kubeletOf = (one: typeof newer): unknown =>
      parseAllDocuments(initConfiguration(topology, master, one, secrets))[2]?.toJS();
    expect(kubeletOf(newer)).not.toHaveProperty('crashLoopBackOff');
    expect(kubeletOf(releaseProfile('v1.32.0'))).toMatchObject({
      kind: 'KubeletConfiguration',
      crashLoopBackOff: { maxContainerRestartPeriod: '1s' },
    });
  });

  it('has no patches where kubeadm cannot apply them', () => {
    expect(podPatches(profile).size).toBe(0);
    expect(firstOf(initConfiguration(topology, master, profile, secrets))).not.toHaveProperty('patches');
  });

  it('has the discovery timeout where older versions expect it', () => {
    const join = firstOf(joinConfiguration(topology, master, profile, withLimit, 'sha256:0'));
    expect(join).toHaveProperty('discovery.timeout', '20s');
    expect(join).not.toHaveProperty('timeouts');
  });
});
