// A lab in the Docker Engine of another kernel, which a user without root reaches through a Docker context.
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { shellQuote } from '../../../harness/hosts/host.ts';
import { runLocal } from '../../../harness/hosts/local.ts';
import { measureVipTakeover } from '../../../harness/report/reporters/digest.ts';
import { EmulatedMachine } from './emulated-machine.ts';
import { PlainUser, REACH_SCRIPT } from './plain-user.ts';

const STATE_SCRIPT =
  'docker ps -aq; docker network ls -q; losetup -a; grep -r . /proc/sys/fs/inotify; iptables -S DOCKER-USER';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-machine-'));
const machine = new EmulatedMachine(folder);
const user = new PlainUser('nogroup');
const before = { state: '' };

const onHost = (script: string): Promise<string> =>
  machine.run(`docker exec $(docker ps -qf name=102-91) ${shellQuote(['sh', '-c', script])}`);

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
  const text = await user.holdfast('doctor');
  expect(text).toContain(`Linux ${await machine.run('uname -r')} on amd64`);
  expect(text).toContain('version 2, driver systemd');
  expect(text).toMatch(/netem +available/);
});

describe('a lab', () => {
  beforeAll(() => user.holdfast('up --topology pair --fresh --verbose'));

  test('a host reaches neither the disks nor the clock of the machine', async () => {
    expect(await onHost(REACH_SCRIPT)).toBe('/dev/loop\nclock 0');
    const openDisk = `mknod /dev/disk b $(tr : ' ' < /sys/block/vda/dev); head -c 1 /dev/disk 2>&1; rm /dev/disk`;
    expect(await onHost(openDisk)).toContain('Operation not permitted');
  });

  test('the VIP moves between two hosts', async () => {
    await user.holdfast('run power-off-vip-holder --topology pair --retries 0 --verbose');
    const { verdict, cleanliness, scenarios } = user.latestResult();
    expect([verdict, cleanliness]).toEqual(['pass', 'clean']);
    expect(scenarios.map(measureVipTakeover)).toEqual([expect.objectContaining({ ms: expect.any(Number) })]);
    expect(scenarios[0]).not.toHaveProperty('caveats');
  });

  // The kernel of the machine that runs the tests may lack netem.
  test('a delay takes effect and heals', async () => {
    await user.holdfast('inject delay master1 --for 5s');
    expect(await onHost('tc qdisc')).not.toContain('netem');
  });

  test('down leaves the machine as it was', async () => {
    await user.holdfast('down');
    expect(await machine.run(STATE_SCRIPT)).toBe(before.state);
  });
});

test('doctor cannot check the kernel of an engine without images', async () => {
  await machine.run('docker image prune --all --force');
  expect(await user.holdfast('doctor')).toMatch(/kernel +not checked/);
});
