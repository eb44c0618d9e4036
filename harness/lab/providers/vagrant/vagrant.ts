// The provider "vagrant": each host is a virtual machine, created by Vagrant with libvirt or VirtualBox.
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Provider, ProvisionOptions } from '../../../hosts/provider.ts';
import { stateDirectory } from '../../../hosts/state-directory.ts';
import { removeAfterFailure } from '../../../hosts/testbed-parts.ts';
import { disarmAll } from '../../../hosts/watchdog/detached-watchdog.ts';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { planIn } from '../../../domain/topology/topology.ts';
import { asError, EnvironmentError, HoldfastError, UsageError } from '../../../util/errors.ts';
import { stretchTimeouts } from '../../../util/patience.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { runSteps, type Step } from '../../../util/steps.ts';
import { instancesToTry, shiftTopology } from '../containers/instances.ts';
import { routedNetworks } from '../containers/lab-network.ts';
import { LabNotes } from '../lab-notes.ts';
import { chooseHypervisor, libvirtDriver, type Surroundings, thisMachine } from './available.ts';
import { type Box, chooseBox } from './boxes.ts';
import { vagrant } from './command.ts';
import { coarsenTimers, slownessOf, stretchedPlan } from './emulation.ts';
import { bootStep } from './first-boot.ts';
import type { Hypervisor } from './hypervisor.ts';
import { machineLab, type MachineLab, SSH_CONFIG } from './machine-lab.ts';
import { addMissing } from './other-box.ts';
import { freeManagementNetwork, machinePlan, type MachinePlan } from './plan.ts';
import { BOX_VARIABLE, vagrantSettings } from './settings.ts';

const VAGRANTFILE = fileURLToPath(new URL('../../../../vagrant/Vagrantfile', import.meta.url));
const UP = 'vagrant up';
const UP_TIMEOUT_MS = 1_800_000;
const DESTROY_TIMEOUT_MS = 300_000;
const SSH_CONFIG_TIMEOUT_MS = 120_000;

export interface VagrantOptions {
  /** Tests pass fakes for Vagrant and the hypervisors here. */
  readonly surroundings?: Surroundings;
  readonly notes?: LabNotes;
  /** The path of the box that holdfast has built. If it is undefined, the box that the user has set is used. */
  readonly box?: string | undefined;
}

export class VagrantProvider implements Provider {
  readonly name = 'vagrant';
  readonly #surroundings: Surroundings;
  readonly #notes: LabNotes;
  readonly #box: string | undefined;

  constructor({ surroundings, notes, box }: VagrantOptions = {}) {
    this.#surroundings = surroundings ?? thisMachine();
    this.#notes = notes ?? new LabNotes(join(stateDirectory(), 'vagrant'));
    this.#box = box;
  }

