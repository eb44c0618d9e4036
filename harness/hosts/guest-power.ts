// Power control of hosts that this machine runs: containers and virtual machines.
import type { Host, Power, PowerState } from './host.ts';
import { waitForSystemd, type SystemdWaitOptions } from './systemd.ts';

/** An operation of the hypervisor or Docker Engine. `cut` switches the host off without a shutdown. */
export type PowerCommand = 'cut' | 'start' | 'pause' | 'resume';

export abstract class GuestPower implements Power {
  protected readonly host: Host;
  protected abstract readonly boot: SystemdWaitOptions;

  constructor(host: Host) {
    this.host = host;
  }

  abstract state(): Promise<PowerState>;
  abstract shutDown(): Promise<void>;
  protected abstract control(command: PowerCommand): Promise<unknown>;

  off(): Promise<void> {
    return this.change('off', () => this.control('cut'));
  }

  async on(signal?: AbortSignal): Promise<void> {
    await this.thaw();
    await this.change('on', () => this.control('start'));
    await waitForSystemd(this.host, { ...this.boot, ...(signal && { signal }) });
  }

  freeze(): Promise<void> {
    return this.change('frozen', () => this.control('pause'));
  }

  async thaw(): Promise<void> {
    if ((await this.state()) === 'frozen') await this.change('on', () => this.control('resume'));
  }

  /**
   * Runs a power operation. Its error is ignored if the host is in the wanted state afterwards, because an error may only mean that the
   * host already was in that state.
   */
  protected async change(wanted: PowerState, operation: () => Promise<unknown>): Promise<void> {
    try {
      await operation();
    } catch (thrown) {
      if ((await this.state()) !== wanted) throw thrown;
    }
  }
}
