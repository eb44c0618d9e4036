// Containers that act as whole machines.
import { existsSync } from 'node:fs';
import type { ContainerCreateOptions } from 'dockerode';
import type { HostPlan, LabDescriptor } from '../../design/topology.ts';
import { capabilitiesWithout } from '../engine/capabilities.ts';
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

/**
 * Four times the default. The same for all hosts: a request needs an apiserver and etcd, and is late if either waits for a CPU. With much more,
 * holdfast's own commands would time out.
 */
const HOST_CPU_SHARES = 4_096;
const OBSERVER_CPU_SHARES = 10 * HOST_CPU_SHARES;

/** A host of the cluster, which runs systemd with all privileges that the machine allows. */
export function hostContainer(
  lab: LabDescriptor,
  plan: HostPlan,
  image: LabImage,
  missing: readonly string[],
): ContainerCreateOptions {
  const options = labContainer(lab, plan, image, `${NAMES_FROM_FILES}\n${VAR_ON_VOLUME}`, {
    ...privileges(missing),
    CgroupnsMode: 'private',
    Tmpfs: { '/run': 'exec', '/tmp': 'exec' },
    // For loading kernel modules.
    Binds: existsSync('/lib/modules') ? ['/lib/modules:/lib/modules:ro'] : [],
    CpuShares: HOST_CPU_SHARES,
  });
  return { ...options, Volumes: { [VOLUME]: {} } };
}

/** The observer on the lab network: an unprivileged container that can capture and shape its own traffic. */
export function observerContainer(
  lab: LabDescriptor,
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
  { runId, topology }: LabDescriptor,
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
    NetworkingConfig: { EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: address } } } },
    HostConfig: {
      NetworkMode: network,
      ExtraHosts: others.map((other) => `${other.name}:${other.address}`),
      Dns: ['127.0.0.1'],
      ...hostConfig,
    },
  };
}

/** Engines reject `privileged` if the machine lacks a capability. Then the remaining privileges are requested one by one. */
function privileges(missing: readonly string[]): object {
  if (missing.length === 0) return { Privileged: true };
  return {
    ...capabilitiesWithout(missing),
    SecurityOpt: ['seccomp=unconfined', 'apparmor=unconfined'],
    // Same as systempaths=unconfined on Docker's command line.
    MaskedPaths: [],
    ReadonlyPaths: [],
    DeviceCgroupRules: ['a *:* rwm'],
    // kubelet needs /dev/kmsg, fuse-overlayfs needs /dev/fuse.
    Devices: ['/dev/kmsg', '/dev/fuse']
      .filter((path) => existsSync(path))
      .map((path) => ({ PathOnHost: path, PathInContainer: path, CgroupPermissions: 'rwm' })),
  };
}
