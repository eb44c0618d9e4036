// The provider "vagrant": each host is a virtual machine, created by Vagrant with libvirt or VirtualBox.
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Provider, ProvisionOptions } from '../../../hosts/provider.ts';
import { stateDirectory } from '../../../hosts/state-directory.ts';
import { removeIncompleteLab } from '../../../hosts/provider-helpers.ts';
import { disarmAllWatchdogs } from '../../../hosts/watchdog/detached-watchdog.ts';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { requireDescribedTopology } from '../../../domain/topology/topology.ts';
import { asError, EnvironmentError, HoldfastError, UsageError } from '../../../util/errors.ts';
import { setTimeoutScale } from '../../../util/timeout-scale.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { runSteps, type StepWithDependencies } from '../../../util/steps.ts';
import { instancesToTry, shiftTopologyAddresses } from '../containers/instances.ts';
import { routedNetworks } from './routes.ts';
import { TestbedRecordStore } from '../lab-notes.ts';
import {
  chooseHypervisor,
  detectLibvirtDriver,
  type VirtualizationTools,
  localVirtualizationTools,
} from './choose-hypervisor.ts';
import { type VagrantBox, chooseBox } from './boxes.ts';
import { runVagrant } from './command.ts';
import { raiseTimerSlack, measureSlowness, withScaledTimers } from '../emulation.ts';
import { firstBootStep } from './first-boot.ts';
import type { Hypervisor } from './hypervisor.ts';
import { createVirtualMachineLab, type VirtualMachineLab, SSH_CONFIG_FILE } from './machine-lab.ts';
import { copyMissingSoftware } from './other-box.ts';
import { freeManagementNetwork, vagrantfileInput, type VagrantfileInput } from './plan.ts';
import { BOX_VARIABLE, vagrantSettings } from './settings.ts';

const VAGRANTFILE = fileURLToPath(new URL('../../../../vagrant/Vagrantfile', import.meta.url));
const VAGRANT_UP_TASK = 'vagrant up';
const VAGRANT_UP_TIMEOUT_MS = 1_800_000;
const DESTROY_TIMEOUT_MS = 300_000;
const SSH_CONFIG_TIMEOUT_MS = 120_000;

export interface VagrantOptions {
  /** Tests pass fakes for Vagrant and the hypervisors here. */
  readonly surroundings?: VirtualizationTools;
  readonly notes?: TestbedRecordStore;
  /** The path of the box that holdfast has built. If it is undefined, the box that the user has set is used. */
  readonly box?: string | undefined;
}

export class VagrantProvider implements Provider {
  readonly name = 'vagrant';
  readonly #tools: VirtualizationTools;
  readonly #notes: TestbedRecordStore;
  readonly #box: string | undefined;

  constructor({ surroundings, notes, box }: VagrantOptions = {}) {
    this.#tools = surroundings ?? localVirtualizationTools();
    this.#notes = notes ?? new TestbedRecordStore(join(stateDirectory(), 'vagrant'));
    this.#box = box;
  }

