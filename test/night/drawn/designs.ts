// The clusters that scenarios are drawn for, each with the weaknesses of its design (docs/findings.md).
import type { ScenarioResult } from '../../../harness/judge/result/result.ts';
import type { Drawn } from './draw.ts';

export interface Design {
  readonly name: string;
  /** Of a lab: a name, or a file. Absent: the test cluster behind HAProxy, which holdfast attaches to. */
  readonly topology?: string;
  /** A failure with any other cause gives advice that does not fit this cluster. */
  readonly weaknesses: readonly Weakness[];
}

interface Weakness {
  readonly cause: string;
  /** The faults that can bring it out. */
  readonly faults: readonly string[];
  /** Default: as long as the fault lasts, and the recovery from it. */
  readonly upToS?: number;
}

const SLOW = [
  'cpu-hog',
  'memory-pressure',
  'disk-full',
  'disk-slow',
  'etcd-defragment',
  'api-flood',
  'clock-step',
];
const BAD_LINK = ['packet-loss', 'large-packets-lost', 'bandwidth', 'delay', 'flap-link', 'cut-link'];
const CUT = ['isolate-host', 'partition', 'cut-link', 'flap-link', 'interface-down'];
const HOST_LOST = ['power-off', 'reboot', 'freeze'];
const PROCESS = ['kill-process', 'stop-process', 'pause-process', 'crash-loop'];
const SPLIT = [...CUT, ...BAD_LINK, 'drop-vrrp', 'freeze', 'pause-process', 'kill-process'];

/** The timers and elections of Kubernetes and etcd themselves, and health checks that do not verify certificates. */
const EVERYWHERE: readonly Weakness[] = [
  { cause: 'rejected-certificate', faults: ['expired-certs'] },
  { cause: 'unreachable-pods-stay-ready', faults: [...CUT, ...BAD_LINK, ...SLOW] },
  { cause: 'restart-back-off', faults: [...PROCESS, ...CUT, 'memory-pressure'] },
  { cause: 'slow-etcd-leader', faults: [...SLOW, ...BAD_LINK] },
  { cause: 'impaired-holder-keeps-vip', faults: [...SLOW, ...BAD_LINK] },
];
/** The VIP leads to one apiserver, which keepalived checks on its own host, with a timeout and a weight. */
const KEEPALIVED: readonly Weakness[] = [
  { cause: 'hanging-health-check', faults: ['pause-process', ...CUT], upToS: 15 },
  { cause: 'holder-cut-from-etcd', faults: CUT, upToS: 15 },
  { cause: 'brief-takeover', faults: [...SLOW, ...BAD_LINK, ...CUT, ...PROCESS], upToS: 15 },
  { cause: 'vip-returns-too-early', faults: CUT },
  { cause: 'missed-changes', faults: [...HOST_LOST, ...CUT, 'drain', 'leave-cluster'], upToS: 50 },
  { cause: 'second-holder-cannot-serve', faults: SPLIT },
];

const stacked = (name: string): Design => ({
  name,
  topology: `${import.meta.dirname}/${name}.yaml`,
  // Each apiserver uses all members.
  weaknesses: [
    ...EVERYWHERE,
    ...KEEPALIVED,
    { cause: 'member-returns-without-leader', faults: CUT, upToS: 30 },
  ],
});

/** A cluster takes as long to build as a few scenarios take to run. */
export const SCENARIOS_PER_CLUSTER = 5;

export const DESIGNS: readonly Design[] = [
  // Its VIP is a /24 on a /23 network.
  {
    name: 'reference',
    topology: 'reference',
    weaknesses: [
      ...EVERYWHERE,
      ...KEEPALIVED,
      { cause: 'holders-lose-each-other', faults: SPLIT, upToS: 30 },
    ],
  },
  stacked('stacked-five'),
  stacked('stacked-three'),
  {
    name: 'behind-haproxy',
    // HAProxy requests /readyz, and each apiserver uses only the member on its own host.
    weaknesses: [
      ...EVERYWHERE,
      { cause: 'ready-without-etcd', faults: [...PROCESS, ...CUT, 'etcd-data-lost'] },
      { cause: 'own-apiserver-without-etcd', faults: [...PROCESS, 'etcd-data-lost'], upToS: 150 },
    ],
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

/** holdfast keeps a fault while clients wait, and the cluster then has to recover. */
const BEYOND_FAULT_S = 60;

function weaknessesUnder({ weaknesses }: Design, { first, second }: Drawn): readonly Weakness[] {
  return weaknesses.filter(({ faults }) =>
    faults.some((fault) => fault === first.fault || fault === second?.fault),
  );
}

/** The entries of holdfast.yaml for one scenario. A short fault can be healed before any outage ends, so `overlong` judges the lengths. */
export function acceptedFor(design: Design, scenario: string, drawn: Drawn): readonly object[] {
  const reason = `A known weakness of ${design.name}.`;
  return weaknessesUnder(design, drawn).map(({ cause }) => ({ scenario, cause, upTo: 'repair', reason }));
}

/** One sentence for each weakness that lasted longer than it may on this design. */
export function overlong(
  design: Design,
  drawn: Drawn,
  { violations = [] }: ScenarioResult,
): readonly string[] {
  return weaknessesUnder(design, drawn).flatMap(({ cause, upToS = drawn.forS + BEYOND_FAULT_S }) =>
    violations.some(
      ({ causes, acceptance }) => causes?.includes(cause) && (acceptance?.lengthMs ?? 0) > 1000 * upToS,
    )
      ? `${cause} lasted over ${upToS} s`
      : [],
  );
}
