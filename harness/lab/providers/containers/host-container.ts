// Builds the Docker options for containers that act as whole machines.
import type { ContainerCreateOptions, MountSettings } from 'dockerode';
import { hostsOfLab, type HostPlan, type TestbedDescriptor } from '../../../domain/description.ts';
import { gatewayOf, sideMachineAddresses } from '../../../domain/topology/addresses.ts';
import { requireDescribedTopology } from '../../../domain/topology/topology.ts';
import { type MachinePrivileges, privilegedHostConfig } from '../engine/capabilities.ts';
import type { KernelDescription } from '../engine/kernel-features.ts';
import { BLANK_IMAGE_LABEL, containerName, networkName, runLabels } from './labels.ts';
import { SHARED_FOLDER } from '../../../hosts/provider.ts';
import { PRIVATE_KERNEL_SETTINGS_SCRIPT, withSystemCallFilter } from './kernel-shield.ts';
import { UNPACK_SCRIPT } from './saved-archives.ts';
import { MOUNT_VAR_SCRIPT, VOLUME_MOUNT_POINT } from './var-disk.ts';

/** An image and the command that it runs as PID 1. */
export interface LabImage {
  readonly reference: string;
  readonly command: readonly string[];
  /** The image of a blank host, if `reference` is a saved disk. */
  readonly blank?: string;
}

export interface NamedAddress {
  readonly name: string;
  readonly address: string;
  readonly names?: Readonly<Record<string, string>>;
}

// This command makes the container resolve names only from /etc/hosts. On an internal network, Docker's resolver gets no answer, so every
// lookup of a name without an IPv6 address would hang for ten seconds.
const WRITE_NSSWITCH_COMMAND = `printf 'passwd: files\\ngroup: files\\nshadow: files\\nhosts: files\\n' > /etc/nsswitch.conf`;

/**
 * Installers replace /etc/hosts and its siblings, which Docker's mounts would refuse, and expect their edits to outlast a reboot. An
 * installer that reboots a host waits for a new boot id.
 */
const OWN_NAME_FILES_SCRIPT = `for file in /etc/hosts /etc/hostname /etc/resolv.conf; do
  given=$(cat $file)
  umount $file
  [ -e /etc/holdfast/has-booted ] || printf '%s\\n' "$given" > $file
done
mkdir -p /etc/holdfast
if [ -e /etc/holdfast/is-provisioning ]; then
  cat /proc/sys/kernel/random/uuid > /run/boot_id
  mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
fi
touch /etc/holdfast/has-booted`;

/** A new network namespace inherits this setting from the machine, where Docker has turned it on. */
const RESET_FORWARDING_COMMAND = 'echo 0 > /proc/sys/net/ipv4/ip_forward';

/** kubeadm's preflight checks read these options. Many kernels have them only in the machine's /boot. */
function kernelConfigCommand({ config = '' }: KernelDescription): string {
  const options = config.match(
    /^CONFIG_(\w*(CGROUP|_NS|GROUP_SCHED|SECCOMP|BPF)\w*|NAMESPACES|CPUSETS|MEMCG|CFS_BANDWIDTH|INET|EXT4_FS|PROC_FS|OVERLAY_FS|BLK_DEV_DM|NETFILTER_XT_\w+)=[ym]$/gm,
  );
  return options
    ? `[ -e /proc/config.gz ] || [ ! -d /boot ] || printf '%s\\n' ${options.join(' ')} > "/boot/config-$(uname -r)"`
    : ':';
}

/** Vagrant's machines have another interface before their own. lab/provision gives this one its address, and removes it afterwards. */
const RESERVE_VAGRANT_INTERFACE_COMMAND =
  '[ -e /etc/holdfast/is-provisioned ] || ip link add name vagrant type bridge';

/** kubelet needs /dev/kmsg, fuse-overlayfs needs /dev/fuse, and some pod networks need /dev/net/tun. */
const CREATE_DEVICES_SCRIPT = `mkdir -p /dev/net
mknod /dev/kmsg c 1 11
mknod -m 666 /dev/fuse c 10 229
mknod -m 666 /dev/net/tun c 10 200`;

