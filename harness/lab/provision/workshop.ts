// Lets the user's commands work on a lab that is already built, as they do while they provision one.
import type { Readable } from 'node:stream';
import type { RepositoryFile } from '../../config/lab-files/repository.ts';
import type { ProvisionCommand } from '../../domain/topology/provision.ts';
import { requireDescribedTopology } from '../../domain/topology/topology.ts';
import type { ControlMachine, Provider, Testbed } from '../../hosts/provider.ts';
import { silentProgress } from '../../util/progress.ts';
import { openPulledImage } from '../images/engine.ts';
import { ensureEngine } from '../providers/engine/engine.ts';
import { type CommandEnd, type CommandOptions, streamCommand } from './commands.ts';
import { EQUIP_HOST_SCRIPT, PACK_TOOLS_SCRIPT } from './equipment.ts';
import { Gateway } from './gateway.ts';
import { addressesByName, copyFiles, openHost } from './prepare.ts';

export interface WorkshopOptions {
  readonly lab: Testbed;
  readonly provider: Provider;
  /** The image of the control machine, for a lab whose hosts have another. */
  readonly image: string | undefined;
  /** The files to add to the lab's copy of the repository. */
  readonly files: readonly RepositoryFile[];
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
    const { lab, provider, image, files, signal } = options;
    const machine = await provider.openControlMachine?.(lab, image);
    if (!machine) throw new Error(`the provider ${provider.name} has no control machine`);
    const topology = requireDescribedTopology(lab.descriptor.topology);
    const { host: control } = machine;
    const openImage = async (name: string): Promise<Readable> =>
      openPulledImage(await ensureEngine({ progress: silentProgress, signal }), name, signal);
    const { kubernetesVersion } = topology.cluster;
    const [gateway] = await Promise.all([
      Gateway.start({ control, kubernetesVersion, addresses: addressesByName(topology), openImage, signal }),
      copyFiles(control, files, signal),
      topology.provision ? undefined : control.run(['sh', '-euc', PACK_TOOLS_SCRIPT], { signal }),
    ]);
    await openHost(control, control, signal);
    const workshop = new Workshop(options, machine, gateway);
    await workshop.#openHosts();
    return workshop;
  }

  /** Runs `work` when the hosts that are on can take commands. They may have booted, or been replaced, since the last time. */
  async session<T>(work: () => Promise<T>): Promise<T> {
    await this.#openHosts();
    return this.#machine.whileHostsMayReboot(work);
  }

  /** @param host undefined for the control machine */
  run(
    command: ProvisionCommand,
    host: string | undefined,
    options: Pick<CommandOptions, 'name' | 'log'>,
  ): Promise<CommandEnd> {
    const { lab, signal } = this.#options;
    const place = host === undefined ? this.#machine.host : lab.host(host);
    return streamCommand(command, place, { ...options, signal, onLine: () => undefined });
  }

  /** The addresses that the lab could not answer. */
  get refused(): readonly string[] {
    return [...this.#gateway.refused];
  }

  async close(): Promise<void> {
    await this.#gateway.close();
    await this.#machine.close();
  }

  async #openHosts(): Promise<void> {
    const { lab, signal } = this.#options;
    await Promise.all(
      lab.hosts.map(async (host) => {
        if ((await lab.power(host.name).state()) !== 'on') return;
        await host.run(['sh', '-euc', EQUIP_HOST_SCRIPT, 'sh', host.name], { signal });
        await openHost(host, this.#machine.host, signal);
      }),
    );
  }
}
