// What holdfast could leave on this machine and on the hosts of a lab, read independently of holdfast.
import Docker from 'dockerode';
import { runLocal } from '../../../harness/hosts/local.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';

const docker = new Docker();

/** The labs of the developer are left out, because they may come and go meanwhile. */
export async function remains(): Promise<readonly string[]> {
  const filters = { label: ['holdfast=lab'] };
  const [containers, networks, volumes, firewall, inotify] = await Promise.all([
    docker.listContainers({ all: true, filters }),
    docker.listNetworks({ filters }),
    docker.listVolumes({ filters: { dangling: ['true'] } }),
    runLocal(['iptables-save']),
    runLocal(['grep', '-r', '.', '/proc/sys/fs/inotify']),
  ]);
  const isOwn = ({ Labels }: { readonly Labels?: Readonly<Record<string, string>> | undefined }): boolean =>
    Labels?.['holdfast.group'] === process.env.HOLDFAST_LAB_GROUP;
  const otherRuns = networks.flatMap((one) => (isOwn(one) ? [] : (one.Labels?.['holdfast.run'] ?? [])));
  return [
    ...containers.filter(isOwn).flatMap(({ Names }) => Names),
    ...networks.filter(isOwn).map(({ Name }) => Name),
    ...volumes.Volumes.map(({ Name }) => Name),
    ...firewall.stdout
      .split('\n')
      .filter((line) => /holdfast/i.test(line) && !otherRuns.some((runId) => line.includes(runId))),
    `inotify limits ${inotify.stdout}`,
  ];
}

/** Rules, undo scripts and timers of faults. @throws CommandError if a host is off */
export function faultsOn({ hosts }: Testbed): Promise<readonly string[]> {
  return linesOn(
    hosts,
    `iptables-save | grep -i holdfast; arptables-save | grep -i holdfast
ls /var/lib/holdfast/undo; systemctl list-timers --no-legend 'holdfast*'`,
  );
}

/** Processes that holdfast starts to measure, and must end. */
export function watchesOn({ hosts, observer }: Testbed): Promise<readonly string[]> {
  return linesOn([...hosts, observer], "pgrep -af '^(ip .* monitor|tcpdump|node .*prober)'");
}

/** Pods of the probe `new-pod` that still have a network on their node, also if the API no longer lists them. */
export function probePodsOn({ hosts }: Testbed): Promise<readonly string[]> {
  return linesOn(hosts, "grep -rhos 'holdfast-new-pod-[a-z0-9-]*' /var/lib/cni/results | sort -u");
}

async function linesOn(hosts: Testbed['hosts'], script: string): Promise<readonly string[]> {
  const found = hosts.map(async (host) => {
    const { stdout } = await host.run(['sh', '-c', `${script}; true`]);
    return stdout.split('\n').flatMap((line) => (line === '' ? [] : `${host.name}: ${line}`));
  });
  return (await Promise.all(found)).flat();
}