/**
 * Hosts get four times the default CPU share; with much more, holdfast's own commands would time out. All hosts get the same share, because
 * a request needs both an apiserver and etcd, and is late if either waits for a CPU.
 */
const HOST_CPU_SHARES = 4_096;
const OBSERVER_CPU_SHARES = 10 * HOST_CPU_SHARES;

const IDLE_COMMAND = ['tini', '--', 'sleep', 'infinity'];

/** Returns the container options for a host of the cluster, which runs systemd. */
export function hostContainerOptions(
  lab: TestbedDescriptor,
  plan: HostPlan,
  image: LabImage,
  machine: MachinePrivileges & { readonly memoryBytes: number; readonly kernel: KernelDescription },
): ContainerCreateOptions {
  const privileges = privilegedHostConfig(machine);
  const isProvisioned = lab.topology.provision !== undefined;
  const options = labContainerOptions(
    lab,
    plan,
    image,
    [
      PRIVATE_KERNEL_SETTINGS_SCRIPT,
      isProvisioned ? OWN_NAME_FILES_SCRIPT : WRITE_NSSWITCH_COMMAND,
      ...(isProvisioned ? [RESERVE_VAGRANT_INTERFACE_COMMAND, RESET_FORWARDING_COMMAND] : []),
      kernelConfigCommand(machine.kernel),
      ...ownInterfaceScripts(plan),
      defaultRouteCommand(lab),
      CREATE_DEVICES_SCRIPT,
      MOUNT_VAR_SCRIPT,
      UNPACK_SCRIPT,
    ].join('\n'),
    {
      ...privileges,
      SecurityOpt: withSystemCallFilter(privileges.SecurityOpt as string[]),
      Mounts: [...(privileges.Mounts ?? []), sharedFolderMount(lab.runId)],
      // Nodes of Kubernetes have no swap, and memory-pressure would only fill it. cgroup v2 forbids swap if both limits are equal.
      ...(machine.hasCgroupV2
        ? { Memory: machine.memoryBytes, MemorySwap: machine.memoryBytes }
        : { MemorySwappiness: 0 }),
      CgroupnsMode: 'private',
      Tmpfs: { '/run': 'exec', '/tmp': 'exec' },
      CpuShares: HOST_CPU_SHARES,
    },
  );
  const Labels = { ...options.Labels, [BLANK_IMAGE_LABEL]: image.blank ?? image.reference };
  return { ...options, Labels, Volumes: { [VOLUME_MOUNT_POINT]: {} } };
}

/**
 * Moves the host's address to an interface with the name that the user's files use, on top of Docker's eth0. If eth0 were renamed, Docker
 * would not disconnect it when the host ends. A bridge is the second choice, because it drops what kube-proxy forwards to another node.
 */
function ownInterfaceScripts({ interface: name = 'eth0' }: HostPlan): readonly string[] {
  if (name === 'eth0') return [];
  const bridge = `ip link add name ${name} address $mac type bridge mcast_snooping 0; ip link set dev eth0 master ${name}`;
  return [
    `address=$(ip -4 -oneline address show dev eth0 | awk '{ print $4 }')`,
    'mac=$(cat /sys/class/net/eth0/address)',
    'ip -4 address flush dev eth0',
    'ip link set dev eth0 address "06${mac#??}"',
    // eth0 must not answer for the host's addresses. With "arp off", keepalived would send no gratuitous ARP on top of it.
    'echo 8 > /proc/sys/net/ipv4/conf/eth0/arp_ignore',
    name.startsWith('br')
      ? bridge
      : `ip link add name ${name} link eth0 address $mac type macvlan mode bridge || { ${bridge}; }`,
    `ip address add "$address" broadcast + dev ${name}`,
    `ip link set dev ${name} up`,
  ];
}

/**
 * A host needs a route to a cluster IP before kube-proxy's rules see the packet, and since version 25 Docker adds no default route on an
 * internal network. Unless the lab has the user's commands, nothing has the gateway's address, so the route leads nowhere. Some images have
 * no program ip.
 */
