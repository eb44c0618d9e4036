// Attached clusters: etcd with TLS, keepalived in a pod, steady state.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { BALANCED, STACKED, STACKED_INSTANCES } from '../../test/fixtures/runs/found-topology.ts';
import { TOPOLOGY } from '../../test/fixtures/runs/good-run-plan.ts';
import { fakeLab, type FakeLab } from '../../test/support/hosts/fake-lab.ts';
import { makeCertificate } from '../../test/support/probes/scripted-servers.ts';
import { etcdEndpoints } from '../domain/etcd-shell.ts';
import { preferredVipHolder } from '../domain/facts.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import { Cluster } from './cluster.ts';
import {
  findEtcdLeader,
  healthyEtcdEndpoints,
  readEtcdCredentials,
  findUnreachableEtcdMembers,
} from './state/etcd-members.ts';
import { inspectSteadyState } from './state/steady.ts';
import { loadTrackScriptContents } from './survey/check-scripts.ts';

const PEM = Buffer.from('pem').toString('base64');
const ADMIN_CONF = `apiVersion: v1
kind: Config
current-context: c
contexts: [{ name: c, context: { cluster: k, user: u } }]
clusters: [{ name: k, cluster: { server: 'https://x', certificate-authority-data: ${PEM} } }]
users: [{ name: u, user: { client-certificate-data: ${PEM}, client-key-data: ${PEM} } }]
`;

async function clusterOn(topology: DescribedTopology): Promise<{ lab: FakeLab; cluster: Cluster }> {
  const lab = fakeLab(topology);
  lab.host(topology.hosts[0]?.name ?? '').when("sh -c 'cat ", { stdout: ADMIN_CONF });
  return { lab, cluster: await Cluster.attach(lab) };
}

test('attaching fails with one master’s error if no master has credentials', async () => {
  await expect(Cluster.attach(fakeLab(STACKED))).rejects.toThrow(
    /^cannot read API credentials from any master: .*cp-1 .*admin\.conf/,
  );
});

/** Sets the hosts' answers to shell scripts. */
function members(lab: FakeLab, say: (host: string) => string | undefined): void {
  for (const host of lab.hosts) {
    host.when('sh -c', () => {
      const stdout = say(host.name);
      return stdout === undefined ? { exitCode: 255, stderr: 'no route' } : { stdout };
    });
  }
}

describe('etcd with TLS', () => {
  test('is queried from its own hosts with their certificates', async () => {
    const lab = fakeLab(STACKED);
    members(lab, (host) =>
      host === 'cp-2' ? '{"health":"false"}' : host === 'cp-3' ? undefined : '{"health":"true"}',
    );
    expect(etcdEndpoints(STACKED)[0]).toBe('https://10.10.102.91:2379');
    expect(await healthyEtcdEndpoints(lab)).toEqual(['https://10.10.102.91:2379']);
    expect(lab.observer.commands).toEqual([]);
    const script = lab.host('cp-1').commands[0]?.argv.at(-1);
    expect(script).toContain(
      '--cacert /pki/etcd/ca.crt --cert /pki/etcd/client.crt --key /pki/etcd/client.key',
    );
    expect(script).toContain('http://127.0.0.1:2381/health');
  });

  test.each([
    ['its status', '{"header":{"member_id":"7"},"leader":"7"}', '{"header":{"member_id":"8"},"leader":"7"}'],
    ['its metrics', 'etcd_server_is_leader 1\n', 'etcd_server_is_leader 0\n'],
  ])('reports its leader in %s', async (_, leads, follows) => {
    const lab = fakeLab(STACKED);
    members(lab, (host) => (host === 'cp-3' ? leads : follows));
    expect(await findEtcdLeader(lab)).toBe('cp-3');
    members(lab, () => follows);
    expect(await findEtcdLeader(lab)).toBeUndefined();
  });

  test('is not reported as unhealthy on a host without curl', async () => {
    const lab = fakeLab(STACKED);
    for (const host of lab.hosts) host.when('sh -c', { exitCode: 127, stderr: 'curl is missing' });
    await expect(healthyEtcdEndpoints(lab)).rejects.toThrow('curl is missing');
  });

  test('provides credentials from any host that has them', async () => {
    const lab = fakeLab(STACKED);
    expect(await readEtcdCredentials(lab)).toBeUndefined();
    for (const [path, text] of Object.entries({ ca: 'CA', client: 'CERT' })) {
      await lab.host('cp-2').upload(`/pki/etcd/${path}.crt`, text);
    }
    await lab.host('cp-2').upload('/pki/etcd/client.key', 'KEY');
    expect(await readEtcdCredentials(lab)).toEqual({ caPem: 'CA', certPem: 'CERT', keyPem: 'KEY' });
    expect(await readEtcdCredentials(fakeLab(TOPOLOGY))).toBeUndefined();
  });

  test('counts as reachable if it only rejects the missing certificate', async () => {
    const lab = fakeLab(STACKED);
    lab.observer.when('curl', { exitCode: 56 });
    lab.observer.when((argv) => argv.at(-1)?.includes('10.10.102.92') === true, { exitCode: 7 });
    expect(await findUnreachableEtcdMembers(lab)).toEqual(['cp-2']);
  });
});

