// Providers create and remove the hosts of a lab, or reach those that exist. They do not install Kubernetes.
import type { Readable } from 'node:stream';
import type { TestbedDescriptor } from '../domain/description.ts';
import type { Plan } from '../domain/topology/topology.ts';
import type { ProgressListener } from '../util/progress.ts';
import type { Host, Power } from './host.ts';

/** The hosts of a lab or of an attached cluster, and how holdfast reaches them. */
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
  /** The hosts booted from the disks of a finished cluster. */
  readonly isRestored?: true;
  /** Default: on the observer, in folders of root. */
  readonly places?: TestbedPlaces;
  /** Closes open connections, which would keep this process running. */
  close?(): void;
}

/** Where holdfast keeps its own files for a testbed. */
export interface TestbedPlaces {
  /** The folder with the records of the testbed and its runs, and the host it is on. */
  readonly notes: { readonly host: Host; readonly folder: string };
  /** A folder on the observer for programs, writable without root. */
  readonly programs: string;
}

/**
 * Switches on or thaws hosts if holdfast cannot do so itself. Runs in a separate process that survives the harness.
 */
export interface Watchdog {
  /**
   * Resolves when the watchdog is running. It restores the hosts when the limit is reached, unless it is disarmed or the testbed
   * is removed before.
   * @param id lower-case letters, digits and dashes; unique
   */
  arm(id: string, hosts: readonly string[], limitMs: number): Promise<void>;
  /** Idempotent. Works from any process. */
  disarm(id: string): Promise<void>;
}

/** What existing hosts must have before a cluster can be created on them. */
export interface ClusterNeeds {
  /** Container images, by their names in containerd. */
  readonly images: readonly string[];
  /** For example "v1.20.2". */
  readonly kubernetesVersion: string;
  /** Its kubelet does not start on cgroup v2. */
  readonly needsCgroupV1?: boolean;
  /** Opens what can be copied to hosts that lack programs or images. */
  readonly openFiles: OpenHostFiles;
}

export type OpenHostFiles = (
  receiver: 'host' | 'observer',
  options: { readonly progress: ProgressListener; readonly signal?: AbortSignal | undefined },
) => Promise<HostFiles>;

/** For /opt/holdfast on hosts. */
export interface HostFiles {
  readonly bytes: number;
  /** A tar archive of one folder. Can be opened several times. */
  open(): Promise<Readable>;
  close(): Promise<void>;
}

export interface ProvisionOptions {
  readonly topology: Plan;
  readonly runId: string;
  /**
   * Requirements for existing hosts. Absent: holdfast installs everything but systemd itself.
   */
  readonly needs?: ClusterNeeds;
  /** Default: the first free instance. */
  readonly instance?: number;
  readonly progress: ProgressListener;
  readonly signal?: AbortSignal;
  /** Creates one host after the other, for the benchmark. */
  readonly sequential?: boolean;
  /** Boot from disks that were saved under this name for the same topology and images, if there are any. */
  readonly savedAs?: string | undefined;
}

export interface Provider {
  readonly name: string;
  /** The reason why this provider does not work on this machine; undefined if it does. */
  unavailable(): Promise<string | undefined>;
  /** Whether the hosts should be made from a box of holdfast's. Absent: no. */
  needsBox?(): Promise<boolean>;
  provision(options: ProvisionOptions): Promise<Testbed>;
  /** Saves the disks of a finished cluster. Absent: not supported. */
  save?(testbed: Testbed, name: string): Promise<void>;
  attach(descriptor: TestbedDescriptor): Promise<Testbed>;
  /** All existing testbeds, including incomplete ones and those of other processes. */
  list(): Promise<readonly TestbedDescriptor[]>;
  /** Notes for the user about testbeds that `list` leaves out because their records are damaged. */
  unreadable?(): Promise<readonly string[]>;
  /** Removes the lab of a run, or all labs. Idempotent. @returns descriptions of what was removed */
  destroy(runId?: string): Promise<readonly string[]>;
}

const NOTES_FOLDER = '/etc/holdfast';

/** Where the records of a testbed are kept. By default on its observer, so that they are removed with the testbed. */
export function testbedNotes({
  places,
  observer,
}: Pick<Testbed, 'places' | 'observer'>): TestbedPlaces['notes'] {
  return places?.notes ?? { host: observer, folder: NOTES_FOLDER };
}

/** Tags of the images for hosts in containers. */
export interface ImageTags {
  readonly host: string;
  readonly observer: string;
}
