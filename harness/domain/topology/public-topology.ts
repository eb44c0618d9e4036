// The topology type of the public API, for users' scenarios and programs. holdfast's own code uses Description, which has fewer required
// fields.
import type { Description, UpgradePlan } from '../description.ts';
import { describePlan, type DescribedTopology, type Topology } from './topology.ts';

/** The description of a lab or an attached cluster, whose record always has all keys of a topology. */
export interface PublicTopology extends DescribedTopology {
  /** The upgrade plan. A lab needs no install commands, so only `to` is set if its topology names a release. */
  readonly upgrade?: UpgradePlan;
}

/** A topology in which every key is optional. Without `cluster`, it stands for the lab that holdfast would build from it. */
export type PartialTopology = Partial<Description> &
  Pick<Topology, 'kubernetesVersion' | 'balancer' | 'etcd' | 'kubeVip'>;

/** The API alone does not reveal these networks, so they are empty in the report of `watch`. */
const UNKNOWN_NETWORKS = { network: '', podNetwork: '', serviceNetwork: '' };
const PLACEHOLDER_KEEPALIVED_PLAN = {
  virtualRouterId: 0,
  advertIntervalS: 1,
  authPass: '',
  check: { intervalS: 1, weight: 0 },
};

export function publicTopology(description: Description): PublicTopology {
  if ('podNetwork' in description) return description as PublicTopology;
  const { keepalived, cluster } = description;
  return {
    ...UNKNOWN_NETWORKS,
    kubernetesVersion: cluster.kubernetesVersion,
    ...description,
    keepalived: { ...PLACEHOLDER_KEEPALIVED_PLAN, ...keepalived },
  } as PublicTopology;
}

export function describePartialTopology(topology: PartialTopology): Description {
  const { cluster, keepalived, ...given } = topology;
  const whole: Topology = {
    ...UNKNOWN_NETWORKS,
    name: '',
    vip: { address: '', prefixLength: 0 },
    hosts: [],
    observer: { name: '', address: '' },
    ...given,
    keepalived: { ...PLACEHOLDER_KEEPALIVED_PLAN, ...keepalived },
  };
  return cluster ? { ...whole, cluster } : describePlan(whole);
}