describe('keepalived', () => {
  test('has no instances if it does not manage the VIP', async () => {
    const { cluster } = await clusterOn(BALANCED);
    expect(await cluster.vrrpInstances()).toEqual([]);
    expect(preferredVipHolder(BALANCED).name).toBe('cp-1');
  });

  test('is read from its discovered configuration, with the content of its check script', async () => {
    const { lab, cluster } = await clusterOn(STACKED);
    for (const { name } of cluster.masters) {
      const conf = `vrrp_script check {\n script "/etc/ha/check.sh 1"\n interval 2\n}
vrrp_instance API {\n interface ens3\n virtual_router_id 7\n priority 100\n virtual_ipaddress { ${STACKED.vip.address} }\n track_script { check }\n}\n`;
      lab.host(name).when('sh -s /etc/ha/keepalived.conf', { stdout: conf });
      lab
        .host(name)
        .when('sh -c', ({ argv }) => ({ stdout: `yes\nno\n#!/bin/sh\n# ${argv.at(-1) ?? ''}\n` }));
    }
    const [first] = await cluster.vrrpInstances();
    expect(first?.trackScripts[0]).toMatchObject({ content: '#!/bin/sh\n# /etc/ha/check.sh\n' });
  });

  test.each([
    ['a binary', '\u007FELF\0', 0o755, [false, undefined]],
    ['a script', '#!/bin/sh\n', 0o755, [true, undefined]],
    ['a script without a mode', '#!/bin/sh\n', 0o644, [true, 'not executable']],
    ['a script with CRLF', '#!/bin/sh\r\n', 0o755, [true, 'carriage return']],
    ['a script with a byte order mark', '\uFEFF#!/bin/sh\n', 0o755, [true, 'byte order mark']],
    ['a script without #! that keepalived has not complained about', 'true\n', 0o755, [false, undefined]],
  ])('reads %s', async (_, text, mode, expected) => {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-check-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const command = join(folder, 'check');
    writeFileSync(command, text, { mode });
    const host = (await clusterOn(STACKED)).lab.host('cp-1');
    host.when('sh -c', ({ argv }) => ({ stdout: execFileSync('sh', argv.slice(1), { encoding: 'utf8' }) }));
    const instances = STACKED_INSTANCES.map((one) => ({
      ...one,
      trackScripts: [{ name: 'api', command, intervalS: 1, timeoutS: 1, weight: 0, fall: 1, rise: 1 }],
    }));
    const [script] = (await loadTrackScriptContents(host, instances))[0]?.trackScripts ?? [];
    expect([script?.content === text, script?.cannotStart]).toEqual(expected);
  });
});

test('apiservers are recognised by the certificates that they use, or not at all', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-certificates-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = '/etc/kubernetes/ssl/apiserver.crt';
  const hosts = STACKED.hosts.map((host) =>
    host.roles.includes('master') ? { ...host, apiserverCertificate: path } : host,
  );
  const { lab, cluster } = await clusterOn({ ...STACKED, hosts });
  for (const { name } of cluster.masters) {
    expect(await cluster.apiserverFingerprints()).toBeUndefined();
    lab.host(name).files.set(path, {
      content: Buffer.from((await makeCertificate(folder, name)).cert),
      mode: 0o644,
    });
  }
  expect(Object.values((await cluster.apiserverFingerprints()) ?? {})).toEqual(['cp-1', 'cp-2', 'cp-3']);
});

test('leaders are identified by the hostnames of the masters', async () => {
  const { lab, cluster } = await clusterOn(STACKED);
  lab.host('cp-1').when('uname -n', { stdout: 'cp-1.rack7.test\n' });
  lab.host('cp-2').when('uname -n', { stdout: 'cp-2\n' });
  lab.host('cp-3').when('uname -n', { exitCode: 255 });
  expect(await cluster.hostsByHostname()).toEqual({ 'cp-1.rack7.test': 'cp-1', 'cp-2': 'cp-2' });
  lab.host('cp-3').when('uname -n', { stdout: 'node-c\n' });
  expect(await cluster.hostsByHostname()).toMatchObject({ 'node-c': 'cp-3' });
  const own = await clusterOn(TOPOLOGY);
  expect(await own.cluster.hostsByHostname()).toEqual({});
});

describe('steady state', () => {
  const demandsOn = async (topology: DescribedTopology): Promise<string[]> => {
    const { cluster } = await clusterOn(topology);
    return (await inspectSteadyState(cluster)).findings.map((line) => line.split(':')[0] ?? '');
  };

  test('has no conditions for a missing workload or keepalived', async () => {
    const whole = await demandsOn(TOPOLOGY);
    const stacked = await demandsOn(STACKED);
    const balanced = await demandsOn(BALANCED);
    expect(whole.filter((name) => !stacked.includes(name))).toEqual([
      'logapi answers on every node',
      'all logapi replicas available',
    ]);
    expect(stacked.filter((name) => !balanced.includes(name))).toEqual([
      'VIP on the preferred master alone',
      'every host sends to the holder of the VIP',
      'keepalived runs on every master',
    ]);
    expect(balanced).toContain('API answers through the VIP');
  });

  test('reports that control-plane pods are not checked if there are none', async () => {
    const { cluster } = await clusterOn(BALANCED);
    const none = { ready: [], notReady: [], containers: new Map() };
    const noPods = { controlPlanePods: () => Promise.resolve(none) };
    const { findings } = await inspectSteadyState(Object.assign(cluster, noPods));
    expect(findings).toContain(
      'control-plane pods of every master Ready: not checked, no master runs its control plane as static pods',
    );
  });
});
