// A lab's host on cgroup v2, which this machine may not have: its image runs on a kernel of its own, started by runc as the engine would.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { FaultParams } from '../../../harness/faults/fault.ts';
import type { FaultName } from '../../../harness/faults/index.ts';
import { runLocal } from '../../../harness/hosts/local.ts';
import { testImages } from '../../lab/hosts/test-images.ts';
import { commandsOf } from '../power/fault.ts';
import { DISK, makeDisk, runUntilPowerCut } from '../power/machine.ts';

const BOOTS = 8;
const MACHINE = { memoryMiB: 1536, timeoutMs: 1_500_000 };
const CAPABILITIES =
  `CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP NET_BIND_SERVICE NET_ADMIN NET_RAW
SYS_CHROOT SYS_PTRACE SYS_ADMIN SYS_RESOURCE MKNOD AUDIT_WRITE SETFCAP SYSLOG`
    .split(/\s/)
    .map((name) => `CAP_${name}`);
const mount = (type: string, destination: string): object => ({ type, source: type, destination });

const CONTAINER = {
  ociVersion: '1.0.2',
  hostname: 'host',
  root: { path: 'root' },
  process: {
    args: ['/usr/local/sbin/entrypoint', '/sbin/init'],
    cwd: '/',
    env: ['PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin', 'container=docker'],
    capabilities: { bounding: CAPABILITIES, effective: CAPABILITIES, permitted: CAPABILITIES },
  },
  mounts: [
    ...[mount('proc', '/proc'), mount('tmpfs', '/dev'), mount('devpts', '/dev/pts'), mount('sysfs', '/sys')],
    ...[mount('cgroup', '/sys/fs/cgroup'), mount('tmpfs', '/run')],
    // kubelet needs a clock speed, which this kernel does not report.
    { ...mount('bind', '/proc/cpuinfo'), source: 'root/cpuinfo', options: ['bind'] },
  ],
  linux: {
    cgroupsPath: '/host',
    namespaces: ['pid', 'network', 'ipc', 'uts', 'mount', 'cgroup'].map((type) => ({ type })),
    devices: [{ path: '/dev/kmsg', type: 'c', major: 1, minor: 11 }],
    resources: { devices: [{ allow: true, access: 'rwm' }] },
  },
};

/** A kubelet without a cluster. */
const FILES = {
  cpuinfo: 'processor : 0\ncpu MHz : 1000.0\n',
  'var/lib/kubelet/config.yaml': JSON.stringify({
    ...{
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      cgroupDriver: 'cgroupfs',
    },
    ...{ authentication: { webhook: { enabled: false } }, authorization: { mode: 'AlwaysAllow' } },
  }),
  'etc/systemd/system/kubelet.service.d/10-kubeadm.conf':
    '[Service]\nExecStart=\nExecStart=/usr/bin/kubelet --config /var/lib/kubelet/config.yaml\n',
};

/**
 * `boot <seconds>` starts commands all through the boot, and prints whether kubelet has made the groups of its pods, with their controllers.
 * The dangerous ones come after systemd has emptied the root group, and before it hands the controllers down.
 */
const PREPARE = `mount -t sysfs sysfs /sys
mount -t cgroup2 -o nsdelegate cgroup2 /sys/fs/cgroup
mount -t tmpfs tmpfs /run
cd ${DISK}
cp /usr/lib/uml/modules/*/kernel/fs/overlayfs/overlay.ko root/
chroot root insmod /overlay.ko
command_that_stays() { runc exec --detach host sleep 3600 < /dev/null > /dev/null 2>&1; }
boot() {
  runc create host < /dev/null > /run/log 2>&1 || { cat /run/log; exit 1; }
  command_that_stays
  runc start host
  for _ in $(seq 12); do command_that_stays; done
  for _ in $(seq "$1"); do
    if grep -qsw memory /sys/fs/cgroup/host/kubepods/besteffort/cgroup.controllers; then
      runc exec host systemctl is-active kubelet
      return
    fi
    sleep 1
  done
  echo 'no kubelet'
}`;

const folder = mkdtempSync(join(tmpdir(), 'holdfast-cgroup-v2-'));
afterAll(() => rmSync(folder, { recursive: true }));

beforeAll(async () => {
  const [content, root] = [join(folder, 'content'), join(folder, 'content/root')];
  mkdirSync(root, { recursive: true });
  const container = await new Docker().createContainer({ Image: (await testImages()).host });
  try {
    await runLocal(['sh', '-ec', `docker export ${container.id} | tar -x -C ${root}`], {
      timeoutMs: 600_000,
    });
  } finally {
    await container.remove({ v: true });
  }
  for (const [path, text] of Object.entries(FILES)) writeFileSync(join(root, path), text);
  writeFileSync(join(content, 'config.json'), JSON.stringify(CONTAINER));
  await makeDisk(folder, 4096, content);
  rmSync(content, { recursive: true });
});

async function linesOf(script: string): Promise<readonly string[]> {
  return (await runUntilPowerCut(folder, `${PREPARE}\n${script}\nsync`, MACHINE)).split('\n');
}

test(`kubelet starts in each of ${BOOTS} boots, and not if the root group keeps its processes`, async () => {
  const step = 'root/usr/local/sbin/empty-root-cgroup';
  const lines = await linesOf(`for _ in $(seq ${BOOTS}); do boot 120; runc delete --force host; done
mount --bind /bin/true ${step}
boot 40`);
  expect(lines).toEqual([...Array<string>(BOOTS).fill('active'), 'no kubelet']);
});

test.each<[FaultName, FaultParams, string, RegExp]>([
  ['cpu-hog', { loops: 2, cores: 0.5 }, 'cpu.max', /^50000 100000$/],
  ['memory-pressure', { kills: 'hog', leftMiB: 48, hogMiB: 256 }, 'memory.max', /^\d+$/],
])('%s limits the host until it is undone', async (name, params, file, limited) => {
  writeFileSync(join(folder, 'inject'), await commandsOf(name, params));
  const limit = `cat /sys/fs/cgroup/host/${file}`;
  const [, before, during, kills, after] = await linesOf(`boot 120
${limit}
cp ${folder}/inject root/inject
runc exec host sh -eu /inject > /run/log 2>&1 || { cat /run/log; exit 1; }
${limit}
grep '^oom_kill ' /sys/fs/cgroup/host/memory.events
runc exec host sh /var/lib/holdfast/undo/${name}-1.sh
${limit}`);
  expect([before, during, after]).toEqual([
    expect.stringMatching(/^max/),
    expect.stringMatching(limited),
    before,
  ]);
  expect(kills !== 'oom_kill 0').toBe(name === 'memory-pressure');
});
