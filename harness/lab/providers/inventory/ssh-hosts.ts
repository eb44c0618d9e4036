// SSH connections to the hosts of a topology and to its observer, which may also be this machine.
import type { Host, Power } from '../../../hosts/host.ts';
import { LocalHost } from '../../../hosts/local-host.ts';
import type { Testbed, TestbedFolders } from '../../../hosts/provider.ts';
import { SshConnections } from '../../../hosts/ssh/connections.ts';
import { resolveSshTarget } from '../../../hosts/ssh/resolve.ts';
import { SshHost } from '../../../hosts/ssh/ssh.ts';
import type { SshTarget } from '../../../hosts/ssh/target.ts';
import { requireHostByName } from '../../../hosts/provider-helpers.ts';
import { DetachedWatchdog } from '../../../hosts/watchdog/detached-watchdog.ts';
import type { TestbedDescriptor, ObserverPlan, SshSettings } from '../../../domain/description.ts';
import { asError, EnvironmentError, explainError, UsageError } from '../../../util/errors.ts';

interface SshHostSet {
  readonly hosts: readonly SshHost[];
  readonly observer: Host;
  /** Closes all connections. Later commands reconnect. */
  readonly close: () => void;
}

/**
 * Logs in to all hosts, so that problems with keys, accounts or sudo are reported first.
 * @throws UsageError or EnvironmentError that lists all hosts with problems
 */
export async function connectToAllHosts({ hosts, observer }: SshHostSet): Promise<void> {
  const outcomes = await Promise.all([...hosts, observer].map((host) => connectionError(host)));
  const errors = outcomes.filter((outcome) => outcome !== undefined);
  const [first] = errors;
  if (!first) return;
  if (errors.length === 1) throw first;
  const problems = errors.map((error) => explainError(error)).join('\n');
  const text = `cannot connect to ${errors.length} hosts:\n${problems}`;
  throw errors.some((error) => error instanceof UsageError)
    ? new UsageError(text)
    : new EnvironmentError(text);
}

/** Connects to a host. Returns the connection error, or undefined if commands can run on the host. */
export async function connectionError(host: Host): Promise<Error | undefined> {
  if (!(host instanceof SshHost)) return undefined;
  return host.connect().then(() => undefined, asError);
}

interface SshTopology {
  readonly name: string;
  readonly hosts: readonly SshHostDescription[];
  readonly observer: SshHostDescription & Pick<ObserverPlan, 'local'>;
}

interface SshHostDescription {
  readonly name: string;
  /** If the address is undefined, the address in ssh_config is used. */
  readonly address?: string;
  readonly ssh?: SshSettings;
}

/**
 * Creates the SSH hosts of a topology, without connecting to them yet.
 * @throws UsageError if a host has no SSH settings, or OpenSSH rejects them
 */
export function createSshHosts(topology: SshTopology): SshHostSet {
  const withoutSsh = topology.hosts.filter(({ ssh }) => ssh === undefined).map(({ name }) => name);
  if (withoutSsh.length > 0) {
    throw new UsageError(`topology ${topology.name}: no SSH settings for ${withoutSsh.join(', ')}`, {
      hint: 'add ssh: { user: …, identityFile: … } or ssh: { config: ./ssh_config } for all hosts or for each one',
    });
  }
  const opened: SshConnections[] = [];
  /** Jump hosts are shared by the hosts behind them. */
  const jumps = new Map<string, SshConnections>();
  const connectionsTo = (target: SshTarget): SshConnections => {
    const connections = new SshConnections(target, target.jump && jumpTo(target.jump));
    opened.push(connections);
    return connections;
  };
  const jumpTo = (target: SshTarget): SshConnections => {
    const key = JSON.stringify(target);
    const known = jumps.get(key) ?? connectionsTo(target);
    jumps.set(key, known);
    return known;
  };
  const sshHost = ({ name, address = name, ssh }: SshHostDescription): SshHost =>
    new SshHost({ address, connections: connectionsTo(resolveSshTarget(name, address, ssh)) });
  const { observer } = topology;
  return {
    hosts: topology.hosts.map(sshHost),
    observer: observer.local
      ? new LocalHost(observer.name, observer.address ?? '127.0.0.1')
      : sshHost(observer),
    close: () => opened.forEach((connections) => connections.close()),
  };
}

export interface SshTestbed extends Testbed {
  readonly places: TestbedFolders;
  close(): void;
}

interface RemotePower extends Power {
  /** An idempotent shell command that restores the host's power; it runs on this machine. */
  readonly startCommand: string | undefined;
}

/**
 * Creates a testbed whose hosts are reached over SSH.
 * @param folder the folder on this machine for the records of the testbed and its runs
 */
export function sshTestbed(
  descriptor: TestbedDescriptor,
  { hosts, observer, close }: SshHostSet,
  folder: string,
  powerOf: (host: Host) => RemotePower,
): SshTestbed {
  const { runId } = descriptor;
  const host = (name: string): Host => requireHostByName(name, hosts, observer);
  const power = (name: string): RemotePower => powerOf(host(name));
  return {
    descriptor,
    hosts,
    observer,
    close,
    host,
    power,
    places: {
      notes: { host: new LocalHost('this machine', '127.0.0.1'), folder },
      programs: `/tmp/holdfast-${runId}`,
    },
    watchdog: new DetachedWatchdog({
      runId,
      switchesOf: (names) => ({
        kind: 'commands',
        lines: names.flatMap((name) => power(name).startCommand ?? []),
      }),
    }),
  };
}
