// Power control of a virtual machine through the hypervisor. `vagrant halt` is not used: even with --force it shuts the machine
// down properly, which is not a power cut.
import { GuestPower, type PowerCommand } from '../../../hosts/guest-power.ts';
import type { Host, PowerState } from '../../../hosts/host.ts';
import { waitFor } from '../../../util/wait.ts';
import type { Hypervisor } from './hypervisor.ts';

/** An emulated machine takes a minute to boot, or several minutes if all machines boot at the same time. */
export const BOOT_TIMEOUT_MS = 600_000;
const SHUTDOWN_TIMEOUT_MS = 300_000;
const RESPONSE_TIMEOUT_MS = 30_000;

export class VirtualMachinePower extends GuestPower {
  /** Unlike a frozen container, a frozen virtual machine does not respond on the network. */
  readonly frozenKernel = 'stands still';
  protected readonly boot = { timeoutMs: BOOT_TIMEOUT_MS, accepts: 'degraded' } as const;
  readonly #hypervisor: Hypervisor;
  readonly #machine: string;

  /** @param machine the machine's name in the hypervisor */
  constructor(hypervisor: Hypervisor, machine: string, host: Host) {
    super(host);
    this.#hypervisor = hypervisor;
    this.#machine = machine;
  }

  get startCommand(): string {
    return this.#hypervisor.startCommand(this.#machine);
  }

  /** The shutdown is started inside the guest, because not every box reacts to the virtual power button. */
  async shutDown(): Promise<void> {
    await this.thaw();
    if ((await this.state()) === 'off') return;
    await this.host.run(['systemctl', 'poweroff', '--no-block'], { timeoutMs: RESPONSE_TIMEOUT_MS });
    const limit = { timeoutMs: SHUTDOWN_TIMEOUT_MS, intervalMs: 500 };
    await waitFor(`${this.host.name} to shut down`, limit, async () => {
      const state = await this.state();
      return state === 'off' ? { done: undefined } : { missing: `still ${state}` };
    });
  }

  state(): Promise<PowerState> {
    return this.#hypervisor.state(this.#machine);
  }

  protected control(command: PowerCommand): Promise<void> {
    return this.#hypervisor.control(this.#machine, command);
  }
}