function defaultRouteCommand({ topology }: TestbedDescriptor): string {
  const described = requireDescribedTopology(topology);
  const gateway = topology.provision ? sideMachineAddresses(described).gateway : gatewayOf(described.network);
  return `! command -v ip > /dev/null || ip route replace default via ${gateway}`;
}

/** Returns the container options for the observer, an unprivileged container that can capture and shape its own traffic. */
export function observerContainerOptions(
  lab: TestbedDescriptor,
  address: NamedAddress,
  image: LabImage,
): ContainerCreateOptions {
  return labContainerOptions(lab, address, image, WRITE_NSSWITCH_COMMAND, {
    CapAdd: ['NET_ADMIN', 'NET_RAW'],
    // The observer gets ten times a host's CPU share, so that busy hosts do not delay its measurements.
    CpuShares: OBSERVER_CPU_SHARES,
  });
}

/** All hosts and the control machine share this volume, as Vagrant's machines share /vagrant. */
function sharedFolderMount(runId: string): MountSettings {
  const options = { Labels: runLabels(runId) } as MountSettings['VolumeOptions'];
  return { Type: 'volume', Source: networkName(runId), Target: SHARED_FOLDER, VolumeOptions: options };
}

/** Returns the container options for the control machine, on which the user's commands run without privileges. */
export function controlContainerOptions(
  lab: TestbedDescriptor,
  address: NamedAddress,
  reference: string,
): ContainerCreateOptions {
  const image = { reference, command: IDLE_COMMAND };
  return labContainerOptions(lab, address, image, ':', {
    Mounts: [sharedFolderMount(lab.runId)],
    CpuShares: HOST_CPU_SHARES,
  });
}

/** The gateway forwards without having any route, so a packet for an address outside the lab is rejected at once. */
export function gatewayContainerOptions(
  lab: TestbedDescriptor,
  address: NamedAddress,
  reference: string,
): ContainerCreateOptions {
  return labContainerOptions(lab, address, { reference, command: IDLE_COMMAND }, ':', {
    CapAdd: ['NET_ADMIN'],
    Sysctls: { 'net.ipv4.ip_forward': '1' },
    CpuShares: HOST_CPU_SHARES,
  });
}

function labContainerOptions(
  { runId, topology }: TestbedDescriptor,
  { name, address, names = {} }: NamedAddress,
  image: LabImage,
  preparation: string,
  hostConfig: object,
): ContainerCreateOptions {
  const network = networkName(runId);
  // The Docker Engine already adds the container's own name to /etc/hosts.
  const others = [...hostsOfLab(topology), topology.observer].filter((other) => other.name !== name);
  return {
    name: containerName(runId, name),
    Hostname: name,
    Image: image.reference,
    Labels: { ...runLabels(runId) },
    Entrypoint: ['/bin/sh', '-c', `set -e\n${preparation}\nexec "$@"`, 'holdfast'],
    Cmd: [...image.command],
    NetworkingConfig: {
      EndpointsConfig: {
        [network]: { IPAMConfig: { IPv4Address: address }, MacAddress: macAddressFromIp(address) },
      },
    },
    HostConfig: {
      NetworkMode: network,
      ExtraHosts: [
        ...others.map((other) => `${other.name}:${other.address}`),
        ...Object.entries(names).map((entry) => entry.join(':')),
      ],
      Dns: ['127.0.0.1'],
      // The machine's search domains would reach the pods, where musl gives up at the first domain that fails.
      DnsSearch: ['.'],
      ...hostConfig,
    },
  };
}

/**
 * Derives a fixed MAC address from the IP address, as older Docker Engines do. Since Docker 28, a container would otherwise get a new MAC
 * address at each start, unlike a real machine.
 */
export function macAddressFromIp(address: string): string {
  const bytes = address.split('.').map((byte) => Number(byte).toString(16).padStart(2, '0'));
  return ['02', '42', ...bytes].join(':');
}
