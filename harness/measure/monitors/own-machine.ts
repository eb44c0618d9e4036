// Notices when this machine sleeps or changes its network, which clients on it cannot tell from an outage of the cluster.
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import type { JournalWriter, MachineAway } from '../../record/events.ts';
import type { WakingClock } from '../clock/waking-clock.ts';

const INTERVAL_MS = 500;
/** Any port: nothing is sent. */
const PORT = 443;

export interface OwnMachineOptions {
  readonly clock: WakingClock;
  readonly journal: JournalWriter;
  /** Name or address of the API, or of the proxy in between. */
  readonly target: string;
  /** Default: as the kernel routes. */
  readonly route?: (address: string) => Promise<string>;
}

/** Records `away` events until it is stopped. */
export class OwnMachine {
  readonly #options: OwnMachineOptions;
  readonly #timer: NodeJS.Timeout;
  #address: string | undefined;
  #route: string | undefined;
  #lastMs = 0;
  #isLooking = false;

  constructor(options: OwnMachineOptions) {
    this.#options = options;
    this.#timer = setInterval(() => void this.look(), INTERVAL_MS);
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await this.look();
  }

  /** Never rejects: if the journal cannot be written, the samples show it. */
  async look(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    await this.#look().catch(() => undefined);
    this.#isLooking = false;
  }

  async #look(): Promise<void> {
    const { clock, target, route: routeTo = sourceTowards } = this.#options;
    for (const sleep of clock.takeSleeps()) this.#record({ ...sleep, why: 'sleep' });
    this.#address ??= (await lookup(target)).address;
    const route = await routeTo(this.#address);
    const [fromMs, atMs] = [this.#lastMs, clock.now()];
    this.#lastMs = atMs;
    // A control-plane node reaches the VIP from the VIP itself while it has it.
    if (route === this.#address || route === this.#route) return;
    if (this.#route !== undefined) this.#record({ fromMs, atMs, why: 'network' });
    this.#route = route;
  }

  #record(away: Omit<MachineAway, 'type'>): void {
    this.#options.journal.append({ type: 'away', ...away });
  }
}

/** The address from which this machine would reach another one, by its routes. Sends nothing. */
async function sourceTowards(address: string): Promise<string> {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
  try {
    socket.connect(PORT, address);
    await once(socket, 'connect');
    return socket.address().address;
  } catch {
    return 'none';
  } finally {
    socket.close();
  }
}
