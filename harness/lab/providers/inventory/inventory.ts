// The provider "inventory": existing hosts, reached over SSH.
import { join } from 'node:path';
import type { Host } from '../../../hosts/host.ts';
import { removePodAccess } from '../../../hosts/pod-access/host-access.ts';
import type { Testbed, Provider, ProvisionOptions } from '../../../hosts/provider.ts';
import { stateDirectory } from '../../../hosts/state-directory.ts';
import { disarmAllWatchdogs } from '../../../hosts/watchdog/detached-watchdog.ts';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { asError, EnvironmentError, UsageError } from '../../../util/errors.ts';
import { runSteps, type StepWithDependencies } from '../../../util/steps.ts';
import { TestbedRecordStore } from '../lab-notes.ts';
import { backUpHost, restoreHost } from './prepare-host.ts';
import { CommandPower } from './command-power.ts';
import { requireSuitableHosts } from './check-hosts.ts';
import { type MissingSoftwareCopy, prepareSoftwareCopy } from './missing-software.ts';
import { createSshHosts, type SshTestbed, sshTestbed } from './ssh-hosts.ts';

const BACKUP_TIMEOUT_MS = 90_000;
const CLEANUP_TIMEOUT_MS = 10_000;

export class InventoryProvider implements Provider {
  readonly name = 'inventory';
  readonly #notes: TestbedRecordStore;

  constructor(notes = new TestbedRecordStore(join(stateDirectory(), 'inventory'))) {
    this.#notes = notes;
  }

  unavailable(): Promise<string | undefined> {
    return Promise.resolve(undefined);
  }

  /**
   * Checks all hosts, then backs up what the cluster will overwrite.
   * @throws UsageError that lists all unmet requirements, before any host is changed
   */
  async provision(options: ProvisionOptions): Promise<Testbed> {
    const { topology, runId } = options;
    if (options.instance !== undefined && options.instance !== 0) {
      throw new UsageError('--instance does not apply to existing hosts: their addresses are fixed', {
        hint: 'run the command without --instance',
      });
    }
    const taken = (await this.#notes.list()).find((note) => sharesHosts(note, topology.hosts));
    if (taken) {
      throw new UsageError(
        `these hosts are in use by the lab of run ${taken.runId} (${taken.topology.name})`,
        { hint: `remove that lab first: holdfast down --cluster ${taken.runId}` },
      );
    }
    const descriptor: TestbedDescriptor = {
      provider: this.name,
      runId,
      instance: 0,
      createdAt: new Date().toISOString(),
      topology,
    };
    const testbed = this.#createTestbed(descriptor);
    let missing: MissingSoftwareCopy;
    try {
      missing = await prepareSoftwareCopy(await requireSuitableHosts(testbed, options), 'host', options);
    } catch (thrown) {
      testbed.close();
      throw thrown;
    }
    try {
      await this.#notes.write(descriptor);
      const backups = topology.hosts.map((plan): StepWithDependencies<SshTestbed> => ({
        name: `original state of ${plan.name} saved`,
        needs: [],
        timeoutMs: BACKUP_TIMEOUT_MS,
        run: () => backUpHost(testbed.host(plan.name), plan, topology),
      }));
      await runSteps(backups, testbed, options);
      await runSteps(missing.steps, testbed, options);
      return testbed;
    } catch (thrown) {
      throw await this.#cleanUpAfterFailure(runId, asError(thrown));
    } finally {
      await missing.close();
    }
  }

  async #cleanUpAfterFailure(runId: string, failure: Error): Promise<Error> {
    try {
      await this.destroy(runId);
      return failure;
    } catch (thrown) {
      return new EnvironmentError(`${failure.message}; ${asError(thrown).message}`, {
        cause: failure,
        hint: `retry the cleanup: holdfast down --cluster ${runId}`,
      });
    }
  }

  /** Registers an attached cluster on this machine, without changing its hosts. */
  async adopt(descriptor: TestbedDescriptor): Promise<Testbed> {
    await this.#notes.write(descriptor);
    return this.#createTestbed(descriptor);
  }

