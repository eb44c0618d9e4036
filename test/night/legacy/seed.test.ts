// Installs a cluster on five systemd hosts as in chapter 3 of the design document. Checks the commands against the plan, the repairs of
// known errors, and that a second run changes nothing.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { readCreationMarker } from '../../../harness/lab/build/marker.ts';
import { ensureImages, logapiImageArchives } from '../../../harness/lab/images/index.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { ContainersProvider } from '../../../harness/lab/providers/containers/containers.ts';
import {
  type BundleFolder,
  openBundle,
  withAddedImages,
} from '../../../harness/lab/v1.4.5/install/bundle-folder.ts';
import { installV145OnHosts, type V145InstallResult } from '../../../harness/lab/v1.4.5/install/create.ts';
import { planV145ForBundle } from '../../../harness/lab/v1.4.5/install/plan.ts';
import { type V145InstallPlan, parseJoinToken } from '../../../harness/lab/v1.4.5/plan/plan.ts';
import { requireDescribedTopology } from '../../../harness/domain/topology/topology.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { type ProgressListener, silentProgress } from '../../../harness/util/progress.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { compareWithPlan } from './compare.ts';
import { overSsh } from './over-ssh.ts';
import { type RecordedHost, recordedLab } from './recorder.ts';

const docker = new Docker();
const [MASTER1, MASTER2] = ['10-10-102-91.master', '10-10-102-92.master'];
const ETCD_CONTAINER = 'docker run -d --net=host gcr.io/google_containers/etcd-amd64:2.2.5';

const IMAGE_OPTIONS = {
  docker,
  profile: DEFAULT_PROFILE,
  logDir: join(tmpdir(), 'holdfast-test-images'),
  progress: silentProgress,
};

async function newProvider(): Promise<ContainersProvider> {
  const images = await ensureImages({ ...IMAGE_OPTIONS, host: 'rpm-host' });
  return new ContainersProvider({ docker, images });
}

/** Provokes the known errors: firewalld on every host, leftover files and a running etcd on the first master. */
async function provokeErrors(lab: Testbed): Promise<void> {
  await Promise.all(lab.hosts.map((host) => host.run(['systemctl', 'enable', '--now', 'firewalld'])));
  const leftovers = 'mkdir -p /etc/kubernetes /var/lib/etcd/member; echo left > /etc/kubernetes/kubelet.conf';
  await lab.host(MASTER1).run(['sh', '-c', leftovers]);
}

/** What a restart of keepalived does now and then: the second master holds the VIP, and its kubelet connects from that address. */
async function lendVip(lab: Testbed): Promise<void> {
  const vip = lab.descriptor.topology.vip.address;
  const connect = `until ip address | grep -qF ' ${vip}/'; do sleep 0.2; done
systemctl restart kubelet
until ss -tnp src ${vip} | grep -q kubelet; do sleep 0.2; done`;
  await lab.host(MASTER1).run(['systemctl', 'stop', 'keepalived']);
  await lab.host(MASTER2).run(['sh', '-c', connect], { timeoutMs: 40_000 });
  await lab.host(MASTER1).run(['systemctl', 'start', 'keepalived']);
}

