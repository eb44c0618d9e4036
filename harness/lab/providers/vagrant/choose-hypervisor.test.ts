import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import { silentProgress } from '../../../util/progress.ts';
import { TestbedRecordStore } from '../lab-notes.ts';
import { chooseHypervisor, type VirtualizationTools } from './choose-hypervisor.ts';
import { parsePlugins, cleanVagrantOutput } from './command.ts';
import type { Hypervisor } from './hypervisor.ts';
import { libvirt, parseInterfaces, parseVirshNames } from './libvirt.ts';
import { VagrantProvider } from './vagrant.ts';
import { virtualbox } from './virtualbox.ts';

const PLUGINS = ['vagrant-libvirt'];
const NO_SOCKET = 'libvirt does not respond at qemu:///system: no such socket';
const NO_VIRTUALBOX = 'VirtualBox is not installed (no VBoxManage)';

interface Installed {
  readonly plugins?: readonly string[];
  readonly libvirt?: string;
  readonly virtualbox?: string;
}

function surroundingsWith({ plugins, ...reasons }: Installed): VirtualizationTools {
  const withReason = (hypervisor: Hypervisor, reason: string | undefined): Hypervisor => ({
    ...hypervisor,
    unavailable: () => Promise.resolve(reason),
  });
  return {
    vagrantPlugins: () => Promise.resolve(plugins),
    hypervisors: {
      libvirt: withReason(libvirt, reasons.libvirt),
      virtualbox: withReason(virtualbox, reasons.virtualbox),
    },
  };
}

test.each([
  ['nothing installed', {}, undefined, 'Vagrant is not installed'],
  [
    'only Vagrant',
    { plugins: [], virtualbox: NO_VIRTUALBOX },
    undefined,
    `the Vagrant plugin vagrant-libvirt is not installed; ${NO_VIRTUALBOX}`,
  ],
  [
    'a stopped libvirt',
    { plugins: PLUGINS, libvirt: NO_SOCKET, virtualbox: NO_VIRTUALBOX },
    undefined,
    `${NO_SOCKET}; ${NO_VIRTUALBOX}`,
  ],
  [
    'another hypervisor than requested',
    { plugins: PLUGINS, virtualbox: NO_VIRTUALBOX },
    'virtualbox',
    NO_VIRTUALBOX,
  ],
] as const)(
  'with %s it reports why no machines can be created',
  async (_, surroundings: Installed, requested, reason) => {
    expect(await chooseHypervisor(requested, surroundingsWith(surroundings))).toEqual({ reason });
  },
);

test('prefers libvirt, unless it is unavailable or VirtualBox is set', async () => {
  const nameWith = async (requested: 'virtualbox' | undefined, surroundings: Installed): Promise<string> => {
    const choice = await chooseHypervisor(requested, surroundingsWith(surroundings));
    return 'hypervisor' in choice ? choice.hypervisor.name : choice.reason;
  };
  expect(await nameWith(undefined, { plugins: PLUGINS })).toBe('libvirt');
  expect(await nameWith(undefined, { plugins: PLUGINS, libvirt: NO_SOCKET })).toBe('virtualbox');
  expect(await nameWith('virtualbox', { plugins: PLUGINS })).toBe('virtualbox');
});

test('machines need a box of holdfast with libvirt, unless the user has set one', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const needsBox = (installed: Installed): Promise<boolean> =>
    new VagrantProvider({ surroundings: surroundingsWith(installed) }).needsBox();
  vi.stubEnv('HOLDFAST_VAGRANT_BOX', '');
  expect(await needsBox({ plugins: PLUGINS })).toBe(true);
  expect(await needsBox({ plugins: PLUGINS, libvirt: NO_SOCKET })).toBe(false);
  expect(await needsBox({})).toBe(false);
  vi.stubEnv('HOLDFAST_VAGRANT_BOX', 'debian/bookworm64');
  expect(await needsBox({ plugins: PLUGINS })).toBe(false);
});

test('fails with exit code 4 and records nothing when no lab can be created', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-vagrant-'));
  const provider = new VagrantProvider({
    surroundings: surroundingsWith({}),
    notes: new TestbedRecordStore(folder),
  });
  expect(await provider.unavailable()).toBe('Vagrant is not installed');
  const refused = provider.provision({
    topology: {} as DescribedTopology,
    runId: 'r',
    progress: silentProgress,
  });
  await expect(refused).rejects.toThrow(
    'cannot create a lab of virtual machines on this machine: Vagrant is not installed',
  );
  await expect(refused).rejects.toBeInstanceOf(EnvironmentError);
  expect(readdirSync(folder)).toEqual([]);
  rmSync(folder, { recursive: true });
});

test('parses the list of Vagrant plugins', () => {
  const listed =
    'vagrant-libvirt (0.11.2, system)\nvagrant-hostsupdater (1.2.4, global)\n  - Version Constraint: 1.2.4\n';
  expect(parsePlugins(listed)).toEqual(['vagrant-libvirt', 'vagrant-hostsupdater']);
  expect(parsePlugins('No plugins installed.\n')).toEqual([]);
});

test("removes terminal codes and progress from Vagrant's output", () => {
  expect(
    cleanVagrantOutput('\u001B[KProgress: 42% (Rate: 1M/s)\r\u001B[K==> observer: Starting domain.'),
  ).toEqual(['==> observer: Starting domain.']);
  expect(cleanVagrantOutput('Progress: 1%')).toEqual([]);
});

test('parses the interfaces of a machine', () => {
  const listed = ` vnet6       network   holdfast-x1-management   virtio   52:54:00:2d:97:c8
 vnet7       network   holdfast-x1              virtio   52:54:00:b6:51:16
`;
  expect(parseInterfaces(listed)).toEqual([
    { source: 'holdfast-x1-management', mac: '52:54:00:2d:97:c8' },
    { source: 'holdfast-x1', mac: '52:54:00:b6:51:16' },
  ]);
});

test('the start command does nothing to a running machine', () => {
  expect(libvirt.startCommand('holdfast-r-m')).toBe(
    [
      'virsh -c qemu:///system domstate holdfast-r-m | grep -qx running',
      'virsh -c qemu:///system resume holdfast-r-m',
      'virsh -c qemu:///system start holdfast-r-m',
    ].join(' || '),
  );
});

test('parses names without padding', () => {
  expect(parseVirshNames(' default             \n boxes               \n\n')).toEqual(['default', 'boxes']);
});
