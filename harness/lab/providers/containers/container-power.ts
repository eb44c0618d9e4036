// Controls the power of a container. A host keeps its address and its disks while it is off.
// Freezing suspends the processes, while the kernel still serves the network namespace.
import type Docker from 'dockerode';
import { GuestPower, type PowerCommand } from '../../../hosts/guest-power.ts';
import type { Host, PowerState, PreparedPowerCut } from '../../../hosts/host.ts';
import type { SystemdWaitOptions } from '../../../hosts/systemd.ts';
import type { HostRole } from '../../../domain/description.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import { httpStatusOfError } from '../../../util/http-status.ts';
import { sleepFor } from '../../../util/wait.ts';
import { replaceWithBlankContainer } from './blank-host.ts';
import { bootThrottleScript } from './boot-throttle.ts';
import { preparePowerCut } from './power-cut.ts';

export const BOOT_TIMEOUT_MS = 120_000;
const SHUTDOWN_TIMEOUT_S = 60;
/**
 * A container has no firmware and no kernel to start, and would answer again within a second. It stays off for at least as long as a fast
 * virtual machine takes, so that its peers see the silence of a reboot.
 */
const MIN_OFF_MS = 5_000;

export class ContainerPower extends GuestPower {
  protected readonly boot: SystemdWaitOptions;
  readonly #docker: Docker;
  readonly #container: Docker.Container;
  readonly #observer: Docker.Container;
  readonly #roles: readonly HostRole[];

  /** @param names the host's container, and the observer's, whose image has the programs for a power cut */
  constructor(
    docker: Docker,
    names: { readonly container: string; readonly observer: string },
    host: Host,
    { roles, ...boot }: Pick<SystemdWaitOptions, 'accepts'> & { readonly roles: readonly HostRole[] },
  ) {
    super(host);
    this.boot = { timeoutMs: BOOT_TIMEOUT_MS, ...boot };
    this.#roles = roles;
    this.#docker = docker;
    this.#container = docker.getContainer(names.container);
    this.#observer = docker.getContainer(names.observer);
  }

  override async off(): Promise<void> {
    await (await this.prepareCut()).cut();
  }

  async prepareCut(): Promise<PreparedPowerCut> {
    if ((await this.state()) === 'off') return { cut: () => Promise.resolve([]), cancel: () => undefined };
    const [target, observer] = await Promise.all([this.#container.inspect(), this.#observer.inspect()]);
    const prepared = await preparePowerCut(this.#docker, target, observer.Image);
    // The kill returns when the Docker Engine has recorded the end of the container.
    return { ...prepared, cut: () => prepared.cut().finally(() => super.off()) };
  }

  override async on(signal?: AbortSignal): Promise<void> {
    const wasOff = (await this.state()) === 'off';
    if (wasOff) {
      const offMs = Date.now() - Date.parse((await this.#container.inspect()).State.FinishedAt);
      // The clock of an engine in a virtual machine may be ahead of this one.
      await sleepFor(Math.max(0, MIN_OFF_MS - Math.max(0, offMs)), signal);
    }
    await super.on(signal);
    if (!wasOff) return;
    // The script runs detached, so that it restores the CPU share even if holdfast is killed.
    const exec = await this.#container.exec({ Cmd: ['sh', '-c', bootThrottleScript(this.#roles)] });
    (await exec.start({ Detach: true })).resume();
  }

  wipe(): Promise<void> {
    return replaceWithBlankContainer(this.#docker, this.#container);
  }

  /** Lets systemd stop its units. After the timeout, the Docker Engine kills the remaining processes. */
  shutDown(): Promise<void> {
    return this.change('off', () => this.#container.stop({ t: SHUTDOWN_TIMEOUT_S }));
  }

  async state(): Promise<PowerState> {
    try {
      const { Running: isRunning, Paused: isPaused } = (await this.#container.inspect()).State;
      if (!isRunning) return 'off';
      return isPaused ? 'frozen' : 'on';
    } catch (thrown) {
      if (httpStatusOfError(thrown) !== 404) throw thrown;
      throw new EnvironmentError(
        `host ${this.host.name} no longer exists (container ${this.#container.id})`,
        {
          cause: thrown,
          hint: 'recreate the lab: holdfast down, then holdfast up',
        },
      );
    }
  }

  protected control(command: PowerCommand): Promise<unknown> {
    if (command === 'cut') return this.#container.kill({ signal: 'SIGKILL' });
    if (command === 'start') return this.#container.start();
    return command === 'pause' ? this.#container.pause() : this.#container.unpause();
  }
}