  /** Returns whether holdfast must build its own box. It builds a box only for libvirt, because VirtualBox needs another format. */
  async needsBox(): Promise<boolean> {
    if (process.env[BOX_VARIABLE]) return false;
    const choice = await chooseHypervisor(vagrantSettings().hypervisor, this.#surroundings);
    return 'hypervisor' in choice && choice.hypervisor.name === 'libvirt';
  }

  async unavailable(): Promise<string | undefined> {
    const choice = await chooseHypervisor(vagrantSettings().hypervisor, this.#surroundings);
    return 'reason' in choice ? choice.reason : undefined;
  }

  async provision(options: ProvisionOptions): Promise<MachineLab> {
    const { runId, topology } = options;
    const choice = await chooseHypervisor(vagrantSettings().hypervisor, this.#surroundings);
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
    const instance = await firstInstance(options);
    const descriptor: TestbedDescriptor = {
      provider: this.name,
      runId,
      instance,
      createdAt: new Date().toISOString(),
      topology: shiftTopology(topology, instance),
    };
    // The lab is recorded first, so that its machines can be removed even if this process is killed.
    await this.#notes.write(descriptor);
    try {
      const driver = await this.#writePlan(descriptor, choice.hypervisor, box);
      await runSteps([this.#up(runId, choice.hypervisor, options.progress)], undefined, options);
      const booted = machineLab(descriptor, choice.hypervisor, this.#folder(runId));
      await runSteps(booted.machines.map(bootStep(planIn(descriptor.topology))), undefined, options);
      const lab = driver === 'qemu' && needs ? await this.#stretched(booted) : booted;
      // holdfast's own box already has all programs and images.
      if (this.#box === undefined) await addMissing(lab, options);
      return lab;
    } catch (thrown) {
      throw await removeAfterFailure(asError(thrown), () => this.destroy(runId));
    }
  }

  /** Measures the slowness of emulated machines, and returns the lab with its timers scaled by that factor. */
  async #stretched(lab: MachineLab): Promise<MachineLab> {
    const slowness = Math.max(...(await Promise.all(lab.hosts.map(slownessOf))));
    await Promise.all(lab.hosts.map(coarsenTimers));
    const descriptor = {
      ...lab.descriptor,
      topology: stretchedPlan(planIn(lab.descriptor.topology), slowness),
    };
    await this.#notes.write(descriptor);
    lab.close?.();
    return this.attach(descriptor);
  }

  async attach(descriptor: TestbedDescriptor): Promise<MachineLab> {
    const { hypervisor } = await this.#plan(descriptor.runId);
    return machineLab(descriptor, this.#surroundings.hypervisors[hypervisor], this.#folder(descriptor.runId));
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
  #up(runId: string, { name }: Hypervisor, progress: ProgressListener): Step<void> {
    const folder = this.#folder(runId);
    return {
      name: UP,
      needs: [],
      timeoutMs: UP_TIMEOUT_MS,
      run: async (_, signal) => {
        await vagrant(folder, ['up', '--provider', name, '--parallel', '--no-provision'], {
          timeoutMs: UP_TIMEOUT_MS,
          signal,
          onLine: (line) => progress.output(UP, line),
        });
        const config = await vagrant(folder, ['ssh-config'], { timeoutMs: SSH_CONFIG_TIMEOUT_MS, signal });
        await writeFile(join(folder, SSH_CONFIG), config, { mode: 0o600 });
      },
    };
  }

  async #writePlan(descriptor: TestbedDescriptor, { name }: Hypervisor, box: Box): Promise<string> {
    const folder = this.#folder(descriptor.runId);
    const settings = vagrantSettings();
    const driver = settings.driver ?? (name === 'libvirt' ? await libvirtDriver() : 'kvm');
    const plan = machinePlan(descriptor, settings, {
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

  async #plan(runId: string): Promise<MachinePlan> {
    const path = join(this.#folder(runId), 'plan.json');
    try {
      return JSON.parse(await readFile(path, 'utf8')) as MachinePlan;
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
    await disarmAll(runId);
    // If plan.json is missing, no machines were created.
    const plan = await this.#plan(runId).catch(() => undefined);
    const swept = plan ? await this.#removeMachines(runId, plan) : [];
    await this.#notes.remove(runId);
    stretchTimeouts(1);
    return [...swept, `the lab of run ${runId}`];
  }

  async #removeMachines(runId: string, plan: MachinePlan): Promise<readonly string[]> {
    const options = { timeoutMs: DESTROY_TIMEOUT_MS };
    const refusal = await vagrant(this.#folder(runId), ['destroy', '--force', '--parallel'], options).then(
      () => undefined,
      asError,
    );
    try {
      const hypervisor = this.#surroundings.hypervisors[plan.hypervisor];
      const swept = await hypervisor.sweep(plan.network.name);
      return [...plan.machines.map(({ name }) => `machine ${plan.prefix}${name}`), ...swept];
    } catch (thrown) {
      throw new EnvironmentError(`the machines of run ${runId} could not be removed`, {
        cause: refusal ? new AggregateError([refusal, asError(thrown)], refusal.message) : thrown,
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
async function firstInstance({ topology, instance }: ProvisionOptions): Promise<number> {
  if (!topology.observer.local) return instance ?? 0;
  const [free = 0] = instancesToTry(topology, await routedNetworks(), instance);
  return free;
}
