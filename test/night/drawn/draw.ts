// Draws scenarios from the registries of faults and targets. The same seed gives the same scenarios.
import type { Fault, FaultParams, FaultParameter } from '../../../harness/faults/fault.ts';
import { type Description, type HostRole, hostsWithRole } from '../../../harness/domain/description.ts';
import { nodeGraceMs } from '../../../harness/domain/facts.ts';
import { resolveAllFaultTargets } from '../../../harness/scenario/rehearsal/locate.ts';
import { assumedRolesFromTopology } from '../../../harness/scenario/assumed-roles.ts';
import type { DeclaredFault } from '../../../harness/scenario/declared-faults.ts';
import { type RandomSource, TARGET_SUMMARIES } from '../../../harness/scenario/targets.ts';
import { UsageError } from '../../../harness/util/errors.ts';
import { UNDOABLE_FAULTS } from '../../support/undoable-faults.ts';

export interface DrawnFault {
  readonly fault: string;
  readonly target: string;
  /** Only those that were drawn; the others have their defaults. */
  readonly params: FaultParams;
}

export interface Drawn {
  readonly first: DrawnFault;
  readonly forS: number;
  /** Injected while the first is in force, and healed with it. */
  readonly second?: DrawnFault & { readonly afterS: number };
}

const SHORTEST_S = 4;
const SHARE_WITH_SECOND = 0.2;
/** Tries to find a target and parameters for a fault, before another fault is drawn. */
const TRIES = 30;

/** The registry says only that these parameters are texts. */
const TEXTS: Readonly<Record<string, (topology: Description) => readonly string[]>> = {
  to: targetsOf,
  ports: () => ['6443', '2379', '2380', '10250'],
};

/** Where the process of a fault runs. The others run on every node. */
const HOSTS_OF: Readonly<Record<string, HostRole>> = {
  etcd: 'etcd',
  keepalived: 'master',
  haproxy: 'master',
  nginx: 'master',
  balancer: 'master',
  'kube-apiserver': 'master',
  'kube-controller-manager': 'master',
  'kube-scheduler': 'master',
};

function pick<T>(items: readonly T[], random: RandomSource): T {
  const item = items[Math.floor(random() * items.length)];
  if (item === undefined) throw new Error('nothing to draw from');
  return item;
}

/** The hosts may still lack what a fault needs, which only a preview on the running cluster shows. */
export async function drawScenario(topology: Description, random: RandomSource): Promise<Drawn> {
  const first = await drawFault(topology, random);
  const forS = Math.round(between(SHORTEST_S, (2 * nodeGraceMs(topology)) / 1000, random));
  if (random() >= SHARE_WITH_SECOND) return { first, forS };
  const afterS = Math.ceil((random() * forS) / 2);
  return { first, forS, second: { ...(await drawFault(topology, random)), afterS } };
}

/** The fault is drawn first, so that one with few possible targets is as likely as any other. */
async function drawFault(topology: Description, random: RandomSource): Promise<DrawnFault> {
  for (;;) {
    const fault = pick(UNDOABLE_FAULTS, random);
    for (let tried = 0; tried < TRIES; tried += 1) {
      const target = pick(targetsOf(topology), random);
      const drawn = { fault: fault.name, target, params: drawParams(fault, topology, random) };
      if (await fitsDesign(drawn, topology)) return drawn;
    }
  }
}

/** Without the random targets: the saved file must name the host that was meant. */
function targetsOf(topology: Description): readonly string[] {
  const places = (['master', 'node'] as const).flatMap((role) =>
    hostsWithRole(topology, role).map((_, index) => `${role}${index + 1}`),
  );
  return [...TARGET_SUMMARIES.flatMap(({ name }) => (name.startsWith('random') ? [] : name)), ...places];
}

function drawParams({ parameters = {} }: Fault, topology: Description, random: RandomSource): FaultParams {
  const drawn = Object.entries(parameters).flatMap(([name, parameter]) => {
    if (parameter.default !== undefined && random() < 0.5) return [];
    const texts = TEXTS[name]?.(topology);
    const value = texts ? pick(texts, random) : drawValue(parameter, random);
    return value === undefined ? [] : [[name, value] as const];
  });
  return Object.fromEntries(drawn);
}

/** undefined for a free text. */
function drawValue(
  { values, min, max, default: usual }: FaultParameter,
  random: RandomSource,
): FaultParams[string] | undefined {
  if (values) return pick(values, random);
  if (typeof usual === 'boolean') return !usual;
  if (min === undefined || max === undefined) return undefined;
  // The ends of a range are safeguards against typing errors, far from what users choose.
  const middle = Number(usual) || Math.sqrt(Math.max(min, 1) * max);
  const value = between(middle / 4, middle * 4, random);
  const rounded = Number.isInteger(min) ? Math.round(value) : Number(value.toPrecision(2));
  return Math.min(max, Math.max(min, rounded));
}

/** Each doubling is equally likely, so short faults are as common as long ones. */
function between(least: number, most: number, random: RandomSource): number {
  return least * (most / least) ** random();
}

/** Whether holdfast accepts it as input, and its process runs on the targets. */
async function fitsDesign(drawn: DrawnFault, topology: Description): Promise<boolean> {
  const context = { cluster: assumedRolesFromTopology(topology), random: () => 0 };
  try {
    const [located] = await resolveAllFaultTargets({ faults: { drawn: drawn as DeclaredFault } }, context);
    if (!located || 'unresolved' in located) return false;
    const role = HOSTS_OF[String(drawn.params['process'])];
    const possible = (role ? hostsWithRole(topology, role) : topology.hosts).map(({ name }) => name);
    return located.choices.every(({ targets }) => targets.every((host) => possible.includes(host)));
  } catch (thrown) {
    if (thrown instanceof UsageError) return false;
    throw thrown;
  }
}
