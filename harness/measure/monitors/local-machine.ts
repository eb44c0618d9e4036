// Detects when this machine sleeps or changes its network. To probes on this machine, both look like an outage of the cluster.
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import type { JournalWriter, LocalMachineInterruption } from '../../record/events.ts';
import type { SleepAwareClock } from '../clock/sleep-aware-clock.ts';

const POLL_INTERVAL_MS = 500;
/** The port does not matter, because the route lookup sends no packets. */
const ROUTE_LOOKUP_PORT = 443;

export interface LocalMachineMonitorOptions {
  readonly clock: SleepAwareClock;
  readonly journal: JournalWriter;
  /** The name or address of the API, or of the proxy through which this machine reaches the API. */
  readonly target: string;
  /** Returns the source address for a destination. By default, the kernel's routing table decides. */
  readonly route?: (address: string) => Promise<string>;
}

/** Records `away` events until it is stopped. */
export class LocalMachineMonitor {
  readonly #options: LocalMachineMonitorOptions;
  readonly #timer: NodeJS.Timeout;
  #address: string | undefined;
  #route: string | undefined;
  #lastMs = 0;
  #isLooking = false;

  constructor(options: LocalMachineMonitorOptions) {
    this.#options = options;
    this.#timer = setInterval(() => void this.look(), POLL_INTERVAL_MS);
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await this.look();
  }

  /**
   * Checks once for sleep and network changes. This method never rejects, because a journal that cannot be written is reported when samples
   * are recorded.
   */
  async look(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    await this.#detectChanges().catch(() => undefined);
    this.#isLooking = false;
  }

  async #detectChanges(): Promise<void> {
    const { clock, target, route: routeTo = sourceAddressFor } = this.#options;
    for (const sleep of clock.takeSleeps()) this.#record({ ...sleep, why: 'sleep' });
    this.#address ??= (await lookup(target)).address;
    const route = await routeTo(this.#address);
    const [fromMs, atMs] = [this.#lastMs, clock.now()];
    this.#lastMs = atMs;
    // While a control-plane node holds the VIP, its source address for the VIP is the VIP itself. That is not a network change.
    if (route === this.#address || route === this.#route) return;
    if (this.#route !== undefined) this.#record({ fromMs, atMs, why: 'network' });
    this.#route = route;
  }

  #record(away: Omit<LocalMachineInterruption, 'type'>): void {
    this.#options.journal.append({ type: 'away', ...away });
  }
}

/** Returns the source address that this machine's routes choose for a destination, or "none" if there is no route. No packet is sent. */
async function sourceAddressFor(address: string): Promise<string> {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
  try {
    socket.connect(ROUTE_LOOKUP_PORT, address);
    await once(socket, 'connect');
    return socket.address().address;
  } catch {
    return 'none';
  } finally {
    socket.close();
  }
}
