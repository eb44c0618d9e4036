// The Vagrantfile as Vagrant itself judges it, for both hypervisors. VirtualBox cannot be had here: in its place stands a program
// that tells its version and nothing else, which is all that Vagrant asks of it to check the settings of its own provider.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { chmod, copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type LocalRunOptions, runLocal } from '../../../harness/hosts/local.ts';
import { chooseBox } from '../../../harness/lab/providers/vagrant/boxes.ts';
import { runVagrant } from '../../../harness/lab/providers/vagrant/command.ts';
import { vagrantfileInput } from '../../../harness/lab/providers/vagrant/plan.ts';
import { vagrantSettings } from '../../../harness/lab/providers/vagrant/settings.ts';
import { topologyUnderTest, virsh } from './lab-under-test.ts';

const VAGRANTFILE = fileURLToPath(new URL('../../../vagrant/Vagrantfile', import.meta.url));
const folder = await mkdtemp(join(tmpdir(), 'vagrantfile-'));
const two = topologyUnderTest('three');
const observedFromHere = { ...two, observer: { ...two.observer, local: true } } as const;

async function validate(hypervisor: string, more: LocalRunOptions = {}): ReturnType<typeof runLocal> {
  const env = {
    PATH: `${folder}:${process.env['PATH'] ?? ''}`,
    VAGRANT_CWD: folder,
    VAGRANT_DEFAULT_PROVIDER: hypervisor,
  };
  return runLocal(['vagrant', 'validate'], { env, timeoutMs: 120_000, ...more });
}

beforeAll(async () => {
  const standIn = join(folder, 'VBoxManage');
  await writeFile(standIn, '#!/bin/sh\n[ "$1" = --version ] && echo 7.0.12r159484\n');
  await chmod(standIn, 0o755);
});
afterAll(() => rm(folder, { recursive: true }));

describe.each([
  ['libvirt', 'kvm', topologyUnderTest('five')],
  ['libvirt', 'qemu', observedFromHere],
  ['virtualbox', 'kvm', topologyUnderTest('five')],
] as const)('with %s and driver %s', (hypervisor, driver, topology) => {
  const vagrantfile = join(folder, 'Vagrantfile');

  beforeAll(async () => {
    const lab = { runId: 'validated', topology };
    const box = { box: 'own', boxUrl: 'http://127.0.0.1/own.box', boxSha256: '0'.repeat(64) };
    const choices = { hypervisor, box, driver, managementAddress: '192.168.200.0/24' } as const;
    await copyFile(VAGRANTFILE, vagrantfile);
    await writeFile(
      join(folder, 'plan.json'),
      JSON.stringify(vagrantfileInput(lab, vagrantSettings(), choices)),
    );
  });

  test('it is valid', async () => {
    expect((await validate(hypervisor)).stdout).toContain('Vagrantfile validated successfully');
  });

  test('a setting that its provider does not know is found', async () => {
    const text = await readFile(vagrantfile, 'utf8');
    await writeFile(vagrantfile, text.replace(`${hypervisor}.cpus`, `${hypervisor}.nonsense`));
    const { stderr, stdout } = await validate(hypervisor, { acceptExitCodes: [1] });
    expect(stdout + stderr).toMatch(/nonsense/);
  });
});

test('Vagrant refuses a box with another checksum, before it creates a machine', async () => {
  const server = createServer((_, answer) =>
    answer.setHeader('content-type', 'application/x-tar').end('no box'),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const asked = `http://127.0.0.1:${(server.address() as AddressInfo).port}/own.box#sha256=${'0'.repeat(64)}`;
  const box = await chooseBox({ asked, hypervisor: 'libvirt', needs: undefined });
  const choices = {
    hypervisor: 'libvirt',
    box,
    driver: 'qemu',
    managementAddress: '192.168.200.0/24',
  } as const;
  const plan = vagrantfileInput({ runId: 'checked', topology: observedFromHere }, vagrantSettings(), choices);
  await copyFile(VAGRANTFILE, join(folder, 'Vagrantfile'));
  await writeFile(join(folder, 'plan.json'), JSON.stringify(plan));
  const up = runVagrant(folder, ['up', '--provider', 'libvirt', '--no-parallel'], { timeoutMs: 120_000 });
  const received = createHash('sha256').update('no box').digest('hex');
  await expect(up).rejects.toMatchObject({
    failure: { stderr: expect.stringContaining(received) as unknown },
  });
  expect(await virsh('list', '--all', '--name')).not.toContain('checked');
});
