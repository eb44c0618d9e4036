// A provider creates and removes the hosts of a lab, or connects to existing hosts. It does not install Kubernetes.
import type { Duplex, Readable } from 'node:stream';
import { hostsOfLab, type TestbedDescriptor } from '../domain/description.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import type { ProgressListener } from '../util/progress.ts';
import type { Host, Power } from './host.ts';

/**
 * The hosts of a lab or of an attached cluster, and how holdfast reaches them.
 * @internal
 */
export interface Testbed {
  readonly descriptor: TestbedDescriptor;
  /** The cluster's hosts, in the topology's order; the observer is not one of them. */
  readonly hosts: readonly Host[];
  /** The host from which probes run. */
  readonly observer: Host;
  host(name: string): Host;
  power(name: string): Power;
  /**
   * CPU time that each host, including the observer, has used since it was started, in seconds. Only for hosts on this machine.
   */
  cpuSeconds?(): Promise<ReadonlyMap<string, number>>;
  readonly watchdog: Watchdog;
  /** The names of the saved disks from which the hosts booted, if they did. */
  readonly restoredFrom?: readonly string[];
  /** Where holdfast stores its files. By default they are on the observer, in folders that belong to root. */
  readonly places?: TestbedFolders;
  /** Closes open connections, which would keep this process running. */
  close?(): void;
}

/** Where holdfast keeps its own files for a testbed. */
export interface TestbedFolders {
  /** The folder that holds the records of the testbed and its runs, and the host that has this folder. */
  readonly notes: { readonly host: Host; readonly folder: string };
  /** A folder on the observer for programs, writable without root. */
  readonly programs: string;
}

/**
 * Switches on or thaws hosts if holdfast cannot do so itself. Runs in a separate process that survives the harness.
 */
export interface Watchdog {
  /**
   * Starts a watchdog, and resolves when it is running. The watchdog restores the hosts after `limitMs`, unless it is disarmed or the
   * testbed is removed first.
   * @param id a unique id of lower-case letters, digits and dashes
   */
  arm(id: string, hosts: readonly string[], limitMs: number): Promise<void>;
  /** Stops a watchdog. The call is idempotent, and works from any process. */
  disarm(id: string): Promise<void>;
}

/** What existing hosts must have before a cluster can be created on them. */
export interface HostRequirements {
  /** Container images, by their names in containerd. */
  readonly images: readonly string[];
  /** The Kubernetes version, for example "v1.20.2". */
  readonly kubernetesVersion: string;
  /** True if the kubelet of this Kubernetes version does not start on cgroup v2. */
  readonly needsCgroupV1?: boolean;
  /** Opens the files that can be copied to hosts which lack programs or images. */
  readonly openFiles: OpenHostFiles;
}

export type OpenHostFiles = (
  receiver: 'host' | 'observer',
  options: { readonly progress: ProgressListener; readonly signal?: AbortSignal | undefined },
) => Promise<HostFiles>;

/** An archive of files that are copied to /opt/holdfast on a host. */
export interface HostFiles {
  readonly bytes: number;
  /** Opens a tar archive of one folder. The archive can be opened several times. */
  open(): Promise<Readable>;
  close(): Promise<void>;
}

export interface ProvisionOptions {
  readonly topology: DescribedTopology;
  readonly runId: string;
  /** The requirements for existing hosts. If absent, holdfast installs everything except systemd. */
  readonly needs?: HostRequirements;
  /** The instance number of the lab. The default is the first free number. */
  readonly instance?: number;
  readonly progress: ProgressListener;
  readonly signal?: AbortSignal;
  /** Creates the hosts one after another instead of in parallel. The benchmark uses this. */
  readonly sequential?: boolean;
  /** Boot from disks that were saved under this name with the same images, if there are any. The name must never be shown. */
  readonly savedAs?: string | undefined;
}

export interface Provider {
  readonly name: string;
  /** The reason why this provider does not work on this machine; undefined if it does. */
  unavailable(): Promise<string | undefined>;
  /** Returns whether the hosts should be created from one of holdfast's Vagrant boxes. If the method is absent, they should not. */
  needsBox?(): Promise<boolean>;
  provision(options: ProvisionOptions): Promise<Testbed>;
  /** Saves the disks of a completely built cluster, and returns their names. The method is absent if the provider cannot save disks. */
  save?(testbed: Testbed, name: string, signal: AbortSignal): Promise<readonly string[]>;
  /**
   * Starts the machine that runs the user's commands. The method is absent if the provider cannot keep a lab from production.
   * @param image by default, the one that the provider was opened with
   */
  openControlMachine?(testbed: Testbed, image?: string): Promise<ControlMachine>;
  /** Returns the machine through which the lab downloads, and starts it if necessary. It is removed with the lab. */
  openGatewayMachine?(lab: TestbedDescriptor): Promise<GatewayMachine>;
  /** Replaces the topology of a lab, for this and all later commands. */
  redescribe?(descriptor: TestbedDescriptor): Promise<Testbed>;
  attach(descriptor: TestbedDescriptor): Promise<Testbed>;
  /** Lists all existing testbeds, including incomplete testbeds and testbeds of other processes. */
  list(): Promise<readonly TestbedDescriptor[]>;
  /** Notes for the user about testbeds that `list` leaves out because their records are damaged. */
  unreadable?(): Promise<readonly string[]>;
  /**
   * Removes the lab of a run, or all labs. Idempotent.
   * @param note gets what the lab may have changed on this machine for good
   * @returns descriptions of what was removed
   */
  destroy(runId?: string, note?: (text: string) => void): Promise<readonly string[]>;
}

/** The folder that the control machine shares with all hosts. */
export const SHARED_FOLDER = '/lab';

/** A machine in a lab's network that is no part of the cluster. */
export interface ControlMachine {
  readonly host: Host;
  /** While `work` runs, a host that reboots itself comes back. */
  whileHostsMayReboot<T>(work: () => Promise<T>): Promise<T>;
  close(): Promise<void>;
}

export interface GatewayMachine {
  readonly host: Host;
  /** Starts a program there, and returns its standard input and output. */
  connect(argv: readonly string[], onEnd: () => void): Promise<Duplex>;
}

/** Returns the hosts on which the user's commands work, including those that a commit is about to add. */
export function allHostsOf(testbed: Testbed): readonly Host[] {
  return hostsOfLab(testbed.descriptor.topology).map(({ name }) => testbed.host(name));
}

const TESTBED_RECORDS_FOLDER = '/etc/holdfast';

/** Where the records of a testbed are kept. By default on its observer, so that they are removed with the testbed. */
export function testbedRecordsLocation({
  places,
  observer,
}: Pick<Testbed, 'places' | 'observer'>): TestbedFolders['notes'] {
  return places?.notes ?? { host: observer, folder: TESTBED_RECORDS_FOLDER };
}

/** Tags of the images for hosts in containers. */
export interface ImageTags {
  readonly host: string;
  readonly observer: string;
  /** Set for a lab with the user's commands. */
  readonly control?: string;
}
