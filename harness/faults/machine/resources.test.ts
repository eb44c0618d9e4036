// Checks the text of the fault scripts without running them. test/night/undo runs them on real hosts.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { etcdDataLost } from '../etcd/etcd-data-lost.ts';
import { etcdDefragment } from '../etcd/etcd-defragment.ts';
import { etcdFull } from '../etcd/etcd-full.ts';
import type { Fault, FaultCall, FaultParams } from '../fault.ts';
import { resolveFaultParams } from '../parameters.ts';
import { clockStep } from './clock-step.ts';
import { cpuHog } from './cpu-hog.ts';
import { diskFull } from './disk-full.ts';
import { diskSlow } from './disk-slow.ts';
import { memoryPressure } from './memory-pressure.ts';

/** For a busy machine. */
const LIMIT = { timeout: 90_000 };
const MEMBER = '10-10-103-96.node';
const THIRD = '10-10-103-98.etcd';
const THREE_ETCD: DescribedTopology = {
  ...TOPOLOGY,
  hosts: [
    ...TOPOLOGY.hosts,
    {
      name: THIRD,
      address: '10.10.103.98',
      roles: ['etcd'],
      etcdName: 'etcd03',
      etcdDataDir: '/var/lib/etcd/etcd03',
    },
  ],
};

const TLS = { ca: '/pki/ca.crt', cert: '/pki/client.crt', key: '/pki/client.key' };
const STATIC_PODS: DescribedTopology = {
  ...TOPOLOGY,
  cluster: {
    ...{ isLab: false, kubernetesVersion: 'v1.34.3', apiPort: 6443, timers: {}, unknown: [] },
    ...{ runtime: 'containerd', hasWorkload: false, vip: { by: 'keepalived' } },
    components: [{ host: MEMBER, program: 'etcd', supervisor: 'static-pod', pod: 'etcd' }],
    etcd: { servers: {}, tls: TLS },
  },
};

function scriptsOf(fault: Fault, given: FaultParams = {}, topology = TOPOLOGY): readonly [string, string] {
  const params = resolveFaultParams(fault, given);
  const [only] = fault.scripts?.({ topology, targets: [MEMBER], params, id: 'fault-1' }) ?? [];
  if (!only) throw new Error(`${fault.name} has no action`);
  return [only.inject, only.undo];
}

describe('inject and undo scripts have valid syntax', () => {
  test.each<[string, Fault, FaultParams, DescribedTopology]>([
    ['cpu-hog', cpuHog, { loops: 2 }, TOPOLOGY],
    ['memory-pressure', memoryPressure, {}, TOPOLOGY],
    ['memory-pressure that kills', memoryPressure, { kills: 'anybody' }, TOPOLOGY],
    ['disk-full', diskFull, {}, TOPOLOGY],
    ['disk-slow', diskSlow, {}, TOPOLOGY],
    ['disk-slow of a static pod', diskSlow, {}, STATIC_PODS],
    ['etcd-full', etcdFull, {}, TOPOLOGY],
    ['etcd-full with TLS', etcdFull, {}, STATIC_PODS],
    ['etcd-defragment', etcdDefragment, {}, STATIC_PODS],
    ['etcd-data-lost of two', etcdDataLost, {}, TOPOLOGY],
    ['etcd-data-lost of three', etcdDataLost, {}, THREE_ETCD],
    ['clock-step', clockStep, { seconds: -60 }, TOPOLOGY],
  ])('%s', (_, fault, params, topology) => {
    for (const script of scriptsOf(fault, params, topology)) {
      const { stderr, status } = spawnSync('sh', ['-n'], { input: script, encoding: 'utf8' });
      expect([status, stderr, script]).toEqual([0, '', script]);
    }
  });
});

describe('a member that lost its data', () => {
  test('in a cluster of three is removed and then added through the others', () => {
    const [, undo] = scriptsOf(etcdDataLost, {}, THREE_ETCD);
    expect(undo.indexOf('member remove')).toBeGreaterThan(0);
    expect(undo.indexOf('member add etcd01')).toBeGreaterThan(undo.indexOf('member remove'));
    expect(undo).toContain('--endpoints=http://10.10.103.97:2379,http://10.10.103.98:2379 ');
  });

  // One of two members has no quorum, so it cannot remove the other.
  test('in a cluster of two rejoins under its old identity', () => {
    const [inject, undo] = scriptsOf(etcdDataLost);
    expect(undo).not.toContain('etcdctl');
    expect(inject).toContain('ETCD_INITIAL_CLUSTER_STATE="existing"');
  });

  test.each<[string, readonly string[], DescribedTopology]>([
    ['does not run etcd', ['10-10-102-91.master'], TOPOLOGY],
    ['only one etcd member can lose its data at a time', [MEMBER, '10-10-103-97.node'], THREE_ETCD],
    ['etcd has only one member', [MEMBER], withoutMember('10-10-103-97.node')],
  ])('cannot be replaced: %s', async (reason, targets, topology) => {
    const call = { topology, targets, params: {}, id: 'fault-1' } as unknown as FaultCall;
    expect(await etcdDataLost.unavailable?.(call)).toContain(reason);
  });
});