  /** Returns whether holdfast must build its own box. It builds a box only for libvirt, because VirtualBox needs another format. */
  async needsBox(): Promise<boolean> {
    if (process.env[BOX_VARIABLE]) return false;
    const choice = await chooseHypervisor(vagrantSettings().hypervisor, this.#tools);
    return 'hypervisor' in choice && choice.hypervisor.name === 'libvirt';
  }

  async unavailable(): Promise<string | undefined> {
    const choice = await chooseHypervisor(vagrantSettings().hypervisor, this.#tools);
    return 'reason' in choice ? choice.reason : undefined;
  }

  async provision(options: ProvisionOptions): Promise<VirtualMachineLab> {
    const { runId, topology } = options;
    const choice = await chooseHypervisor(vagrantSettings().hypervisor, this.#tools);
    if ('reason' in choice) {
      throw new EnvironmentError(
        `cannot create a lab of virtual machines on this machine: ${choice.reason}`,
        { hint: 'run holdfast doctor to see what is missing; docs/vagrant.md lists the requirements' },
      );
    }
    if ((await this.#notes.list()).some((note) => note.runId === runId)) {
      throw new UsageError(`run ${runId} already has a lab`, {
        hint: `remove it first: holdfast down --cluster ${runId}`,
      });
    }
    if (topology.observer.local && choice.hypervisor.name !== 'libvirt') {
      throw new UsageError(
        'observer.local requires libvirt: with VirtualBox, this machine has no address on the lab network',
        {
          hint: 'remove local: true from the topology, and the observer is a machine of its own',
        },
      );
    }
    const { needs, signal } = options;
    const asked = this.#box ?? vagrantSettings().box;
    const box = await chooseBox({ asked, hypervisor: choice.hypervisor.name, needs, signal });
    const instance = await chooseInstanceNumber(options);
    const descriptor: TestbedDescriptor = {
      provider: this.name,
      runId,
      instance,
      createdAt: new Date().toISOString(),
      topology: shiftTopologyAddresses(topology, instance),
    };
    // The lab is recorded first, so that its machines can be removed even if this process is killed.
    await this.#notes.write(descriptor);
    try {
      const driver = await this.#writePlan(descriptor, choice.hypervisor, box);
      await runSteps([this.#vagrantUpStep(runId, choice.hypervisor, options.progress)], undefined, options);
      const booted = createVirtualMachineLab(descriptor, choice.hypervisor, this.#folder(runId));
      await runSteps(
        booted.machines.map(firstBootStep(requireDescribedTopology(descriptor.topology))),
        undefined,
        options,
      );
      const lab = driver === 'qemu' && needs ? await this.#adaptToEmulation(booted) : booted;
      // holdfast's own box already has all programs and images.
      if (this.#box === undefined) await copyMissingSoftware(lab, options);
      return lab;
    } catch (thrown) {
      throw await removeIncompleteLab(asError(thrown), () => this.destroy(runId));
    }
  }

  /** Measures the slowness of emulated machines, and returns the lab with its timers scaled by that factor. */
  async #adaptToEmulation(lab: VirtualMachineLab): Promise<VirtualMachineLab> {
    const slowness = Math.max(...(await Promise.all(lab.hosts.map(measureSlowness))));
    await Promise.all(lab.hosts.map(raiseTimerSlack));
    const descriptor = {
      ...lab.descriptor,
      topology: withScaledTimers(requireDescribedTopology(lab.descriptor.topology), slowness),
    };
    await this.#notes.write(descriptor);
    lab.close?.();
    return this.attach(descriptor);
  }

  async attach(descriptor: TestbedDescriptor): Promise<VirtualMachineLab> {
    const { hypervisor } = await this.#readPlan(descriptor.runId);
    return createVirtualMachineLab(
      descriptor,
      this.#tools.hypervisors[hypervisor],
      this.#folder(descriptor.runId),
    );
  }

  list(): Promise<readonly TestbedDescriptor[]> {
    return this.#notes.list();
  }

  unreadable(): Promise<readonly string[]> {
    return this.#notes.unreadable((runId) => `remove its machines with holdfast down --cluster ${runId}`);
  }

  async destroy(runId?: string): Promise<readonly string[]> {
    const removed: string[] = [];
    for (const noted of await this.#notes.runIds()) {
      if (runId === undefined || noted === runId) removed.push(...(await this.#remove(noted)));
    }
    return removed;
  }

  /** Returns the step that runs `vagrant up`. libvirt creates all machines in parallel, and VirtualBox one after the other. */
  #vagrantUpStep(
    runId: string,
    { name }: Hypervisor,
    progress: ProgressListener,
  ): StepWithDependencies<void> {
    const folder = this.#folder(runId);
    return {
      name: VAGRANT_UP_TASK,
      needs: [],
      timeoutMs: VAGRANT_UP_TIMEOUT_MS,
      run: async (_, signal) => {
        await runVagrant(folder, ['up', '--provider', name, '--parallel', '--no-provision'], {
          timeoutMs: VAGRANT_UP_TIMEOUT_MS,
          signal,
          onLine: (line) => progress.output(VAGRANT_UP_TASK, line),
        });
        const config = await runVagrant(folder, ['ssh-config'], { timeoutMs: SSH_CONFIG_TIMEOUT_MS, signal });
        await writeFile(join(folder, SSH_CONFIG_FILE), config, { mode: 0o600 });
      },
    };
  }

  async #writePlan(descriptor: TestbedDescriptor, { name }: Hypervisor, box: VagrantBox): Promise<string> {
    const folder = this.#folder(descriptor.runId);
    const settings = vagrantSettings();
    const driver = settings.driver ?? (name === 'libvirt' ? await detectLibvirtDriver() : 'kvm');
    const plan = vagrantfileInput(descriptor, settings, {
      hypervisor: name,
      box,
      driver,
      managementAddress: freeManagementNetwork((await routedNetworks()).map(({ cidr }) => cidr)),
    });
    await mkdir(folder, { recursive: true });
    await copyFile(VAGRANTFILE, join(folder, 'Vagrantfile'));
    await writeFile(join(folder, 'plan.json'), `${JSON.stringify(plan, undefined, 2)}\n`);
    return driver;
  }

  async #readPlan(runId: string): Promise<VagrantfileInput> {
    const path = join(this.#folder(runId), 'plan.json');
    try {
      return JSON.parse(await readFile(path, 'utf8')) as VagrantfileInput;
    } catch (thrown) {
      throw new HoldfastError(`the lab of run ${runId} is incomplete: ${path} cannot be read`, {
        cause: thrown,
        hint: 'recreate the lab: holdfast down, then holdfast up',
      });
    }
  }

  /** Removes a lab with Vagrant, and then searches by name for half-created machines that Vagrant has no record of. */
  async #remove(runId: string): Promise<readonly string[]> {
    // The watchdogs are disarmed first, so that none starts a machine during the removal.
    await disarmAllWatchdogs(runId);
    // If plan.json is missing, no machines were created.
    const plan = await this.#readPlan(runId).catch(() => undefined);
    const swept = plan ? await this.#removeMachines(runId, plan) : [];
    await this.#notes.remove(runId);
    setTimeoutScale(1);
    return [...swept, `the lab of run ${runId}`];
  }

  async #removeMachines(runId: string, plan: VagrantfileInput): Promise<readonly string[]> {
    const options = { timeoutMs: DESTROY_TIMEOUT_MS };
    const destroyError = await runVagrant(
      this.#folder(runId),
      ['destroy', '--force', '--parallel'],
      options,
    ).then(() => undefined, asError);
    try {
      const hypervisor = this.#tools.hypervisors[plan.hypervisor];
      const swept = await hypervisor.sweep(plan.network.name);
      return [...plan.machines.map(({ name }) => `machine ${plan.prefix}${name}`), ...swept];
    } catch (thrown) {
      throw new EnvironmentError(`the machines of run ${runId} could not be removed`, {
        cause: destroyError
          ? new AggregateError([destroyError, asError(thrown)], destroyError.message)
          : thrown,
        hint: 'run holdfast down again',
      });
    }
  }

  #folder(runId: string): string {
    return this.#notes.folderOf(runId);
  }
}

/**
 * Chooses the instance number, which shifts the lab's addresses. Lab networks are isolated, so all labs can use the same addresses. A free
 * range is needed only if this machine is the observer, and so has an address on the lab network.
 */
async function chooseInstanceNumber({ topology, instance }: ProvisionOptions): Promise<number> {
  if (!topology.observer.local) return instance ?? 0;
  const [free = 0] = instancesToTry(topology, await routedNetworks(), instance);
  return free;
}
