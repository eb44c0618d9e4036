// Measures a cluster through its hosts: runs the probes, and monitors the VIP in the hosts' kernels, in network packets and in the
// observer's ARP cache.
import { readLinkAddresses } from '../../cluster/state/link-addresses.ts';
import { vipHostsIn } from '../../cluster/state/vip.ts';
import type { Host } from '../../hosts/host.ts';
import { RUN_NAMESPACE, ManagedNamespace } from '../../kube/namespace.ts';
import type { Description } from '../../domain/description.ts';
import { hasVipHolder } from '../../domain/facts.ts';
import { asError } from '../../util/errors.ts';
import { type HostClocks, MeasuredClocks, sameKernelClock } from '../clock/host-clocks.ts';
import { type ArpMonitorOptions, startArpMonitor } from '../monitors/arp.ts';
import type { Monitor } from '../monitors/stream.ts';
import { startVipMonitor } from '../monitors/vip.ts';
import { startPacketCapture } from '../monitors/packet-capture.ts';
import { WriteLedger } from './ledger.ts';
import { type MarkScenarioEnd, type MeasuredCluster, startAllProbes } from './probing.ts';
import { Recorder } from './recorder.ts';

export interface Measurement {
  readonly mark: MarkScenarioEnd;
  /** Stops everything, even if a part fails; returns all errors. */
  stop(): Promise<readonly Error[]>;
}

/** Resolves when every probe has delivered a sample. If one part fails to start, the others are stopped. */
export async function startMeasurement(measured: MeasuredCluster): Promise<Measurement> {
  const { windows, clock, cluster } = measured;
  const namespace = new ManagedNamespace(cluster, RUN_NAMESPACE);
  const etcd = measured.hasRunbook ? measured.testbed : undefined;
  const recorder = new Recorder(clock, new WriteLedger({ api: cluster, namespace, clock, etcd }));
  const measuredClocks = new MeasuredClocks({ journal: windows, clock });
  recorder.keep('the clock measurement', measuredClocks);
  const clocks: HostClocks = {
    of: (host) =>
      host === measured.testbed.observer && isObserverNotLinux(cluster.topology)
        ? Promise.resolve(sameKernelClock(clock))
        : measuredClocks.of(host),
  };
  try {
    const watching = hasVipHolder(cluster.topology)
      ? startVipMonitors(measured, clocks, recorder)
      : undefined;
    const probing = startAllProbes(measured, clocks, recorder);
    // Wait for both even if one fails, so that all their monitors are registered before `stop` is called.
    await Promise.allSettled([watching, probing]);
    const [capture, markProbes] = [await watching, await probing];
    return {
      mark: async (ending) => {
        const switchedMs = await markProbes(ending);
        await capture?.restart().catch(() => undefined);
        return switchedMs;
      },
      stop: () => recorder.stop(),
    };
  } catch (thrown) {
    await recorder.stop();
    throw thrown;
  }
}

function isObserverNotLinux({ observer }: Description): boolean {
  return observer.local === true && process.platform !== 'linux';
}

/** Monitors the VIP in three places: the addresses of the hosts that can hold it, the packets on the network, and the observer's ARP cache. */
async function startVipMonitors(
  { testbed, windows, clock, cluster: { topology } }: MeasuredCluster,
  clocks: HostClocks,
  recorder: Recorder,
): Promise<RestartableCapture | undefined> {
  const vipHosts = vipHostsIn(testbed);
  const owners = new Map(vipHosts.map(({ name: host, address }) => [address, { host }]));
  let addresses: Readonly<Record<string, string>> = {};
  const readOwners = async (hosts: readonly Host[]): Promise<void> => {
    const found = Object.entries(await readLinkAddresses(hosts));
    if (found.every(([host, address]) => addresses[host] === address)) return;
    addresses = { ...addresses, ...Object.fromEntries(found) };
    for (const [host, address] of found) owners.set(address, { host });
    windows.append({ type: 'link.addresses', atMs: clock.now(), addresses });
  };
  await readOwners(vipHosts);
  const vip = topology.vip.address;
  const options: ArpMonitorOptions = { host: testbed.observer, vip, owners, journal: windows, clock, clocks };
  // Some hosts get a new MAC address at each boot.
  const onReturn = (host: Host): void => void readOwners([host]).catch(() => undefined);
  recorder.keep(
    "the monitor of the VIP's addresses",
    await startVipMonitor({ ...options, hosts: vipHosts, onReturn }),
  );
  if (isObserverNotLinux(topology)) {
    const text =
      "cannot watch VRRP and ARP packets, or the observer's ARP entry: the observer does not run Linux";
    windows.append({ type: 'note', atMs: clock.now(), text });
    return undefined;
  }
  const fromObserver = async <W extends Monitor>(
    what: string,
    starting: Promise<W>,
  ): Promise<W | undefined> => {
    try {
      const monitor = await starting;
      recorder.keep(`the monitor of ${what}`, monitor);
      return monitor;
    } catch (thrown) {
      // The observer may not be allowed to capture packets. Monitoring the hosts' addresses is enough.
      const text = `cannot watch ${what}: ${asError(thrown).message}`;
      windows.append({ type: 'note', atMs: clock.now(), text });
      return undefined;
    }
  };
  const [capture] = await Promise.all([
    fromObserver('VRRP and ARP packets', startRestartableCapture(options)),
    fromObserver("the observer's ARP entry", startArpMonitor(options)),
  ]);
  return capture;
}

interface RestartableCapture extends Monitor {
  /** Starts a new capture, and resolves as soon as the old capture has stopped. */
  restart(): Promise<void>;
}

/** The capture is restarted for each scenario, because tcpdump reports dropped packets only when it stops. */
async function startRestartableCapture(options: ArpMonitorOptions): Promise<RestartableCapture> {
  let running = startPacketCapture(options);
  await running;
  const stop = async (): Promise<void> => (await running).stop();
  return {
    stop,
    restart: async () => {
      await stop();
      running = startPacketCapture(options);
      running.catch(() => undefined);
    },
  };
}
