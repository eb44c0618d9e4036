// Controls the power of a container. A host keeps its address and its disks while it is off.
// Freezing suspends the processes, while the kernel still serves the network namespace.
import type Docker from 'dockerode';
import { GuestPower, type PowerCommand } from '../../../hosts/guest-power.ts';
import type { Host, PowerState, PreparedPowerCut } from '../../../hosts/host.ts';
import { setCgroupLimitCommand } from '../../../hosts/cgroup-limits.ts';
import type { SystemdWaitOptions } from '../../../hosts/systemd.ts';
import { API_PORT } from '../../../domain/ports.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import { httpStatusOfError } from '../../../util/http-status.ts';
import { sleepFor } from '../../../util/wait.ts';
import { replaceWithBlankContainer } from './blank-host.ts';
import { preparePowerCut } from './power-cut.ts';

export const BOOT_TIMEOUT_MS = 120_000;
const SHUTDOWN_TIMEOUT_S = 60;
/**
 * A container has no firmware and no kernel to start, and would answer again within a second. It stays off for at least as long as a fast
 * virtual machine takes, so that its peers see the silence of a reboot.
 */
const MIN_OFF_MS = 5_000;

/**
 * This script cuts a booting control-plane node's CPU share to an eighth, until its apiserver is ready or a minute has passed. Unlike real
 * machines, lab hosts share their CPUs, so the boot would otherwise make requests to the other control-plane nodes time out.
 */
const THROTTLE_DURING_BOOT_SCRIPT = `ls /etc/kubernetes/manifests/kube-apiserver* > /dev/null 2>&1 || exit 0
mkdir /run/holdfast-starting || exit 0
trap 'rmdir /run/holdfast-starting' EXIT
file=/sys/fs/cgroup/cpu/cpu.shares
[ -e $file ] || file=/sys/fs/cgroup/cpu.weight
share=$(cat $file) || exit 0
${setCgroupLimitCommand('$file', '$((share / 8 + 1))')} || exit 0
port=$(sed -n 's/.*--secure-port=\\([0-9]*\\).*/\\1/p' /etc/kubernetes/manifests/kube-apiserver* | head -n 1)
end=$(($(date +%s) + 60))
while [ "$(date +%s)" -lt "$end" ]; do
  case $(curl -sk -m 1 -o /dev/null -w '%{http_code}' https://127.0.0.1:\${port:-${API_PORT}}/healthz) in 200 | 401) break ;; esac
  sleep 1
done
${setCgroupLimitCommand('$file', '"$share"')}`;

export class ContainerPower extends GuestPower {
  protected readonly boot: SystemdWaitOptions;
  readonly #docker: Docker;
  readonly #container: Docker.Container;
  readonly #observer: Docker.Container;

  /** @param names the host's container, and the observer's, whose image has the programs for a power cut */
  constructor(
    docker: Docker,
    names: { readonly container: string; readonly observer: string },
    host: Host,
    boot: Pick<SystemdWaitOptions, 'accepts'>,
  ) {
    super(host);
    this.boot = { timeoutMs: BOOT_TIMEOUT_MS, ...boot };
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
    const exec = await this.#container.exec({ Cmd: ['sh', '-c', THROTTLE_DURING_BOOT_SCRIPT] });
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