// run.test.ts installs through docker exec.
describe('over SSH', () => {
  const runId = newRunId(new Date());
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-legacy-'));
  /** Reached through docker exec, for the checks of the test. */
  let lab: Testbed;
  /** The same hosts, reached over SSH. */
  let target: Testbed;
  let recorded: { lab: Testbed; hosts: readonly RecordedHost[] };
  let bundle: BundleFolder;
  let plan: V145InstallPlan;
  let cluster: V145InstallResult;
  const outputLines: string[] = [];
  const progress: ProgressListener = {
    ...silentProgress,
    output: (step, line) => outputLines.push(`${step}: ${line}`),
  };
  const shell = async (host: string, script: string): Promise<string> =>
    (await lab.host(host).run(['sh', '-c', script])).stdout.trim();

  beforeAll(async () => {
    const provider = await newProvider();
    lab = await provider.provision({
      topology: loadTopology('reference').topology,
      runId,
      progress: silentProgress,
    });
    bundle = withAddedImages(
      await openBundle(process.env.HOLDFAST_BUNDLE ?? ''),
      await logapiImageArchives(IMAGE_OPTIONS),
    );
    plan = await planV145ForBundle(requireDescribedTopology(lab.descriptor.topology), {}, bundle);
    target = await overSsh(lab, folder);
    await provokeErrors(lab);
    recorded = recordedLab(target, async (host, action) => {
      if (host === MASTER1 && action.includes('docker load -i $tar\ndone'))
        await lab.host(host).run(ETCD_CONTAINER.split(' '));
      if (host === MASTER1 && action.includes('systemctl restart rsyslog')) await lendVip(lab);
    });
    cluster = await installV145OnHosts({ lab: recorded.lab, plan, bundle, progress }).catch(
      (thrown: unknown) => {
        process.stderr.write(`${outputLines.slice(-40).join('\n')}\n`);
        throw thrown;
      },
    );
  });
  afterAll(async () => {
    await (await newProvider()).destroy(runId);
    rmSync(folder, { recursive: true, force: true });
  });

  test('every host runs exactly its planned actions, in order', async () => {
    const token = parseJoinToken(await shell(MASTER1, 'cat /root/kubeadm-init.log')) ?? '';
    expect(token).toMatch(/^[0-9a-f]{6}\.[0-9a-f]{16}$/);
    for (const { name, log } of recorded.hosts) {
      const { deviations, compared } = compareWithPlan(log, name, plan, { bundle, token });
      expect(deviations, name).toEqual([]);
      expect(compared, name).toBeGreaterThan(30);
    }
    // The steps follow the rows of the plan, and the comparison detects a missing action.
    expect(cluster.steps.map(({ name }) => name)).toEqual(
      plan.rows.map(({ row }) => `${row.chapter} ${row.id}`),
    );
    const [first] = recorded.hosts;
    const without = (first?.log ?? []).filter(({ action }) => !action.startsWith('ifconfig'));
    expect(compareWithPlan(without, MASTER1, plan, { bundle, token }).deviations).not.toEqual([]);
  });

  test('no kubelet waits on a connection from a VIP that its host has lost', async () => {
    const { address } = lab.descriptor.topology.vip;
    expect(await shell(MASTER2, `ss -tnp src ${address}`)).not.toContain('kubelet');
  });

  test('every known error is reported and repaired once, as the design document describes', () => {
    expect(cluster.repairs.map(({ row }) => row).toSorted()).toEqual([
      'repair-etcd-not-empty',
      'repair-kubernetes-not-empty',
      'repair-no-route',
      'repair-port-in-use',
    ]);
    const commands = (row: string): readonly string[] =>
      cluster.repairs.find((one) => one.row === row)?.commands ?? [];
    expect(commands('repair-kubernetes-not-empty')).toEqual([`${MASTER1}: rm -rf /etc/kubernetes`]);
    expect(commands('repair-etcd-not-empty')).toEqual([`${MASTER1}: rm -rf /var/lib/etcd`]);
    expect(commands('repair-port-in-use')).toEqual([
      `${MASTER1}: docker ps -aq --filter ancestor=$(docker images -q gcr.io/google_containers/etcd-amd64) | xargs -r docker rm -f`,
      `${MASTER1}: docker rmi $(docker images -q gcr.io/google_containers/etcd-amd64)`,
    ]);
    expect(commands('repair-no-route')).toEqual(
      lab.hosts.flatMap(({ name }) =>
        ['setenforce 0', 'systemctl stop firewalld', 'systemctl disable firewalld'].map(
          (one) => `${name}: ${one}`,
        ),
      ),
    );
    expect(cluster.repairs.find(({ row }) => row === 'repair-no-route')?.said).toMatch(
      /^<node\/discovery> failed to request cluster info, will try again: \[Get "?http:.*:9898: (getsockopt|connect): no route to host\]$/,
    );
    expect(outputLines.filter((line) => line.includes('applying the repair from chapter'))).toHaveLength(4);
  });

  test('the hosts are configured as the design document describes', async () => {
    const { vip, hosts } = lab.descriptor.topology;
    await waitFor('the VIP on the first master', { timeoutMs: 20_000 }, async () => {
      const addresses = await shell(MASTER1, 'ip -4 -o addr show dev eth0');
      return addresses.includes(` ${vip.address}/24 `) ? { done: undefined } : { missing: addresses };
    });
    expect(await shell(MASTER1, 'kubectl get nodes')).toMatch(/(.*Ready.*\n?){5}/);
    for (const [role, count] of [
      ['master', 3],
      ['node', 2],
    ] as const) {
      const labelled = await shell(MASTER1, `kubectl get nodes -l kubeadm.alpha.kubernetes.io/role=${role}`);
      expect(labelled.split('\n')).toHaveLength(count + 1);
    }
    const dns = await shell(MASTER1, 'kubectl get deployment kube-dns -n kube-system -o yaml');
    expect(dns).toContain('kubeadm.alpha.kubernetes.io/role: master');
    expect(dns).toContain('replicas: 3');
    for (const { name, roles } of hosts) {
      expect(
        await shell(name, "tr '\\0' ' ' < /proc/$(systemctl show -P MainPID kubelet)/cmdline"),
      ).toContain('--cluster-dns=10.0.0.10 --cluster-domain=cluster.local');
      expect(await shell(name, 'iptables -S | grep -c STAND-IN-FIREWALLD || true')).toBe('0');
      if (!roles.includes('master')) continue;
      expect(await shell(name, 'cat /etc/kubernetes/manifests/kube-scheduler.json')).toContain(
        '"--leader-elect"',
      );
      // The log is redirected after the last start of keepalived, so the file appears with the next log message.
      await shell(name, 'kill -HUP "$(systemctl show -P MainPID keepalived)"');
      await waitFor(`a log of keepalived on ${name}`, { timeoutMs: 20_000 }, async () => {
        const log = await shell(name, 'cat /var/log/keepalived.log || true');
        return log.includes('Keepalived') ? { done: undefined } : { missing: log };
      });
      expect(await shell(name, 'systemctl is-enabled keepalived')).toBe('enabled');
    }
    expect(await readCreationMarker(target)).toBe('v1.4.5');
  });

  test('a second installation repeats no completed step and repairs nothing', async () => {
    const again = recordedLab(target, () => Promise.resolve());
    const { repairs } = await installV145OnHosts({ lab: again.lab, plan, bundle, progress: silentProgress });
    expect(repairs).toEqual([]);
    const actions = again.hosts.flatMap(({ log }) => log.map(({ action }) => action));
    expect(
      actions.filter((action) =>
        /^(kubeadm|bring|yum|ifconfig|kubectl (label|delete))|localinstall/.test(action),
      ),
    ).toEqual([]);
    expect(await shell(MASTER1, 'grep -c " 10-10-103-97.node$" /etc/hosts')).toMatch(/^[12]$/);
  });
});