test('an etcd that is full has its alarm disarmed, until that succeeds', () => {
  const { folder, program, shell } = workbench();
  const here = (script: string): string => script.replaceAll('/var/lib/holdfast/undo', folder);
  const [inject, undo] = scriptsOf(etcdFull).map(here) as [string, string];
  const member = '{"header":{"cluster_id":"1","member_id":"42"}';
  program(
    'curl',
    `case $* in *ACTIVATE*NOSPACE* | *status*) echo '${member},"alarms":[{"memberID":"42","alarm":"NOSPACE"}]}' ;; esac`,
  );
  expect(shell(inject).status).toBe(0);
  // No answer, as after a reboot.
  program('curl', 'exit 7');
  expect(shell(undo).status).not.toBe(0);
  program('curl', `echo '${member},"alarms":[{"memberID":"42","alarm":"NOSPACE"}]}'`);
  expect(shell(undo).status).not.toBe(0);
  program('curl', `echo '{"error":"context deadline exceeded","code":2}'`);
  expect(shell(undo).status).not.toBe(0);
  program('curl', `echo '{"header":{"member_id":"42"}}'`);
  const undone = shell(undo);
  expect(undone.status).toBe(0);
  expect(undone.asked.join()).toMatch(/DEACTIVATE.*"memberID": "42"/);
  // Nothing is left to do.
  expect(shell(undo)).toMatchObject({ status: 0, asked: [] });
});

test('memory-pressure escapes dollar signs for systemd', () => {
  const [action] = scriptsOf(memoryPressure);
  expect(action).toContain('|| echo $$$$ > /sys/fs/cgroup/memory/holdfast-fault-1/cgroup.procs');
});

test('memory-pressure on a machine takes what is available, except for the rest', LIMIT, () => {
  const { folder, program, shell } = workbench();
  const meminfo = join(folder, 'meminfo');
  const [availableMiB, leftMiB] = [128, 48];
  writeFileSync(meminfo, `MemTotal:       9999999 kB\nMemAvailable:   ${availableMiB * 1024} kB\n`);
  // systemd replaces $$ by $. Prints the memory of the unit's processes in KiB.
  program(
    'systemd-run',
    `while [ "$1" != -c ]; do shift; done
setsid sh -c "$(printf '%s' "$2" | sed 's/\\$\\$/$/g')" > /dev/null 2>&1 &
for tenth in $(seq 400); do
  held=$(ps -o rss= -g $! | awk '{ sum += $1 } END { print sum + 0 }')
  [ "$held" -lt ${(availableMiB - leftMiB) * 1024} ] || break; sleep 0.1
done
kill -- -$!; echo "held $held"`,
  );
  const [inject] = scriptsOf(memoryPressure, { leftMiB });
  const ofMachine = /\nelse\n(.*?)\nfi\n/s.exec(inject)?.[1] ?? '';
  const held = /held (\d+)/.exec(shell(ofMachine.replaceAll('/proc/meminfo', meminfo)).stdout)?.[1];
  const heldMiB = Number(held) / 1024;
  expect(heldMiB).toBeGreaterThan(availableMiB - leftMiB - 1);
  // With the memory of the programs themselves.
  expect(heldMiB).toBeLessThan(2 * (availableMiB - leftMiB));
});

test.each([
  ['no swap space', 0, 'max', undefined],
  ['swap space', 1, 'max', 'swapoff -a'],
  ['swap space that the container may not use', 1, '0', undefined],
])('memory-pressure in a container on a machine with %s', async (_, devices, swapMax, refusal) => {
  const { folder, shell } = workbench();
  writeFileSync(join(folder, 'swaps'), `Filename\n${'/swap.img\n'.repeat(devices)}`);
  writeFileSync(join(folder, 'memory.swap.max'), `${swapMax}\n`);
  const host = new FakeHost(MEMBER).when('sh', ({ argv: [, , script = ''] }) => {
    if (!script.includes('/proc/swaps')) return {};
    const inContainer = script.replace('/run/systemd/container', folder);
    return shell(inContainer.replace(/\/proc|\/sys\/fs\/cgroup/g, folder));
  });
  const call = { testbed: { host: () => host }, targets: [MEMBER] } as unknown as FaultCall;
  expect(await memoryPressure.unavailable?.(call)).toEqual(refusal && expect.stringContaining(refusal));
});

test('clock-step stops what would correct the clock, and starts it again', () => {
  const { folder, program, shell } = workbench();
  program('systemctl', 'case $* in *is-active*chrony | *start* | *stop*) ;; *) exit 3 ;; esac');
  program('date', 'case $1 in +*) echo 1000 ;; esac');
  const here = (script: string): string =>
    script.replaceAll('/run/systemd/container', '/none').replaceAll('/run/', `${folder}/`);
  const [inject, undo] = scriptsOf(clockStep, { seconds: 60 });
  const injected = shell(here(inject));
  expect(injected.status).toBe(0);
  expect(injected.asked.filter((line) => !line.includes('is-active') && !line.includes('+%s'))).toEqual([
    'systemctl stop chrony',
    'date -s @1060.000',
  ]);
  const undone = shell(here(undo));
  expect(undone.asked).toEqual([
    expect.stringMatching(/^date -s @10\d\d\.\d{3}$/),
    'systemctl start --no-block chrony',
  ]);
  expect(shell(here(undo))).toMatchObject({ status: 0, asked: [] });
});

test('clock-step refuses to set the clock in a container', () => {
  const [action] = scriptsOf(clockStep);
  const [first = ''] = action.split('\n');
  expect(first).toContain('/run/systemd/container');
  expect(first).toContain('exit 1');
});

function withoutMember(name: string): DescribedTopology {
  return { ...TOPOLOGY, hosts: TOPOLOGY.hosts.filter((host) => host.name !== name) };
}
