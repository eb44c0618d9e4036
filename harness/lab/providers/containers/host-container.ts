// Containers that act as whole machines.
import type { ContainerCreateOptions } from 'dockerode';
import type { HostPlan, TestbedDescriptor } from '../../../domain/description.ts';
import { moduleBinds, privileges } from '../engine/capabilities.ts';
import { containerName, networkName, runLabels } from './labels.ts';
import { VAR_ON_VOLUME, VOLUME } from './var-disk.ts';

/** An image and the command that it runs as PID 1. */
export interface LabImage {
  readonly reference: string;
  readonly command: readonly string[];
}

export interface Address {
  readonly name: string;
  readonly address: string;
}

// Names are resolved from /etc/hosts only. On an internal network the engine's resolver gets no answer, so every lookup of a
// name without an IPv6 address would hang for ten seconds.
const NAMES_FROM_FILES = `printf 'passwd: files\\ngroup: files\\nshadow: files\\nhosts: files\\n' > /etc/nsswitch.conf`;

/** kubelet sets these when it starts (pkg/kubelet/cm, setupKernelTunables), and they apply to the whole machine. So it gets copies. */
export const KUBELET_SETTINGS = [
  'kernel/panic',
  'kernel/panic_on_oops',
  'kernel/keys/root_maxkeys',
  'kernel/keys/root_maxbytes',
  'vm/overcommit_memory',
  'vm/panic_on_oom',
];
const OWN_KERNEL_SETTINGS = `mkdir /run/kernel-settings
for setting in ${KUBELET_SETTINGS.join(' ')}; do
  [ -e /proc/sys/$setting ] || continue
  cat /proc/sys/$setting > /run/kernel-settings/\${setting##*/}
  mount --bind /run/kernel-settings/\${setting##*/} /proc/sys/$setting
done`;

/**
 * Four times the default. The same for all hosts: a request needs an apiserver and etcd, and is late if either waits for a CPU. With much more,
 * holdfast's own commands would time out.
 */
const HOST_CPU_SHARES = 4_096;
const OBSERVER_CPU_SHARES = 10 * HOST_CPU_SHARES;

/** A host of the cluster, which runs systemd with all privileges that the machine allows. */
export function hostContainer(
  lab: TestbedDescriptor,
  plan: HostPlan,
  image: LabImage,
  missing: readonly string[],
): ContainerCreateOptions {
  const options = labContainer(
    lab,
    plan,
    image,
    [NAMES_FROM_FILES, OWN_KERNEL_SETTINGS, VAR_ON_VOLUME].join('\n'),
    {
      ...privileges(missing),
      CgroupnsMode: 'private',
      Tmpfs: { '/run': 'exec', '/tmp': 'exec' },
      Binds: moduleBinds(),
      CpuShares: HOST_CPU_SHARES,
    },
  );
  return { ...options, Volumes: { [VOLUME]: {} } };
}

/** The observer on the lab network: an unprivileged container that can capture and shape its own traffic. */
export function observerContainer(
  lab: TestbedDescriptor,
  address: Address,
  image: LabImage,
): ContainerCreateOptions {
  return labContainer(lab, address, image, NAMES_FROM_FILES, {
    CapAdd: ['NET_ADMIN', 'NET_RAW'],
    // Measurements must not be delayed by the hosts, which share the same CPUs.
    CpuShares: OBSERVER_CPU_SHARES,
  });
}

function labContainer(
  { runId, topology }: TestbedDescriptor,
  { name, address }: Address,
  image: LabImage,
  preparation: string,
  hostConfig: object,
): ContainerCreateOptions {
  const network = networkName(runId);
  // The engine adds the host itself.
  const others = [...topology.hosts, topology.observer].filter((other) => other.name !== name);
  return {
    name: containerName(runId, name),
    Hostname: name,
    Image: image.reference,
    Labels: { ...runLabels(runId) },
    Entrypoint: ['/bin/sh', '-c', `set -e\n${preparation}\nexec "$@"`, 'holdfast'],
    Cmd: [...image.command],
    NetworkingConfig: {
      EndpointsConfig: {
        [network]: { IPAMConfig: { IPv4Address: address }, MacAddress: linkAddressOf(address) },
      },
    },
    HostConfig: {
      NetworkMode: network,
      ExtraHosts: others.map((other) => `${other.name}:${other.address}`),
      Dns: ['127.0.0.1'],
      ...hostConfig,
    },
  };
}

/** As older engines derive it. Since Docker 28, a container would get another one at each start, unlike a machine. */
function linkAddressOf(address: string): string {
  const bytes = address.split('.').map((byte) => Number(byte).toString(16).padStart(2, '0'));
  return ['02', '42', ...bytes].join(':');
}
