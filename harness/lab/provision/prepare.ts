// Prepares the hosts and the control machine for the user's commands, and takes back afterwards what only the commands needed.
import { lstatSync, readFileSync, readlinkSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import type { RepositoryFile } from '../../config/lab-files/repository.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import type { Host } from '../../hosts/host.ts';
import { SHARED_FOLDER } from '../../hosts/provider.ts';
import { UsageError } from '../../util/errors.ts';
import { type ClusterCreationContext, runOnEachHost } from '../build/context.ts';
import { kubeletLayers } from '../build/kubeadm-layers.ts';
import { configureHost } from '../build/steps/hosts.ts';
import { GATEWAY_FOLDER } from './routes.ts';

export const REPOSITORY_FOLDER = `${SHARED_FOLDER}/repository`;
const HOME_FOLDER = `${SHARED_FOLDER}/home`;
/** The wrapper of kubeadm and the entry script of a host look for this file. */
const PROVISIONING_MARKER = '/etc/holdfast/is-provisioning';
/** The wrapper of kubelet passes this folder as --config-dir. */
const KUBELET_SETTINGS_PATH = '/etc/holdfast/kubelet.d/lab.conf';

/** $1 is the address of the gateway. Ansible's module modprobe reads the list of built-in modules, which not every machine has. */
const OPEN_SCRIPT = `mkdir -p /etc/holdfast && touch ${PROVISIONING_MARKER}
echo "nameserver $1" > /etc/resolv.conf
sed -i 's/^hosts:.*/hosts: files dns/' /etc/nsswitch.conf
[ ! -d ${HOME_FOLDER} ] || cp -a ${HOME_FOLDER}/. /root/
# Vagrant gives each machine this address before its own, and scripts skip it.
if [ -e ${REPOSITORY_FOLDER}/Vagrantfile ] && [ -e /sys/class/net/vagrant ] && ! ip -4 address show dev eth0 | grep -q inet; then
  ip address replace 10.0.2.15/32 dev vagrant && ip link set dev vagrant up
fi
[ -d /lib/modules ] || { mkdir -p "/lib/modules/$(uname -r)" && touch "/lib/modules/$(uname -r)/modules.builtin"; }`;
const CLOSE_SCRIPT = `mv ${PROVISIONING_MARKER} /etc/holdfast/is-provisioned
sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf
ip link delete vagrant 2> /dev/null
umount /proc/sys/kernel/random/boot_id 2> /dev/null || true`;
/** Standard input has lines for /etc/hosts. A name that the commands have entered keeps its address. */
const ADD_NAMES_SCRIPT = `while read -r address name; do getent -s files ahostsv4 "$name" > /dev/null || echo "$address $name" >> /etc/hosts; done`;

/** Returns the names that production's DNS is taken to have: each host with and without its domain, and those that the topology lists. */
export function addressesByName({ hosts, observer }: Topology): Readonly<Record<string, string>> {
  const ofHosts = hosts.flatMap(
    ({ name, address }) =>
      [
        [name.replace(/\..*/, ''), address],
        [name, address],
      ] as const,
  );
  const listed = Object.entries(observer.names ?? {}).map(
    ([name, address]) => [name.toLowerCase(), address] as const,
  );
  return Object.fromEntries([...ofHosts, ...listed]);
}

export async function copyFiles(
  control: Host,
  files: readonly RepositoryFile[],
  signal: AbortSignal,
): Promise<void> {
  const stdin = await packFiles(files);
  const script = `mkdir -p ${REPOSITORY_FOLDER} && tar -x -C ${SHARED_FOLDER}`;
  await control.run(['sh', '-c', script], { stdin, signal, timeoutMs: 300_000 });
}

function packFiles(files: readonly RepositoryFile[]): Promise<Buffer> {
  const archive = pack();
  for (const { path, name } of files) {
    const status = lstatSync(path);
    const inLab = name.startsWith('~/') ? `home/${name.slice(2)}` : `repository/${name}`;
    const header = { name: inLab, mode: status.mode & 0o755, uid: 0, gid: 0 };
    if (status.isSymbolicLink()) archive.entry({ ...header, type: 'symlink', linkname: readlinkSync(path) });
    else archive.entry(header, readFileSync(path));
  }
  archive.finalize();
  return buffer(archive as AsyncIterable<Buffer>);
}

/** Leads the names and downloads of a host to the gateway on the control machine. Idempotent. */
export async function openHost(host: Host, control: Host, signal: AbortSignal): Promise<void> {
  await host.run(['sh', '-euc', OPEN_SCRIPT, 'sh', control.address], { signal });
}

export async function openHostsToCommands(context: ClusterCreationContext, control: Host): Promise<void> {
  const { topology, profile, signal } = context;
  const open = (host: Host): Promise<unknown> => openHost(host, control, signal);
  const { kind, defaults, required } = kubeletLayers(profile, true);
  // kubelet applies the file as a merge patch, in which null removes a setting.
  const settings = JSON.stringify({ kind, ...defaults, ...required }, (_, value: unknown) => value ?? null);
  await Promise.all([
    open(control),
    runOnEachHost(context, topology.hosts, async (host, plan) => {
      await Promise.all([open(host), host.upload(KUBELET_SETTINGS_PATH, settings)]);
      await configureHost(context, host, plan);
    }),
  ]);
}

/** @throws UsageError if the image of a static pod cannot be had */
export async function pullStaticPods(context: ClusterCreationContext): Promise<void> {
  const options = { signal: context.signal, timeoutMs: 300_000, acceptExitCodes: [0, 1] };
  await runOnEachHost(context, context.topology.hosts, async (host) => {
    const { exitCode, stderr } = await host.run([`${GATEWAY_FOLDER}/pull-static-pods`], options);
    if (exitCode !== 0)
      throw new UsageError(`${host.name}: ${stderr.trim()}`, {
        hint: 'build or load the image in your Docker Engine',
      });
  });
}

/** The names then come from /etc/hosts, so that no measurement depends on the gateway. */
export async function closeHostsToCommands(context: ClusterCreationContext): Promise<void> {
  const { lab, topology, signal } = context;
  const lines = Object.entries(addressesByName(topology)).map(([name, address]) => `${address} ${name}\n`);
  const options = { stdin: lines.join(''), signal };
  await Promise.all([
    lab.observer.run(['sh', '-c', ADD_NAMES_SCRIPT], options),
    runOnEachHost(context, topology.hosts, (host) =>
      host.run(['sh', '-c', `${CLOSE_SCRIPT}\n${ADD_NAMES_SCRIPT}`], options),
    ),
  ]);
}
