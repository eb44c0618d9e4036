// Estimates whether this machine has enough cores and memory for another lab.
import { availableParallelism, freemem } from 'node:os';
import { providerKind, type ProviderKind } from '../../lab/providers/providers.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import type { Plan } from '../../domain/topology/topology.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { idleSeconds } from '../../util/processes/cpu-time.ts';
import { count } from '../../util/text.ts';
import { letTimePass } from '../../util/wait.ts';
import { findTestbeds, type FoundTestbed, withTestbed } from '../testbeds/find.ts';

const GIB = 1024 ** 3;
/** The recommended and the minimum memory for a lab of the reference design: five hosts and the observer. */
export const LAB_MEMORY_BYTES = { enough: 6 * GIB, least: 4 * GIB };
/** The resources that a lab of the reference design uses while a suite runs. Other labs are scaled by their number of hosts. */
const REFERENCE = { hosts: 5, cores: 2, memoryBytes: LAB_MEMORY_BYTES.least };

const LOAD_WINDOW_MS = 1_000;
/** The share of the CPU that even an idle machine uses. It is counted as free. */
const BACKGROUND_SHARE = 0.05;

export interface Machine {
  readonly cores: number;
  readonly availableBytes: number;
}

/**
 * Refuses a lab that would overload the machine. An overload does not clear up by itself: slow apiservers are restarted, which slows down
 * everything else.
 * @throws EnvironmentError if the running labs leave too few cores or too little memory
 */
export async function requireCapacity(kind: ProviderKind, topology: Plan): Promise<void> {
  if (!kind.isLocal) return;
  refuseBeyondCapacity(topology, await runningLabs(), thisMachine());
}

/** Returns how many more labs of this topology fit on this machine beside the running labs. The result is at least one. */
export async function labsThatFit({ hosts }: Plan): Promise<number> {
  const [running, idleCores] = await Promise.all([runningLabs(), measureIdleCores()]);
  const { cores, availableBytes } = thisMachine();
  // Running labs are counted at their full load, because an idle lab needs its cores as soon as a suite starts on it.
  const freeCores = Math.min(cores - coresFor(hostsOf(running)), idleCores + cores * BACKGROUND_SHARE);
  const fitting = Math.min(freeCores / coresFor(hosts.length), availableBytes / bytesFor(hosts.length));
  return Math.max(1, Math.floor(fitting));
}

/** Returns the number of all cores if the system does not report its idle time. */
async function measureIdleCores(): Promise<number> {
  const before = idleSeconds();
  await letTimePass(LOAD_WINDOW_MS);
  const after = idleSeconds();
  const isKnown = before !== undefined && after !== undefined;
  return isKnown ? ((after - before) * 1_000) / LOAD_WINDOW_MS : availableParallelism();
}

function hostsOf(labs: readonly TestbedDescriptor[]): number {
  return labs.reduce((sum, { topology }) => sum + topology.hosts.length, 0);
}

export function coresFor(hosts: number): number {
  return (hosts * REFERENCE.cores) / REFERENCE.hosts;
}

function bytesFor(hosts: number): number {
  return (hosts * REFERENCE.memoryBytes) / REFERENCE.hosts;
}

function thisMachine(): Machine {
  return { cores: availableParallelism(), availableBytes: freemem() };
}

async function runningLabs(): Promise<readonly TestbedDescriptor[]> {
  const testbeds = (await findTestbeds(() => undefined)).filter(
    ({ descriptor }) => providerKind(descriptor.provider).isLocal,
  );
  const running = await Promise.all(
    testbeds.map(async (testbed) => ((await isRunning(testbed)) ? [testbed.descriptor] : [])),
  );
  return running.flat();
}

/** Never refuses the first lab on a machine: `requireLabMachine` checks that case. */
export function refuseBeyondCapacity(
  { hosts }: Plan,
  running: readonly TestbedDescriptor[],
  { cores, availableBytes }: Machine,
): void {
  const [first] = running;
  if (!first) return;
  const runningHosts = hostsOf(running);
  const neededCores = coresFor(runningHosts + hosts.length);
  const neededBytes = bytesFor(hosts.length);
  const reasons = [
    ...(neededCores > cores
      ? [`together they need ${neededCores.toFixed(1)} cores under load, and this machine has ${cores}`]
      : []),
    ...(neededBytes > availableBytes
      ? [`the new lab needs ${gib(neededBytes)} of memory, and ${gib(availableBytes)} is available`]
      : []),
  ];
  if (reasons.length === 0) return;
  const names = running.map(({ runId }) => runId).join(', ');
  throw new EnvironmentError(
    `this machine is too small for another lab of ${count(hosts.length, 'host')}: ` +
      `${count(running.length, 'lab')} with ${count(runningHosts, 'host')} already running (${names}); ${reasons.join('; ')}`,
    {
      hint:
        `remove a lab (holdfast down --cluster ${first.runId}), reuse an idle one with holdfast run, ` +
        'or add --force to create another one anyway',
    },
  );
}

/**
 * Reads the power state of the observer, which no fault switches off. If that fails, the lab is probably incomplete, and counts as running.
 */
async function isRunning(found: FoundTestbed): Promise<boolean> {
  const { observer } = found.descriptor.topology;
  try {
    return await withTestbed(
      found,
      async (testbed) => (await testbed.power(observer.name).state()) !== 'off',
    );
  } catch {
    return true;
  }
}

export function gib(bytes: number): string {
  return `${(bytes / GIB).toFixed(1)} GiB`;
}