  attach(descriptor: TestbedDescriptor): Promise<Testbed> {
    return Promise.resolve(this.#createTestbed(descriptor));
  }

  list(): Promise<readonly TestbedDescriptor[]> {
    return this.#notes.list();
  }

  unreadable(): Promise<readonly string[]> {
    return this.#notes.unreadable(
      () => 'delete the file, and register the cluster again with holdfast attach',
    );
  }

  /** Removes clusters that holdfast created, and restores their hosts. Attached clusters are only unregistered. */
  async destroy(runId?: string): Promise<readonly string[]> {
    const removed: string[] = [];
    for (const note of await this.#notes.list()) {
      if (runId !== undefined && note.runId !== runId) continue;
      const { topology } = note;
      // Watchdogs of an attached cluster keep running: they may still have to switch hosts on.
      if (topology.cluster.isLab) await this.#removeCluster(note);
      else await this.#unregister(note);
      await this.#notes.remove(note.runId);
      removed.push(
        `${topology.cluster.isLab ? 'the cluster on the hosts of' : 'the record of'} ${topology.name}`,
      );
    }
    return removed;
  }

  /**
   * Unregisters an attached cluster. It removes holdfast's empty folders from the hosts, and the host access that holdfast got through
   * pods. Unreachable hosts are ignored.
   * @throws HoldfastError if that access could not be removed from a host. The cluster is unregistered even then, because its key no longer
   * exists.
   */
  async #unregister(descriptor: TestbedDescriptor): Promise<void> {
    const testbed = this.#createTestbed(descriptor);
    const tidy =
      // Earlier versions of holdfast left /run/holdfast-undo.lock behind.
      'rmdir /var/lib/holdfast/undo /var/lib/holdfast 2> /dev/null; [ -e /var/lib/holdfast ] || rm -f /run/holdfast-undo.lock';
    const tidied = testbed.hosts.map((host) =>
      host.run(['sh', '-c', tidy], { timeoutMs: CLEANUP_TIMEOUT_MS }),
    );
    await Promise.allSettled([
      ...tidied,
      testbed.observer.run(['rm', '-rf', testbed.places.programs], { timeoutMs: CLEANUP_TIMEOUT_MS }),
    ]);
    try {
      await removePodAccess(descriptor.topology, testbed.hosts);
    } finally {
      testbed.close();
      await this.#notes.remove(descriptor.runId);
    }
  }

  async #removeCluster(descriptor: TestbedDescriptor): Promise<void> {
    const testbed = this.#createTestbed(descriptor);
    const { topology, runId } = descriptor;
    const cleanups = [
      ...testbed.hosts.map((host) => restoreHost(host)),
      testbed.observer.run(['rm', '-rf', testbed.places.programs], { timeoutMs: CLEANUP_TIMEOUT_MS }),
    ];
    const outcomes = await Promise.allSettled(cleanups);
    testbed.close();
    const failures = outcomes.flatMap((outcome) =>
      outcome.status === 'rejected' ? [asError(outcome.reason)] : [],
    );
    // The watchdogs are disarmed only after a successful cleanup, because until then one of them may have to switch a host on.
    if (failures.length === 0) return disarmAllWatchdogs(runId);
    const what = `cleanup failed on some hosts of ${topology.name}`;
    throw new EnvironmentError([what, ...failures.map(({ message }) => message)].join('\n'), {
      cause: failures[0],
      hint: `retry with holdfast down --cluster ${runId}; if the hosts are gone for good, delete ${this.#notes.pathOf(runId)}`,
    });
  }

  #createTestbed(descriptor: TestbedDescriptor): SshTestbed {
    const { topology, runId } = descriptor;
    const commands = (name: string) => topology.hosts.find((plan) => plan.name === name)?.power;
    const powerOf = (host: Host) => new CommandPower(host, commands(host.name));
    return sshTestbed(descriptor, createSshHosts(topology), this.#notes.folderOf(runId), powerOf);
  }
}

function sharesHosts(note: TestbedDescriptor, hosts: readonly { readonly address: string }[]): boolean {
  const taken = new Set(note.topology.hosts.map(({ address }) => address));
  return hosts.some(({ address }) => taken.has(address));
}
