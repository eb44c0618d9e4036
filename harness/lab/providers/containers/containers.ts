// The provider "containers": each host is a systemd container on the bridge network of its lab.
import { createHash } from 'node:crypto';
import type Docker from 'dockerode';
import { DockerExecHost } from '../../../hosts/docker/docker-exec.ts';
import type { Host, Power } from '../../../hosts/host.ts';
import type {
  ControlMachine,
  GatewayMachine,
  ImageTags,
  Testbed,
  Provider,
  ProvisionOptions,
} from '../../../hosts/provider.ts';
import { type SystemdWaitOptions, waitForSystemd } from '../../../hosts/systemd.ts';
import { requireHostByName, removeIncompleteLab } from '../../../hosts/provider-helpers.ts';
import { DetachedWatchdog, disarmAllWatchdogs } from '../../../hosts/watchdog/detached-watchdog.ts';
import { hostsOfLab, type Description, type TestbedDescriptor } from '../../../domain/description.ts';
import { asError, EnvironmentError, HoldfastError, UsageError } from '../../../util/errors.ts';
import { runSteps, type StepWithDependencies } from '../../../util/steps.ts';
import { setTimeoutScale } from '../../../util/timeout-scale.ts';
import { MAX_SLOWNESS_FACTOR, withScaledTimers } from '../emulation.ts';
import { withMachineLock } from '../engine/engine-machine.ts';
import { type MachineFacts, readMachineFacts } from '../engine/machine-facts.ts';
import { isUnmetRequirement } from '../engine/requirement-status.ts';
import { checkMachine, checkRunningEngine, throwIfAnyUnmet } from '../engine/requirements.ts';
import { latestDescriptor, removeLabFolder, storeDescriptor } from '../lab-folder.ts';
import { BOOT_TIMEOUT_MS, ContainerPower } from './container-power.ts';
import {
  type NamedAddress,
  hostContainerOptions,
  type LabImage,
  observerContainerOptions,
} from './host-container.ts';
import type { startLabContainer } from './lab-container.ts';
import { createLabNetwork, prepareMachine } from './lab-network.ts';
import { removeLab } from './remove-lab.ts';
import { containerName, descriptorFromLabels, labelFilter } from './labels.ts';
import { findSavedDisks, saveDisks } from './saved-disks.ts';
import { openControlMachine, openGatewayMachine } from './side-machines.ts';

interface ContainersProviderOptions {
  /** The client must come from `findEngine` or `ensureEngine`, so that testcontainers uses the same Docker Engine. */
  readonly docker: Docker;
  /** The tags of images that already exist. Only `provision` needs them. */
  readonly images?: ImageTags;
}

const NETWORK_TIMEOUT_MS = 90_000;
const DEFAULT_DOCKER_SOCKET = '/var/run/docker.sock';

export class ContainersProvider implements Provider {
  readonly name = 'containers';
  readonly #docker: Docker;
  readonly #images: ContainersProviderOptions['images'];
  /** By container name. A host is made once, because it keeps its connections open. */
  readonly #hosts = new Map<string, DockerExecHost>();
  #imageIds: readonly (string | undefined)[] | undefined;

  constructor(options: ContainersProviderOptions) {
    this.#docker = options.docker;
    this.#images = options.images;
  }

