// Controls the power of an existing host with the commands that the user configures in the topology. The commands run on this machine.
import type { Host, Power, PowerState, PowerOnTestResult } from '../../../hosts/host.ts';
import { runLocal } from '../../../hosts/local.ts';
import { waitForSystemd } from '../../../hosts/systemd.ts';
import type { PowerCommands } from '../../../domain/description.ts';
import { asError, EnvironmentError, HoldfastError } from '../../../util/errors.ts';
import { waitFor, type WaitOptions } from '../../../util/wait.ts';
import { findCommandLineError, tryPowerOnCommand } from './power-trial.ts';

const COMMAND_TIMEOUT_MS = 60_000;
/** The timeout is long because physical machines test their memory before they boot. */
const BOOT_TIMEOUT_MS = 600_000;
const SHUTDOWN_TIMEOUT_MS = 120_000;
const RESPONSE_TIMEOUT_MS = 5_000;
/** A power-on command has no effect while the machine is still going down, so it is repeated. */
const POWER_ON_RETRY_INTERVAL_MS = 10_000;

export class CommandPower implements Power {
  readonly #host: Host;
  readonly #commands: PowerCommands | undefined;
  readonly #retryAfterMs: number;

  constructor(host: Host, commands: PowerCommands | undefined, retryAfterMs = POWER_ON_RETRY_INTERVAL_MS) {
    this.#host = host;
    this.#commands = commands;
    this.#retryAfterMs = retryAfterMs;
  }

  get startCommand(): string | undefined {
    return this.#commands?.on;
  }

  cannot(operation: 'off' | 'freeze' | 'reboot'): string | undefined {
    if (operation === 'freeze')
      return `${this.#host.name} cannot be frozen: only containers and virtual machines can`;
    if (this.#commands) return undefined;
    return `no power commands configured for ${this.#host.name} (power: { off: …, on: … } in the topology)`;
  }

  async mistakes(): Promise<readonly string[]> {
    const found = Object.entries(this.#commands ?? {}).map(async ([key, line]) => {
      const mistake = await findCommandLineError(line);
      return mistake === undefined ? [] : `power.${key} of ${this.#host.name} cannot work: ${mistake}`;
    });
    return (await Promise.all(found)).flat();
  }

  async tryOn(): Promise<PowerOnTestResult> {
    const mistakes = await this.mistakes();
    if (mistakes.length > 0) return { mistake: mistakes.join('; ') };
    // The command is not tried on a host that is down, because switching the host on would end an active fault.
    if (!this.#commands || (await this.state()) !== 'on') return {};
    const { mistake, doubt } = await tryPowerOnCommand(this.#commands.on, COMMAND_TIMEOUT_MS);
    const what = `power.on of ${this.#host.name}`;
    return {
      mistake: mistake && `${what} does not work (${mistake})`,
      doubt: doubt && `${what} is not confirmed: it failed, perhaps because the host is on (${doubt})`,
    };
  }

  async off(): Promise<void> {
    await this.#runCommand(this.#requireCommands().off);
    await this.#waitUntilUnreachable(COMMAND_TIMEOUT_MS);
  }

  /** Call this only for a host that a fault switched off, because an unreachable host may still have power. */
  async on(signal?: AbortSignal): Promise<void> {
    const limit = { timeoutMs: BOOT_TIMEOUT_MS, ...(signal && { signal }) };
    if ((await this.state()) !== 'on') await this.#runUntilReachable(this.#requireCommands().on, limit);
    await waitForSystemd(this.#host, { ...limit, accepts: 'degraded' });
  }

  async shutDown(): Promise<void> {
    if ((await this.state()) === 'unreachable') return;
    await this.#host.run(['systemctl', 'poweroff', '--no-block'], { timeoutMs: RESPONSE_TIMEOUT_MS });
    await this.#waitUntilUnreachable(SHUTDOWN_TIMEOUT_MS);
  }

  freeze(): Promise<void> {
    return Promise.reject(new EnvironmentError(this.cannot('freeze') ?? ''));
  }

  thaw(): Promise<void> {
    return Promise.resolve();
  }

  /** The state is never `off`, because the power commands report no state, and an unreachable host may still have power. */
  async state(): Promise<PowerState> {
    return this.#host.run(['true'], { timeoutMs: RESPONSE_TIMEOUT_MS }).then(
      () => 'on' as const,
      () => 'unreachable' as const,
    );
  }

  async #waitUntilUnreachable(timeoutMs: number): Promise<void> {
    await waitFor(`${this.#host.name} to go down`, { timeoutMs, intervalMs: 500 }, async () =>
      (await this.state()) === 'unreachable' ? { done: undefined } : { missing: 'still reachable' },
    );
  }

  async #runUntilReachable(line: string, limit: WaitOptions): Promise<void> {
    await this.#runCommand(line);
    let lastRunAt = performance.now();
    await waitFor(`${this.#host.name} to come up`, { ...limit, intervalMs: 500 }, async (waiting) => {
      if ((await this.state()) === 'on') return { done: undefined };
      waiting.throwIfAborted();
      if (performance.now() - lastRunAt > this.#retryAfterMs) {
        // Some power commands fail when the power is already on.
        await this.#runCommand(line).catch(() => undefined);
        lastRunAt = performance.now();
      }
      return { missing: 'unreachable' };
    });
  }

  #requireCommands(): PowerCommands {
    if (this.#commands) return this.#commands;
    throw new EnvironmentError(this.cannot('off') ?? '');
  }

  async #runCommand(line: string): Promise<void> {
    try {
      await runLocal(['sh', '-c', line], { timeoutMs: COMMAND_TIMEOUT_MS });
    } catch (thrown) {
      throw new HoldfastError(`${this.#host.name}: power command failed: ${asError(thrown).message}`, {
        cause: thrown,
        hint: `check the command in the topology (power): ${line}`,
      });
    }
  }
}
