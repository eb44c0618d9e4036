// Checks whether the kernel has the features that hosts and faults need.
import {
  type KernelDescription,
  kernelFeatureState,
  type KernelFeatureState,
  type KernelFeature,
} from './kernel-features.ts';
import type { RequirementStatus, RequirementState } from './requirement-status.ts';

interface NeededKernelFeature extends KernelFeature {
  readonly required: boolean;
  /** What fails if the feature is missing. */
  readonly without: string;
  /** The kernel loads the other modules by itself when they are first used, also for a container. */
  readonly needsModprobe?: true;
}

const NEEDED_KERNEL_FEATURES: readonly NeededKernelFeature[] = [
  {
    name: 'overlay',
    option: 'OVERLAY_FS',
    module: 'overlay',
    required: true,
    without: 'containerd inside a host cannot unpack images',
  },
  {
    name: 'nf_tables',
    option: 'NF_TABLES',
    module: 'nf_tables',
    required: true,
    without: 'Debian’s iptables does not work inside a host',
  },
  {
    name: 'br_netfilter',
    option: 'BRIDGE_NETFILTER',
    module: 'br_netfilter',
    required: true,
    without: 'pods cannot reach services backed by a pod on the same node',
    needsModprobe: true,
  },
  {
    name: 'netem',
    option: 'NET_SCH_NETEM',
    module: 'sch_netem',
    required: false,
    without: 'latency and jitter cannot be injected',
  },
  {
    name: 'ipset',
    option: 'IP_SET',
    module: 'ip_set',
    required: false,
    without: 'network partitions use one firewall rule per host',
  },
];

const REQUIREMENT_STATE_BY_FEATURE: Readonly<Record<KernelFeatureState, RequirementState>> = {
  present: 'ok',
  absent: 'missing',
  unknown: 'limited',
};

export function checkKernelFeatures(kernel: KernelDescription): readonly RequirementStatus[] {
  return NEEDED_KERNEL_FEATURES.map((feature) => {
    const state = kernelFeatureState(kernel, feature);
    const requirement = `kernel: ${feature.name}`;
    const { required, module } = feature;
    if (state === 'unknown' && feature.needsModprobe) {
      const detail = `not loaded, and there is no /lib/modules to load it from: ${feature.without}`;
      const fix = `run modprobe ${module} on the machine itself, or mount /lib/modules into this container`;
      return { requirement, required, state: 'missing', detail, fix };
    }
    const detail = {
      present: 'available',
      absent: `not available in this kernel: ${feature.without}`,
      unknown: `could not be checked; if it is missing, ${feature.without}`,
    }[state];
    return { requirement, required, state: REQUIREMENT_STATE_BY_FEATURE[state], detail };
  });
}
