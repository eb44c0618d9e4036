// Lets the user's commands work on a lab that is already built, as they do while they provision one.
import type { RepositoryFile } from '../../config/lab-files/repository.ts';
import type { ProvisionCommand } from '../../domain/topology/provision.ts';
import { allHostsOf, type ControlMachine, type Provider, type Testbed } from '../../hosts/provider.ts';
import type { Host } from '../../hosts/host.ts';
import type { PassingCommands } from '../../util/passed-secrets.ts';
import { describeDownloadProblems, readDownloads } from '../gateway/record.ts';
import { ensureGateway, type Gateway, requireGateway } from '../gateway/start.ts';
import { type CommandEnd, type CommandOptions, streamCommand } from './commands.ts';
import { EQUIP_HOST_SCRIPT, PACK_TOOLS_SCRIPT } from './equipment.ts';
import { importMissingImages } from './own-images.ts';
import { copyFiles, openHost } from './prepare.ts';

export interface WorkshopOptions {
  readonly lab: Testbed;
  readonly provider: Provider;
  /** The image of the control machine. */
  readonly image: string | undefined;
  /** The files to add to the lab's copy of the repository. */
  readonly files: readonly RepositoryFile[];
  /** The commands, with what their key `with` passes. */
  readonly passing: PassingCommands;
  readonly signal: AbortSignal;
}

export class Workshop {
  readonly #options: WorkshopOptions;
  readonly #machine: ControlMachine;
  readonly #gateway: Gateway;

  private constructor(options: WorkshopOptions, machine: ControlMachine, gateway: Gateway) {
    this.#options = options;
    this.#machine = machine;
    this.#gateway = gateway;
  }

  /** After a failure, the control machine is removed with the lab. */
  static async open(options: WorkshopOptions): Promise<Workshop> {
    const { lab, provider, image, files, passing, signal } = options;
    const machine = await provider.openControlMachine?.(lab, image);
    if (!machine) throw new Error(`the provider ${provider.name} has no control machine`);
    const { topology } = lab.descriptor;
    const { host: control } = machine;
    const [gateway] = await Promise.all([
      ensureGateway(lab.descriptor, provider, signal, passing),
      copyFiles(control, files, signal),
      topology.provision ? undefined : control.run(['sh', '-euc', PACK_TOOLS_SCRIPT], { signal }),
    ]);
    await openHost(control, gateway, signal);
    const workshop = new Workshop(options, machine, gateway);
    await workshop.#openHosts();
    return workshop;
  }

  /** Runs `work` when the hosts that are on can take commands. They may have booted, or been replaced, since the last time. */
  async session<T>(work: () => Promise<T>): Promise<T> {
    await this.#openHosts();
    const result = await this.#machine.whileHostsMayReboot(work);
    // The commands may have installed a blank host.
    if (this.#options.lab.descriptor.topology.os !== undefined)
      await this.#onRunningHosts((host) => importMissingImages(host, this.#options.signal));
    return result;
  }

  /**
   * @param host undefined for the control machine
   * @throws GatewayEndedError
   */
  async run(
    command: ProvisionCommand,
    host: string | undefined,
    options: Pick<CommandOptions, 'name' | 'log' | 'onTask'>,
  ): Promise<CommandEnd & { readonly downloadProblems: readonly string[] }> {
    const { lab, provider, signal } = this.#options;
    const { runId, topology } = lab.descriptor;
    const place = host === undefined ? this.#machine.host : lab.host(host);
    const earlier = readDownloads(runId).length;
    const end = await streamCommand(command, place, { ...options, signal, onLine: () => undefined });
    if (end.end !== 'succeeded') await requireGateway(lab.descriptor, provider);
    return {
      ...end,
      downloadProblems: describeDownloadProblems(readDownloads(runId).slice(earlier), topology.downloads),
    };
  }

  close(): Promise<void> {
    return this.#machine.close();
  }

  #openHosts(): Promise<void> {
    const { signal } = this.#options;
    return this.#onRunningHosts(async (host) => {
      await host.run(['sh', '-euc', EQUIP_HOST_SCRIPT, 'sh', host.name], { signal });
      await openHost(host, this.#gateway, signal);
    });
  }

  async #onRunningHosts(work: (host: Host) => Promise<void>): Promise<void> {
    const { lab } = this.#options;
    await Promise.all(
      allHostsOf(lab).map(async (host) => (await lab.power(host.name).state()) === 'on' && work(host)),
    );
  }
}
