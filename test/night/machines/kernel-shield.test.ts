// A host and its pods cannot change the kernel, the swap or the clock of its machine. The machine is an emulated one, so that a failure harms nothing.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import { DockerExecHost } from '../../../harness/hosts/docker/docker-exec.ts';
import type { Host } from '../../../harness/hosts/host.ts';
import { waitForSystemd } from '../../../harness/hosts/systemd.ts';
import { hostContainerOptions } from '../../../harness/lab/providers/containers/host-container.ts';
import { createLabNetwork } from '../../../harness/lab/providers/containers/lab-network.ts';
import { removeLab } from '../../../harness/lab/providers/containers/remove-lab.ts';
import { readMachineFacts } from '../../../harness/lab/providers/engine/machine-facts.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { runPrivileged } from '../../support/hosts/privileged-container.ts';
import { EmulatedMachine } from './emulated-machine.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-shield-'));
const machine = new EmulatedMachine(folder, 'host-system');
const WRAPPERS = join(import.meta.dirname, '../../../fixtures/images/server/root/usr/local/sbin');
const STATE_SCRIPT = `cut -f 1 /proc/swaps; date +%Y; grep -c '^dummy ' /proc/modules; cd /proc/sys
cat kernel/random/boot_id kernel/panic kernel/pid_max vm/swappiness vm/max_map_count fs/file-max net/core/rmem_max
cat kernel/unprivileged_bpf_disabled /sys/module/nf_conntrack/parameters/hashsize
cat net/netfilter/nf_conntrack_max /sys/kernel/mm/transparent_hugepage/enabled /sys/block/vda/queue/read_ahead_kb; true`;

/** Boots one host as the provider does. The provider itself would use this machine's engine, which testcontainers has already found. */
async function bootHost(reference: string): Promise<Host> {
  const docker = new Docker({ socketPath: machine.socket });
  const facts = await readMachineFacts(docker, reference);
  const { topology } = loadTopology('single', 'lab');
  const [plan] = topology.hosts;
  if (!facts || !plan) throw new Error('the emulated machine cannot be read');
  const lab = await createLabNetwork(docker, { topology, runId: 'shield', progress: silentProgress }, facts);
  const image = { reference, command: ['/usr/local/sbin/entrypoint', '/sbin/init'] };
  const container = await docker.createContainer(hostContainerOptions(lab, plan, image, facts));
  await container.start();
  const host = new DockerExecHost({
    docker,
    name: plan.name,
    address: plan.address,
    container: container.id,
  });
  await waitForSystemd(host, { timeoutMs: 180_000 }).catch(async (thrown: unknown) => {
    throw new Error(await machine.run(`docker logs ${container.id} 2>&1`), { cause: thrown });
  });
  return host;
}

describe('a host on an emulated machine', () => {
  let host: Host;
  let before: string;
  const onHost = async (script: string): Promise<string> =>
    (await host.run(['sh', '-ec', script])).stdout.trim();

  beforeAll(async () => {
    await machine.start();
    host = await bootHost(
      await machine.run('docker images --format {{.Repository}}:{{.Tag}} holdfast/host-system'),
    );
    before = await machine.run(STATE_SCRIPT);
    expect(before).toContain('/dev/vdb');
  });

  afterAll(async () => {
    await machine.stop();
    rmSync(folder, { recursive: true });
  });

  test.each([
    'swapoff -a; test "$(wc -l < /proc/swaps)" = 1',
    'mknod /dev/vdb b $(tr : " " < /sys/block/vdb/dev); swapoff /dev/vdb',
    'sysctl -w kernel.panic=7 kernel.pid_max=99999 vm.swappiness=7 fs.file-max=777777; test $(sysctl -n vm.swappiness) = 7',
    'sysctl -w net.netfilter.nf_conntrack_max=7777; echo 3 > /proc/sys/vm/drop_caches',
    'mkdir -p /usr/local/lib/sysctl.d; echo vm.max_map_count=77777 > /root/linked; ln -s /root/linked /usr/local/lib/sysctl.d/own.conf; /lib/systemd/systemd-sysctl',
    'echo "w /sys/kernel/mm/transparent_hugepage/enabled - - - - never" | systemd-tmpfiles --create -',
    '! echo 4 > /sys/block/vda/queue/read_ahead_kb',
    'test -z "$(sysctl -qw net.netfilter.nf_conntrack_max=8888 net.netfilter.nf_conntrack_buckets=8192 2>&1)"',
    'modprobe dummy',
    'date --set 2001-01-01',
    'echo b > /proc/sysrq-trigger',
  ])('%s', async (script) => {
    await onHost(script);
    expect(await machine.run(STATE_SCRIPT)).toBe(before);
  });

  test.each([
    'sysctl -w kernel.unprivileged_bpf_disabled=1 vm.max_map_count=88888; test $(sysctl -n vm.max_map_count) = 88888',
    'echo never > /sys/kernel/mm/transparent_hugepage/enabled; echo 4096 > /sys/module/nf_conntrack/parameters/hashsize',
    '! echo 4 > /sys/block/vda/queue/read_ahead_kb',
    'echo b > /proc/sysrq-trigger',
  ])('in a privileged container: %s', async (script) => {
    await runPrivileged(host, script);
    expect(await machine.run(STATE_SCRIPT)).toBe(before);
  });

  test('with the wrappers of an installer, also what the kernel refuses succeeds', async () => {
    for (const name of ['modprobe', 'lsmod', 'sysctl', 'timedatectl', 'hwclock'])
      await host.upload(`/usr/local/sbin/${name}`, readFileSync(join(WRAPPERS, name)), { mode: 0o755 });
    await onHost(
      'sysctl -w net.core.rmem_max=7777777; timedatectl set-ntp true; hwclock --systohc; modprobe ip_vs_made_up',
    );
    expect(await onHost('lsmod')).toMatch(/^ip_vs_made_up /m);
    await expect(onHost('sysctl -w net.ipv4.ip_forward=maybe')).rejects.toThrow('Invalid argument');
    expect(await machine.run(STATE_SCRIPT)).toBe(before);
  });

  test('reboot ends only the host, with an exit code from which Docker can restart it', async () => {
    await onHost('reboot').catch(() => undefined);
    expect(Number(await machine.run(`docker wait holdfast-shield-${host.name}`))).toBeGreaterThan(0);
    expect(await machine.run(STATE_SCRIPT)).toBe(before);
  });

  test('a setting that has changed all the same is named when the lab ends', async () => {
    await machine.run('sysctl -w vm.swappiness=7');
    const notes: string[] = [];
    await removeLab(new Docker({ socketPath: machine.socket }), 'shield', (text) => notes.push(text));
    expect(notes).toEqual([expect.stringContaining('pod: /proc/sys/vm/swappiness was 60 and is 7. ')]);
  });
});
