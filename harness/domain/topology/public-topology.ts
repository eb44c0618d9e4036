// The topology type of the public API, for users' scenarios and programs. holdfast's own code uses Description, which has fewer required
// fields.
import type { Description, UpgradePlan } from '../description.ts';
import { describePlan, type Plan, type Topology } from './topology.ts';

/** The description of a lab or an attached cluster, whose record always has all keys of a topology. */
export interface PublicTopology extends Plan {
  /** The upgrade plan. A lab needs no install commands, so only `to` is set if its topology names a release. */
  readonly upgrade?: UpgradePlan;
}

/** A topology in which every key is optional. Without `cluster`, it stands for the lab that holdfast would build from it. */
export type PartialTopology = Partial<Description> &
  Pick<Topology, 'kubernetesVersion' | 'balancer' | 'etcd' | 'kubeVip'>;

/** The API alone does not reveal these networks, so they are empty in the report of `watch`. */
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
