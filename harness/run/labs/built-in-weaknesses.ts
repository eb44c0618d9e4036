// The true weaknesses of holdfast's own design (docs/findings.md). They show only with some seeds or timings, so without this list chance
// would decide whether an unchanged lab passes. A run accepts them like the entries of holdfast.yaml, and its report names them.
import { hasOwnDesign, hasVrrp, isApiServedByVipHolder } from '../../domain/facts.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import type { AcceptedWeakness } from '../../domain/weakness.ts';
import { lintVipMask } from '../../lint/cluster/topology.ts';

interface DesignWeakness extends Pick<AcceptedWeakness, 'cause' | 'reason'> {
  readonly scenarios: readonly string[];
  /** Whether the lab has the setting that causes the weakness. */
  readonly isIn: (topology: DescribedTopology) => boolean;
}

const DESIGN_WEAKNESSES: readonly DesignWeakness[] = [
  {
    cause: 'second-holder-cannot-serve',
    scenarios: ['soak'],
    reason: 'a frozen host, or one that hears no adverts, keeps the VIP although it cannot serve',
    isIn: hasVrrp,
  },
  {
    cause: 'second-holder-cannot-serve',
    scenarios: ['partition-masters'],
    reason: 'a holder that is cut off from the other etcd members keeps announcing the VIP',
    isIn: (topology) => hasVrrp(topology) && topology.etcdServers === 'local',
  },
  {
    cause: 'standbys-take-over-together',
    scenarios: ['*'],
    reason: 'the priorities of the standbys are so close that both can take the VIP',
    isIn: hasVrrp,
  },
  {
    cause: 'holders-lose-each-other',
    scenarios: ['soak'],
    reason: 'the VIP has a longer prefix than its network',
    isIn: (topology) => lintVipMask(topology).length > 0,
  },
  {
    cause: 'vip-returns-too-early',
    scenarios: ['flap-vip-holder-link'],
    reason: 'without a load balancer, clients depend on the apiserver of the VIP holder',
    isIn: isApiServedByVipHolder,
  },
  {
    cause: 'own-apiserver-without-etcd',
    scenarios: ['soak'],
    reason: 'kubelet starts a stopped etcd pod 90 s late, so the next fault can cost etcd its quorum',
    isIn: ({ hasEtcdPods }) => hasEtcdPods === true,
  },
];

/** Returns no weaknesses for an attached cluster or a lab with the user's files, because only the user can accept theirs. */
export function builtInWeaknessesOf(topology: DescribedTopology): readonly AcceptedWeakness[] {
  if (!hasOwnDesign(topology)) return [];
  return DESIGN_WEAKNESSES.filter(({ isIn }) => isIn(topology)).flatMap(({ scenarios, cause, reason }) =>
    scenarios.map((scenario) => ({
      scenario,
      cause,
      upToMs: 0,
      untilRepair: true,
      reason: `Known weak spot of the built-in design: ${reason}.`,
      isBuiltIn: true as const,
    })),
  );
}
