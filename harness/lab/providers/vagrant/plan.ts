// The input of vagrant/Vagrantfile: all settings of the machines of a lab, as JSON.
import ipaddr from 'ipaddr.js';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { requireDescribedTopology } from '../../../domain/topology/topology.ts';
import { HoldfastError } from '../../../util/errors.ts';
import { networksOverlap } from '../containers/instances.ts';
import { networkName } from '../containers/labels.ts';
import type { VagrantBox } from './boxes.ts';
import type { HypervisorName, LibvirtDriver, VagrantSettings } from './settings.ts';

export interface VagrantfileInput extends VagrantBox {
  readonly hypervisor: HypervisorName;
  readonly memoryMiB: number;
  readonly cpus: number;
  readonly bootTimeoutS: number;
  /** The prefix of the machines' names in the hypervisor. */
  readonly prefix: string;
  /** The isolated lab network. */
  readonly network: {
    readonly name: string;
    readonly netmask: string;
    /** The address of holdfast's own machine on the lab network. It is set only if that machine is the observer. */
    readonly hostAddress?: string;
  };
  readonly libvirt: {
    readonly driver: LibvirtDriver;
    readonly cpuMode: 'host-passthrough' | 'custom';
    /** The CPU model, which is set only if `cpuMode` is "custom". */
    readonly cpuModel?: string;
    /** The network through which Vagrant reaches the machines. */
    readonly managementNetwork: string;
    readonly managementAddress: string;
  };
  /** The virtual machines to create: the cluster's hosts, and also the observer unless holdfast's own machine is the observer. */
  readonly machines: readonly { readonly name: string; readonly address: string }[];
}

interface VagrantChoices extends Pick<VagrantfileInput, 'hypervisor'> {
  readonly box: VagrantBox;
  readonly driver: LibvirtDriver;
  /** The CIDR of a free network, which becomes Vagrant's management network. */
  readonly managementAddress: string;
}

/** The candidates for the management network, through which Vagrant reaches the machines. */
const MANAGEMENT_NETWORK_CANDIDATES = Array.from({ length: 50 }, (_, index) => `192.168.${200 + index}.0/24`);

/** The boot timeout for each libvirt driver. Emulated machines (qemu) boot much more slowly. */
const BOOT_TIMEOUT_S = { kvm: 300, qemu: 900 } as const;

/**
 * The CPU model EPYC can run every distribution and, unlike QEMU's "max", does not announce fast string operations (erms). With erms,
 * kernels clear and copy memory byte by byte, which takes 20 µs per page instead of 1 µs in QEMU 7.2.
 */
const EMULATED_CPU = { cpuMode: 'custom', cpuModel: 'EPYC' } as const;

export function vagrantfileInput(
  { runId, topology }: Pick<TestbedDescriptor, 'runId' | 'topology'>,
  settings: VagrantSettings,
  { hypervisor, box, driver, managementAddress }: VagrantChoices,
): VagrantfileInput {
  const { memoryMiB, cpus } = settings;
  const [, prefixLength = ''] = requireDescribedTopology(topology).network.split('/');
  const { observer } = topology;
  return {
    hypervisor,
    ...box,
    memoryMiB,
    cpus,
    bootTimeoutS: BOOT_TIMEOUT_S[driver],
    prefix: `${networkName(runId)}-`,
    network: {
      name: networkName(runId),
      // The netmask is explicit, because Vagrant's default of /24 would not contain all hosts.
      netmask: ipaddr.IPv4.subnetMaskFromPrefixLength(Number(prefixLength)).toString(),
      ...(observer.local && { hostAddress: observer.address }),
    },
    libvirt: {
      driver,
      ...(driver === 'qemu' ? EMULATED_CPU : { cpuMode: 'host-passthrough' }),
      managementNetwork: `${networkName(runId)}-management`,
      managementAddress,
    },
    machines: [...topology.hosts, ...(observer.local ? [] : [observer])].map(({ name, address }) => ({
      name,
      address,
    })),
  };
}

/** @param taken CIDRs of the routes of this machine */
export function freeManagementNetwork(taken: readonly string[]): string {
  const free = MANAGEMENT_NETWORK_CANDIDATES.find(
    (candidate) => !taken.some((cidr) => networksOverlap(candidate, cidr)),
  );
  if (free !== undefined) return free;
  throw new HoldfastError(
    `no free management network for Vagrant: ${MANAGEMENT_NETWORK_CANDIDATES[0] ?? ''} to ${MANAGEMENT_NETWORK_CANDIDATES.at(-1) ?? ''} are all in use`,
    { hint: 'remove labs that you no longer need with holdfast down' },
  );
}
