// A power cut of a container is silent, and loses what was not synced. test/night/machines/real-faults holds that against a machine.
import { existsSync } from 'node:fs';
import Docker from 'dockerode';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { FaultCall } from '../../../harness/faults/fault.ts';
import { cpuHog } from '../../../harness/faults/machine/cpu-hog.ts';
import { powerOff } from '../../../harness/faults/machine/power-off.ts';
import { capturePacketsWhile } from '../../../harness/faults/network/capture.ts';
import type { Power } from '../../../harness/hosts/host.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { ContainersProvider } from '../../../harness/lab/providers/containers/containers.ts';
import { containerName, labelFilter } from '../../../harness/lab/providers/containers/labels.ts';
import { preparePowerCut } from '../../../harness/lab/providers/containers/power-cut.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { TWO_HOSTS } from '../../support/hosts/two-hosts.ts';
import { testImages } from './test-images.ts';

const TARGET = '10-10-103-96.node';
const LIMIT = { timeoutMs: 60_000, intervalMs: 200 };
const docker = new Docker();
const runId = newRunId(new Date());

describe('a host in a container', () => {
  let provider: ContainersProvider;
  let lab: Testbed;
  let cuts = 0;

  const shell = async (script: string): Promise<string> =>
    (await lab.host(TARGET).run(['sh', '-euc', script])).stdout.trim();
  const callOn = (testbed: Testbed): FaultCall => {
    const { topology } = testbed.descriptor;
    return { testbed, topology, targets: [TARGET], params: {}, id: `cut-${cuts}`, limitMs: 120_000 };
  };

  /** Starts etcd, whose port the fault also uses for its idle connection. */
  async function startEtcd(flags = ''): Promise<void> {
    const urls = '--listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://127.0.0.1:2379';
    await shell(`systemd-run --quiet etcd --data-dir /var/data ${urls} ${flags}`);
    await waitFor('etcd', LIMIT, async () => ({ done: await shell('etcdctl endpoint health') }));
    // The first connection starts the observer's tunnel, which in a run is long since open.
    (await lab.observer.dial(lab.host(TARGET).address, 2379)).destroy();
  }

  beforeAll(async () => {
    provider = new ContainersProvider({ docker, images: await testImages() });
    lab = await provider.provision({ topology: TWO_HOSTS, runId, progress: silentProgress });
  });
  // As in a run, no ID is used twice: a disarmed watchdog would delete the files of its successor.
  beforeEach(() => void (cuts += 1));
  afterEach(() => powerOff.heal(callOn(lab)));
  afterAll(() => provider.destroy(runId));

  test('a host closes no connection and sends no packet, also if it was frozen', async () => {
    await startEtcd();
    await shell('printf synced > /var/file; sync --file-system /var; printf ", unsynced" >> /var/file');
    await lab.power(TARGET).freeze();
    const { observer } = lab;
    const { address } = lab.host(TARGET);
    const capture = (filter: string, during: () => Promise<unknown>): Promise<readonly string[]> =>
      capturePacketsWhile(
        observer,
        { address: observer.address, filter: `src ${address} and ${filter}` },
        during,
      ).then((lines) => lines.filter((line) => line.includes(address)));
    const ends = await capture('src port 2379 and tcp[tcpflags] & (tcp-fin | tcp-rst) != 0', async () => {
      expect(await powerOff.inject(callOn(lab))).toMatchObject({
        evidence: [{ witness: 'idle connection from the observer', holds: true }],
        caveats: [],
      });
    });
    expect(ends).toEqual([]);
    const knock = `arping -c1 -w1 -Ieth0 ${address} & curl -sm1 ${address}:1 & wait`;
    expect(await capture('(ip or arp)', () => observer.run(['sh', '-c', knock]))).toEqual([]);
    await lab.power(TARGET).on();
    expect(await shell('cat /var/file')).toBe('synced');
  });

  test('the evidence notices a cut that closes connections', async () => {
    await startEtcd();
    const real = lab.power(TARGET);
    const off = async (): Promise<void> =>
      void (await docker.getContainer(containerName(runId, TARGET)).kill());
    const gentle = { ...lab, power: () => ({ off, state: () => real.state() }) as Power };
    expect(await powerOff.inject(callOn(gentle))).toMatchObject({ evidence: [{ holds: false }] });
  });

  test('a cut that is given up, as when holdfast is killed, leaves the host as it was', async () => {
    (await lab.power(TARGET).prepareCut?.())?.cancel();
    await waitFor('the end of the helper', LIMIT, async () => {
      const { length } = await docker.listContainers({ all: true, filters: labelFilter(runId) });
      return length === 3 ? { done: true } : { missing: `${length} containers` };
    });
    await shell(`touch /var/file; ping -c1 -W5 ${lab.observer.address}`);
  });

  test('a cut that has begun switches even a frozen host off without holdfast', async () => {
    const power = lab.power(TARGET);
    await power.freeze();
    const inspect = (name: string) => docker.getContainer(containerName(runId, name)).inspect();
    const prepared = await preparePowerCut(docker, await inspect(TARGET), (await inspect('observer')).Image);
    await prepared.cut();
    await expect.poll(() => power.state(), { timeout: 30_000 }).toBe('off');
  });

  test.each([
    ['--unsafe-no-fsync', 'none'],
    ['--log-level=info', 'all'],
  ])('etcd %s keeps %s of its last writes', { tags: ['night'] }, async (flag, kept) => {
    await shell('pkill -KILL -x etcd || true; rm -rf /var/data');
    await startEtcd(flag);
    await shell(
      'etcdctl put old 1; sync --file-system /var; for key in $(seq 10); do etcdctl put new-$key 1; done',
    );
    await powerOff.inject(callOn(lab));
    await lab.power(TARGET).on();
    await startEtcd();
    const keys = (await shell('etcdctl get --prefix --keys-only ""')).split(/\s+/);
    expect(keys).toContain('old');
    expect(keys).toHaveLength(kept === 'all' ? 11 : 1);
  });

  test(
    'a host without a disk of its own keeps unsynced writes, and the fault says so',
    { tags: ['night'] },
    async () => {
      await startEtcd();
      await shell('mount -t tmpfs none /var');
      expect((await powerOff.inject(callOn(lab))).caveats).toEqual([
        `${TARGET} kept the writes that it had not synced: it has no disk of its own, for lack of loop devices`,
      ]);
    },
  );

  test(
    'cpu-hog goes below the CPU limit of a pod, and restores that limit',
    { tags: ['night'] },
    async () => {
      await shell('systemd-run --quiet --unit=limited --property=CPUQuota=50% sleep 600');
      const quota = `cd /sys/fs/cgroup; cat cpu/system.slice/limited.service/cpu.cfs_quota_us || cat system.slice/limited.service/cpu.max`;
      const call = { ...callOn(lab), params: { loops: 1, cores: 0.05 } };
      await cpuHog.inject(call);
      await cpuHog.heal(call);
      expect(await shell(quota)).toMatch(/^50000\b/);
    },
  );

  // With cgroup v2, a frozen process can be killed.
  test.runIf(existsSync('/sys/fs/cgroup/freezer'))(
    'a frozen cgroup inside a host prevents neither its power cut nor its removal',
    async () => {
      const freeze = `cd /sys/fs/cgroup/freezer; mkdir -p inner; sleep 600 > /dev/null 2>&1 &
echo $! > inner/cgroup.procs; echo FROZEN > inner/freezer.state`;
      await shell(freeze);
      await lab.power(TARGET).off();
      expect(await lab.power(TARGET).state()).toBe('off');
      await lab.power(TARGET).on();
      const other = await provider.provision({
        topology: TWO_HOSTS,
        runId: newRunId(new Date()),
        progress: silentProgress,
      });
      await other.host(TARGET).run(['sh', '-euc', freeze]);
      await provider.destroy(other.descriptor.runId);
      expect(
        await docker.listContainers({ all: true, filters: labelFilter(other.descriptor.runId) }),
      ).toEqual([]);
    },
  );
});
