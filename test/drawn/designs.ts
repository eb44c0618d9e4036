// The clusters that scenarios are drawn for, each with the causes that are true of its design (docs/findings.md).

export interface Design {
  readonly name: string;
  /** Of a lab: a name, or a file. Absent: the test cluster behind HAProxy, which holdfast attaches to. */
  readonly topology?: string;
  /** A failure with any other cause gives advice that does not fit this cluster. */
  readonly causes: readonly string[];
}

/** The timers and elections of Kubernetes and etcd themselves, and health checks that do not verify certificates. */
const EVERYWHERE = [
  'rejected-certificate',
  'pods-of-a-dead-node',
  'unreachable-pods-stay-ready',
  'leader-lease-not-expired',
  'restart-back-off',
  'slow-etcd-leader',
];
/** The VIP leads to one apiserver, which keepalived checks on its own host, with a timeout and a weight. */
const KEEPALIVED = [
  'hanging-health-check',
  'brief-takeover',
  'missed-changes',
  'second-holder-cannot-serve',
  'impaired-holder-keeps-vip',
];

const stacked = (name: string): Design => ({
  name,
  topology: `${import.meta.dirname}/${name}.yaml`,
  // Each apiserver uses all members.
  causes: [...EVERYWHERE, ...KEEPALIVED, 'member-returns-without-leader'],
});

/** A cluster takes as long to build as a few scenarios take to run. */
export const SCENARIOS_PER_CLUSTER = 5;

export const DESIGNS: readonly Design[] = [
  // Its etcd has two members, and its VIP is a /24 on a /23 network.
  {
    name: 'reference',
    topology: 'reference',
    causes: [...EVERYWHERE, ...KEEPALIVED, 'etcd-without-quorum', 'holders-lose-each-other'],
  },
  stacked('stacked-five'),
  stacked('stacked-three'),
  {
    name: 'behind-haproxy',
    // HAProxy requests /readyz, and each apiserver uses only the member on its own host.
    causes: [...EVERYWHERE, 'ready-without-etcd', 'own-apiserver-without-etcd', 'impaired-holder-keeps-vip'],
  },
];

/**
 * The designs take turns: twenty scenarios have all of them, and so have four nights of five.
 * @returns the numbers of the scenarios that run on this design, from 1 to `count`
 */
export function scenariosOn(design: Design, seed: number, count: number): readonly number[] {
  const designOf = (index: number): Design | undefined =>
    DESIGNS[(seed + Math.floor(index / SCENARIOS_PER_CLUSTER)) % DESIGNS.length];
  return Array.from({ length: count }).flatMap((_, index) => (designOf(index) === design ? index + 1 : []));
}
