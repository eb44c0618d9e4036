// A lab in the Docker Engine of another kernel, which a user without root reaches through a Docker context.
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { shellQuote } from '../../../harness/hosts/host.ts';
import { runLocal } from '../../../harness/hosts/local.ts';
import { measureVipTakeover } from '../../../harness/report/reporters/digest.ts';
import { EmulatedMachine } from './emulated-machine.ts';
import { PlainUser, REACH_SCRIPT } from './plain-user.ts';

const RUN_FLAGS = '--topology single --retries 0';
const FAULTS = {
  delay: {},
  'cpu-hog': { loops: 1, cores: 1.5 },
  'memory-pressure': { kills: 'hog', leftMiB: 256 },
  // At the pace of emulation, etcd writes too little to reach the default limit.
  'disk-slow': { writesPerS: 2 },
  'disk-full': {},
};
const STATE_SCRIPT =
  'docker ps -aq; docker network ls -q; losetup -a; grep -r . /proc/sys/fs/inotify; iptables -S DOCKER-USER';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-machine-'));
const machine = new EmulatedMachine(folder);
const user = new PlainUser('nogroup');
const before = { state: '' };

const onHost = (script: string): Promise<string> =>
  machine.run(`docker exec $(docker ps -qf name=master) ${shellQuote(['sh', '-c', script])}`);

beforeAll(async () => {
  await Promise.all([machine.start(), user.install()]);
  chmodSync(folder, 0o711);
  await runLocal(['chown', 'nobody', machine.socket]);
  await user.run(['docker', 'context', 'create', 'guest', '--docker', `host=unix://${machine.socket}`]);
  await user.run(['docker', 'context', 'use', 'guest']);
  before.state = await machine.run(STATE_SCRIPT);
});

afterAll(async () => {
  await machine.stop();
  await user.remove('engine-in-vm');
  rmSync(folder, { recursive: true });
});

test('doctor describes the machine of the engine', async () => {
  expect(await machine.run('docker info; cat /proc/swaps')).toMatch(/apparmor.*\/dev\/vdb/s);
  expect(await user.holdfast('doctor')).toMatch(/kernel +not checked/);
  await machine.run('docker load --input /images.tar');
  const text = await user.holdfast('doctor');
  expect(text).toContain(`Linux ${await machine.run('uname -r')} on amd64`);
  expect(text).toContain('version 2, driver systemd');
  expect(text).toMatch(/netem +available/);
});

test('a host runs its pods, and reaches neither the disks nor the clock of the machine', async () => {
  await user.holdfast('up --topology single --fresh --verbose');
  expect(await onHost(REACH_SCRIPT)).toBe('/dev/loop\nclock 0');
  const openDisk = `mknod /dev/disk b $(tr : ' ' < /sys/block/vda/dev); head -c 1 /dev/disk 2>&1; rm /dev/disk`;
  expect(await onHost(openDisk)).toContain('Operation not permitted');
});

test('a power cut gets its verdict', async () => {
  await user.holdfast(`run power-off-master ${RUN_FLAGS}`);
  expect(user.latestResult()).toMatchObject({ verdict: 'pass', cleanliness: 'clean' });
  expect(user.latestResult().scenarios[0]).not.toHaveProperty('caveats');
});

test('the faults of the network, CPU, memory and disk take effect and heal', async () => {
  const faults = Object.entries(FAULTS).map(([fault, params]) => ({
    fault,
    params,
    target: 'master1',
    for: '10s',
  }));
  writeFileSync(
    join(user.home, 'all.scenario.yaml'),
    JSON.stringify({ hypothesis: 'The host recovers.', faults }),
  );
  // The only host need not keep serving.
  await user.holdfast(`run ./all.scenario.yaml ${RUN_FLAGS}`, [0, 1, 2]);
  const [scenario] = user.latestResult().scenarios;
  const effective = scenario?.faults.filter(
    ({ evidence, evidenceAtEnd = [] }) =>
      evidence.length > 0 && [...evidence, ...evidenceAtEnd].every(({ holds }) => holds),
  );
  expect(effective?.map(({ kind }) => kind)).toEqual(Object.keys(FAULTS));
  expect(scenario?.cleanliness).toBe('clean');
});

test('down leaves the machine as it was', async () => {
  await user.holdfast('down');
  expect(await machine.run(STATE_SCRIPT)).toBe(before.state);
});

test('the VIP moves between two hosts', async () => {
  await user.holdfast('run power-off-vip-holder --topology pair --retries 0 --fresh --verbose');
  const { verdict, cleanliness, scenarios } = user.latestResult();
  expect([verdict, cleanliness]).toEqual(['pass', 'clean']);
  expect(scenarios.map(measureVipTakeover)).toEqual([expect.objectContaining({ ms: expect.any(Number) })]);
});
