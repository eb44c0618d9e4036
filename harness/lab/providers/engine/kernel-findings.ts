// Checks whether the kernel has the features that hosts and faults need.
import { describeKernel, featureState, type FeatureState, type KernelFeature } from './kernel-features.ts';
import type { Finding, FindingState } from './finding.ts';

interface NeededFeature extends KernelFeature {
  readonly required: boolean;
  /** What fails if the feature is missing. */
  readonly without: string;
}

const FEATURES: readonly NeededFeature[] = [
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

const STATES: Readonly<Record<FeatureState, FindingState>> = {
  present: 'ok',
  absent: 'missing',
  unknown: 'limited',
};

export async function kernelFindings(): Promise<readonly Finding[]> {
  const kernel = await describeKernel();
  return FEATURES.map((feature) => {
    const state = featureState(kernel, feature);
    const detail = {
      present: 'available',
      absent: `not available in this kernel: ${feature.without}`,
      unknown: `could not be checked; if it is missing, ${feature.without}`,
    }[state];
    return {
      requirement: `kernel: ${feature.name}`,
      required: feature.required,
      state: STATES[state],
      detail,
    };
  });
}
