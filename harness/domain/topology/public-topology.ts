// The topology as scenarios and programs of users get it. holdfast's own code uses a Description, which promises less.
import type { Description, UpgradePlan } from '../description.ts';
import { describePlan, type Plan, type Topology } from './topology.ts';

/** The record of every lab and of every attached cluster has these values. */
export interface PublicTopology extends Plan {
  /** A lab needs no commands: if its topology names a release, only `to` is set. */
  readonly upgrade?: UpgradePlan;
}

/** Any part of a topology. Without `cluster`, it stands for the lab that holdfast would build from it. */
export type PartialTopology = Partial<Description> &
  Pick<Topology, 'kubernetesVersion' | 'balancer' | 'etcd' | 'kubeVip'>;

/** The API alone does not tell these, so the report of `watch` has them empty. */
const UNKNOWN = { network: '', podNetwork: '', serviceNetwork: '' };
const NO_KEEPALIVED = {
  virtualRouterId: 0,
  advertIntervalS: 1,
  authPass: '',
  check: { intervalS: 1, weight: 0 },
};

export function publicTopology(description: Description): PublicTopology {
  if ('podNetwork' in description) return description as PublicTopology;
  const { keepalived, cluster } = description;
  return {
    ...UNKNOWN,
    kubernetesVersion: cluster.kubernetesVersion,
    ...description,
    keepalived: { ...NO_KEEPALIVED, ...keepalived },
  } as PublicTopology;
}

export function describePartial(topology: PartialTopology): Description {
  const { cluster, keepalived, ...given } = topology;
  const whole: Topology = {
    ...UNKNOWN,
    name: '',
    vip: { address: '', prefixLength: 0 },
    hosts: [],
    observer: { name: '', address: '' },
    ...given,
    keepalived: { ...NO_KEEPALIVED, ...keepalived },
  };
  return cluster ? { ...whole, cluster } : describePlan(whole);
}