  async unavailable(): Promise<string | undefined> {
    const [unmet] = (await checkRunningEngine(this.#docker)).filter(isUnmetRequirement);
    return unmet?.detail;
  }

  async provision(options: ProvisionOptions): Promise<Testbed> {
    const reason = await this.unavailable();
    if (reason !== undefined) {
      throw new EnvironmentError(`cannot create a lab of containers on this machine: ${reason}`, {
        hint: 'run holdfast doctor to see what is missing',
      });
    }
    if (this.#images === undefined) throw new Error('the provider was opened without images');
    const images = {
      host: await this.#inspectImage(this.#images.host),
      observer: await this.#inspectImage(this.#images.observer),
    };
    const machine = await this.#readMachine(images.observer);
    throwIfAnyUnmet(checkMachine(machine));
    const planned = machine.isEmulated
      ? withScaledTimers(options.topology, MAX_SLOWNESS_FACTOR)
      : options.topology;
    setTimeoutScale(planned.slowness ?? 1);
    let descriptor: TestbedDescriptor | undefined;
    const network: StepWithDependencies<void> = {
      name: 'network',
      needs: [],
      timeoutMs: NETWORK_TIMEOUT_MS,
      run: () =>
        withMachineLock(async () => {
          // Until this lock was taken, another lab could change the machine's limits.
          const current = await this.#readMachine(images.observer);
          descriptor = await createLabNetwork(this.#docker, { ...options, topology: planned }, current);
          await prepareMachine(this.#docker, images.observer.reference, options.runId, current);
        }),
    };
    try {
      await runSteps([network], undefined, options);
      if (!descriptor) throw new Error('the lab has no network');
      const saved =
        options.savedAs === undefined
          ? undefined
          : await findSavedDisks(
              this.#docker,
              await this.#inputsOfDisks(options.savedAs, descriptor),
              descriptor.topology,
            );
      await runSteps(this.#hostSteps(descriptor, images, machine, saved), undefined, options);
      return { ...this.#createTestbed(descriptor), ...(saved && { restoredFrom: saved }) };
    } catch (thrown) {
      const failure = asError(thrown);
      // Nothing is removed if this call created no network, because containers with this run's label may belong to another process.
      if (descriptor === undefined && failure.cause instanceof UsageError) throw failure.cause;
      throw await removeIncompleteLab(failure, () => this.destroy(options.runId));
    }
  }

  async #readMachine({ reference }: LabImage): Promise<MachineFacts> {
    const machine = await readMachineFacts(this.#docker, reference);
    if (!machine) throw new EnvironmentError('cannot inspect the machine of the Docker Engine');
    return machine;
  }

  async save(lab: Testbed, name: string, signal: AbortSignal): Promise<readonly string[]> {
    return saveDisks(this.#docker, lab, await this.#inputsOfDisks(name, lab.descriptor), signal);
  }

  /** Returns a digest of the name, and of what this provider adds to the content of the disks. */
  async #inputsOfDisks(name: string, { instance, topology }: TestbedDescriptor): Promise<string> {
    // The image of the user's Dockerfile keeps its tag when its content changes.
    this.#imageIds ??= await Promise.all(
      [this.#images?.host, this.#images?.control].map(
        async (tag) => tag && (await this.#docker.getImage(tag).inspect()).Id,
      ),
    );
    const parts = JSON.stringify([name, instance, topology.slowness, this.#imageIds]);
    return createHash('sha256').update(parts).digest('hex');
  }

  async attach(descriptor: TestbedDescriptor): Promise<Testbed> {
    const { runId, topology } = descriptor;
    const containers = await this.#docker.listContainers({ all: true, filters: labelFilter(runId) });
    const names = new Set(containers.flatMap(({ Names }) => Names));
    const absent = [...topology.hosts, topology.observer].filter(
      ({ name }) => !names.has(`/${containerName(runId, name)}`),
    );
    if (absent.length > 0) {
      const list = absent.map(({ name }) => name).join(', ');
      throw new HoldfastError(`the lab of run ${runId} is incomplete: no container for ${list}`, {
        hint: 'recreate the lab: holdfast down, then holdfast up',
      });
    }
    return this.#createTestbed(descriptor);
  }

  async list(): Promise<readonly TestbedDescriptor[]> {
    const networks = await this.#docker.listNetworks({ filters: labelFilter() });
    return Promise.all(
      networks.flatMap(({ Labels }) => descriptorFromLabels(Labels) ?? []).map(latestDescriptor),
    );
  }

  openControlMachine({ descriptor }: Testbed, image = this.#images?.control): Promise<ControlMachine> {
    if (image === undefined)
      throw new Error('the provider was opened without an image for the control machine');
    return openControlMachine(this.#docker, descriptor, image);
  }

  openGatewayMachine(descriptor: TestbedDescriptor): Promise<GatewayMachine> {
    return openGatewayMachine(this.#docker, descriptor);
  }

  async redescribe(descriptor: TestbedDescriptor): Promise<Testbed> {
    await storeDescriptor(descriptor);
    return this.#createTestbed(descriptor);
  }

  async destroy(runId?: string, note?: (text: string) => void): Promise<readonly string[]> {
    // The watchdogs are disarmed first, so that none starts a container during the removal.
    await disarmAllWatchdogs(runId);
    return removeLab(this.#docker, runId, note).finally(() => removeLabFolder(runId));
  }

  #hostSteps(
    descriptor: TestbedDescriptor,
    images: Record<'host' | 'observer', LabImage>,
    machine: MachineFacts,
    saved: readonly string[] = [],
  ): readonly StepWithDependencies<void>[] {
    const { runId, topology } = descriptor;
    const hosts = hostsOfLab(topology).map((plan, index): StepWithDependencies<void> => ({
      name: `host ${plan.name}`,
      needs: [],
      timeoutMs: BOOT_TIMEOUT_MS,
      run: async (_, signal) => {
        const blank = images.host.reference;
        const image = { ...images.host, blank, reference: saved[index] ?? blank };
        const boot = { timeoutMs: BOOT_TIMEOUT_MS, signal, ...(saved[index] && acceptedBootOf(topology)) };
        await lazyStartLabContainer(hostContainerOptions(descriptor, plan, image, machine), () =>
          waitForSystemd(this.#host(runId, plan), boot),
        );
      },
    }));
    const observer: StepWithDependencies<void> = {
      name: `observer ${topology.observer.name}`,
      needs: [],
      timeoutMs: BOOT_TIMEOUT_MS,
      run: async (_, signal) => {
        await lazyStartLabContainer(
          observerContainerOptions(descriptor, topology.observer, images.observer),
          () => this.#host(runId, topology.observer).run(['true'], { signal }),
        );
      },
    };
    return [...hosts, observer];
  }

  async #inspectImage(reference: string): Promise<LabImage> {
    try {
      const { Config: config } = await this.#docker.getImage(reference).inspect();
      // Cmd is null if the image has no command, contrary to its declared type.
      return {
        reference,
        command: [config.Entrypoint, config.Cmd as string[] | null].flatMap((words) => words ?? []),
      };
    } catch (thrown) {
      throw new EnvironmentError(`image ${reference} is not in the Docker Engine`, {
        cause: asError(thrown),
        hint: 'build the images: holdfast images build',
      });
    }
  }

  #createTestbed(descriptor: TestbedDescriptor): Testbed {
    const { topology, runId } = descriptor;
    setTimeoutScale(topology.slowness ?? 1);
    const hosts = topology.hosts.map((plan) => this.#host(runId, plan));
    const observer = this.#host(runId, topology.observer);
    const all = hostsOfLab(topology).map((plan) => this.#host(runId, plan));
    const host = (name: string): Host => requireHostByName(name, all, observer);
    const power = (name: string): Power =>
      new ContainerPower(
        this.#docker,
        { container: containerName(runId, name), observer: containerName(runId, observer.name) },
        host(name),
        { ...acceptedBootOf(topology), roles: topology.hosts.find((one) => one.name === name)?.roles ?? [] },
      );
    // Without an explicit setting, socketPath is a function that searches for the socket.
    const { socketPath: configured } = this.#docker.modem as { readonly socketPath?: unknown };
    const socketPath =
      typeof configured === 'string' && configured !== '' ? configured : DEFAULT_DOCKER_SOCKET;
    const watchdog = new DetachedWatchdog({
      runId,
      switchesOf: (names) => ({
        kind: 'engine',
        socketPath,
        containers: names.map((name) => containerName(runId, name)),
      }),
    });
    const cpuSeconds = async (): Promise<ReadonlyMap<string, number>> => {
      const used = [...all, observer].map(({ name }) => this.#cpuSeconds(runId, name));
      return new Map((await Promise.all(used)).flat());
    };
    return { descriptor, hosts, observer, host, power, watchdog, cpuSeconds };
  }

  /** Returns the host's name and its CPU time as a map entry, or no entry if the container is stopped or deleted. */
  async #cpuSeconds(runId: string, name: string): Promise<readonly (readonly [string, number])[]> {
    try {
      // Without one-shot, the Docker Engine waits a second to take another sample.
      const options = { stream: false, 'one-shot': true } as const;
      const stats = await this.#docker.getContainer(containerName(runId, name)).stats(options);
      const seconds = stats.cpu_stats.cpu_usage.total_usage / 1e9;
      return seconds > 0 ? [[name, seconds]] : [];
    } catch {
      return [];
    }
  }

  #host(runId: string, { name, address }: NamedAddress): DockerExecHost {
    const container = containerName(runId, name);
    const host =
      this.#hosts.get(container) ?? new DockerExecHost({ docker: this.#docker, name, address, container });
    this.#hosts.set(container, host);
    return host;
  }
}

/** The user's commands install units that have no use in a container, and fail at every boot. */
function acceptedBootOf({ provision }: Description): Pick<SystemdWaitOptions, 'accepts'> {
  return provision ? { accepts: 'degraded' } : {};
}

const lazyStartLabContainer: typeof startLabContainer = async (options, ready) =>
  (await import('./lab-container.ts')).startLabContainer(options, ready);
