// Manages the SSH server that a pod has started on a host (open.sh), or that runs in a pod (stay.sh). Through this server, holdfast uses
// the host like any other SSH host.
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { SshSettings } from '../../domain/description.ts';
import { DISTRIBUTIONS } from '../../domain/distributions.ts';
import { asError, EnvironmentError, HoldfastError, UsageError } from '../../util/errors.ts';
import type { Host } from '../host.ts';

/** This port is below the NodePort range, which starts at 30000, and below the ephemeral ports of outgoing connections. */
export const ACCESS_PORT = 20022;
const ACCESS_UNIT = 'holdfast-access';
const ACCESS_FOLDER = '/var/lib/holdfast/access';
const COMMAND_TIMEOUT_MS = 20_000;
export const REMOVE_ACCESS_ARGV = ['sh', `${ACCESS_FOLDER}/remove.sh`];
/** A shell condition that is true if the host's commands run in a persistent access pod (stay.sh). */
export const IN_PERSISTENT_POD_TEST = '[ -d /run/holdfast-units ]';
/** The name of a copy of the user's kubeconfig. The copy is stored beside holdfast's SSH key until it is uploaded to the hosts. */
export const KUBECONFIG_COPY_FILE = 'kubeconfig';

interface ClusterSshAccess {
  readonly name: string;
  readonly hosts: readonly {
    readonly name: string;
    readonly address?: string;
    readonly ssh?: SshSettings;
  }[];
}

export function isAttachedThroughPods({ hosts }: ClusterSshAccess): boolean {
  return hosts.some(({ ssh }) => ssh?.fromPod);
}

function podAccessKeyFile({ hosts }: ClusterSshAccess): string | undefined {
  return hosts.find(({ ssh }) => ssh?.fromPod)?.ssh?.identityFile;
}

/** Copies the user's kubeconfig to the control-plane nodes of Talos, which have no admin kubeconfig. The copy is part of the SSH access. */
export async function copyKubeconfigToTalosHosts(
  cluster: ClusterSshAccess,
  hosts: readonly Host[],
): Promise<void> {
  const key = podAccessKeyFile(cluster);
  const file = key && join(dirname(key), KUBECONFIG_COPY_FILE);
  if (!file || !existsSync(file)) return;
  const stdin = await readFile(file);
  await rm(file);
  const script = `umask 077; [ ! -d /system/secrets/kubernetes ] || dd of=${DISTRIBUTIONS.Talos.kubeconfig} conv=fsync`;
  await Promise.all(
    hosts.map((host) => host.run(['sh', '-c', script], { stdin, timeoutMs: COMMAND_TIMEOUT_MS })),
  );
}

/** Makes the SSH access permanent. Without this call, each host removes the access after five minutes. */
export async function makePodAccessPermanent(hosts: readonly Host[]): Promise<void> {
  const script = `systemctl enable --quiet ${ACCESS_UNIT}.service; systemctl stop ${ACCESS_UNIT}-expiry.timer 2> /dev/null || true`;
  await Promise.all(hosts.map((host) => host.run(['sh', '-euc', script], { timeoutMs: COMMAND_TIMEOUT_MS })));
}

/**
 * Removes the SSH access from hosts that holdfast reaches through pods, and deletes holdfast's key. Does nothing for other clusters.
 * @throws HoldfastError that names the hosts on which the access remains
 */
export async function removePodAccess(cluster: ClusterSshAccess, hosts: readonly Host[]): Promise<void> {
  const key = podAccessKeyFile(cluster);
  if (key === undefined) return;
  // The command can stop the SSH server, because open sessions survive the server.
  const removals = hosts.map((host) =>
    host.run(REMOVE_ACCESS_ARGV, { timeoutMs: COMMAND_TIMEOUT_MS }).then(
      () => [],
      (thrown: unknown) => [`${host.name}: ${asError(thrown).message}`],
    ),
  );
  const problems = (await Promise.all(removals)).flat();
  await rm(dirname(key), { recursive: true, force: true });
  if (problems.length === 0) return;
  const text = `these hosts of ${cluster.name} keep an SSH server on port ${ACCESS_PORT}, whose key was deleted:`;
  throw new HoldfastError([text, ...problems].join('\n'), {
    hint: `remove it as root on each of them: ${REMOVE_ACCESS_ARGV.join(' ')}`,
  });
}

/**
 * Refuses a new record of a cluster that would drop hosts which are attached through pods, or take such hosts from another record. Each
 * host has only one such access.
 * @param records the stored records of attached clusters
 * @throws UsageError
 */
export function requireNoPodAccessConflict(
  records: readonly ClusterSshAccess[],
  cluster: ClusterSshAccess,
): void {
  const knownHostsFileOf = ({ ssh }: ClusterSshAccess['hosts'][number]): string | undefined =>
    ssh?.fromPod && ssh.knownHosts;
  const places = cluster.hosts.map(knownHostsFileOf);
  const addresses = cluster.hosts.filter(knownHostsFileOf).map(({ address }) => address);
  for (const { name, hosts } of records) {
    const lost = hosts.filter((host) => {
      const place = knownHostsFileOf(host);
      return (
        place !== undefined &&
        (name === cluster.name ? !places.includes(place) : addresses.includes(host.address))
      );
    });
    if (lost.length === 0) continue;
    throw new UsageError(
      `${lost.map((host) => host.name).join(', ')}: already attached through pods, as ${name}`,
      {
        hint: `detach that cluster first: holdfast down --cluster ${name}`,
      },
    );
  }
}

export function unreachableNodesError(thrown: unknown): EnvironmentError {
  const text = `this machine cannot log in to the nodes: ${asError(thrown).message}`;
  return new EnvironmentError(text, {
    cause: asError(thrown).cause,
    hint:
      `let holdfast run on a worker (--from-node <name>), or name a jump host that reaches TCP port ${ACCESS_PORT} in an inventory ` +
      '(docs/attach.md). The nodes remove the access within five minutes',
  });
}
