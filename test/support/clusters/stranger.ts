// Runs holdfast from a machine without root or Docker: the npm package on the lab's observer, as an unprivileged user with only the
// rights that `holdfast attach --print-access` gives.
import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { containerName } from '../../../harness/lab/providers/containers/labels.ts';
import { NODE_FILES } from '../node-files.ts';
import { installPackage } from '../npm-package.ts';
import type { Ended } from '../holdfast-command.ts';

export const STRANGER = 'ops';
const HOME = `/home/${STRANGER}`;
const FOLDER = `${HOME}/holdfast`;
const KEY = `${HOME}/.ssh/id_ed25519`;
const INVENTORY = `${HOME}/prod.yaml`;
const HOLDFAST = 'node_modules/.bin/holdfast';
export const SUDOERS = '/etc/sudoers.d/holdfast';

export interface Stranger {
  /** Path of the inventory on the observer. */
  readonly inventory: string;
  readonly holdfast: (...args: readonly string[]) => Promise<Ended>;
  /** Reads a report of the latest run. */
  readonly report: (file: string) => Promise<string>;
  /** The user's private key, for logins from other machines. */
  readonly key: Buffer;
}

/** @param access the output of `holdfast attach --print-access` */
export async function settleStranger(lab: Testbed, access: string): Promise<Stranger> {
  const { descriptor, hosts, observer } = lab;
  const container = containerName(descriptor.runId, observer.name);
  await observer.run(['sh', '-euc', `useradd -m -s /bin/bash ${STRANGER}; mkdir -p ${FOLDER} ${HOME}/.ssh`]);
  await copyPackage(container);
  for (const [from, to] of NODE_FILES)
    await promisify(execFile)('docker', ['cp', from, `${container}:${to}`]);
  await observer.run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', KEY]);
  await observer.upload(INVENTORY, stringify(inventoryOf(lab)));
  await observer.run(['sh', '-euc', `cp /root/.ssh/known_hosts ${HOME}/.ssh/; chown -R ${STRANGER} ${HOME}`]);
  const [key, publicKey] = await Promise.all([observer.download(KEY), observer.download(`${KEY}.pub`)]);
  await observer.upload(`${HOME}/.ssh/authorized_keys`, publicKey);
  await Promise.all(
    hosts.map(async (host) => {
      await host.run(['useradd', '-m', '-s', '/bin/bash', STRANGER]);
      await host.upload(`${HOME}/.ssh/authorized_keys`, publicKey);
      await host.run(['chown', '-R', STRANGER, HOME]);
    }),
  );
  for (const host of hosts) await host.run(['sh', '-s', STRANGER], { stdin: access, timeoutMs: 60_000 });
  return {
    key,
    inventory: INVENTORY,
    report: async (file) => (await observer.download(`${FOLDER}/reports/latest/${file}`)).toString(),
    holdfast: (...args) => inContainer(container, [HOLDFAST, ...args]),
  };
}

async function copyPackage(container: string): Promise<void> {
  const folder = await installPackage();
  await promisify(execFile)('docker', ['cp', `${folder}/.`, `${container}:${FOLDER}`]);
  await rm(folder, { recursive: true });
}

function inventoryOf({ descriptor: { topology } }: Testbed): object {
  return {
    name: topology.name,
    ssh: { user: STRANGER, identityFile: KEY, sudo: true },
    hosts: topology.hosts.map(({ name, address }) => ({ name, address })),
    observer: 'local',
  };
}

function inContainer(container: string, argv: readonly string[]): Promise<Ended> {
  const words = ['exec', '-u', STRANGER, '-w', FOLDER, '-e', `HOME=${HOME}`, container, ...argv];
  return new Promise((resolve) => {
    execFile('docker', words, { maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) =>
      resolve({ exitCode: error ? (typeof error.code === 'number' ? error.code : null) : 0, stdout, stderr }),
    );
  });
}
