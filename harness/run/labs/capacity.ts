// Estimates whether the machine of the labs has enough cores and memory for another lab.
import { availableParallelism, freemem } from 'node:os';
import { findEngine } from '../../lab/providers/engine/engine.ts';
import { type MachineFacts, readMachineFacts } from '../../lab/providers/engine/machine-facts.ts';
import { providerDefinition, type ProviderDefinition } from '../../lab/providers/providers.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { idleCoresBetween } from '../../util/processes/cpu-time.ts';
import { pluralize } from '../../util/text.ts';
import { sleepFor } from '../../util/wait.ts';
import { findTestbeds, type FoundTestbed, withTestbed } from '../testbeds/find.ts';

const GIB = 1024 ** 3;
/** The recommended and the minimum memory for a lab of the reference design: five hosts and the observer. */
export const LAB_MEMORY_BYTES = { enough: 6 * GIB, least: 4 * GIB };
/** The resources that a lab of the reference design uses while a suite runs. Other labs are scaled by their number of hosts. */
const REFERENCE_LAB_USAGE = { hosts: 5, cores: 2, memoryBytes: LAB_MEMORY_BYTES.least };

const IDLE_MEASUREMENT_MS = 1_000;
/** The share of the CPU that even an idle machine uses. It is counted as free. */
const BACKGROUND_CPU_SHARE = 0.05;

export interface MachineResources {
  readonly cores: number;
  readonly availableBytes: number;
}

/**
 * Refuses a lab that would overload the machine. An overload does not clear up by itself: slow apiservers are restarted, which slows down
 * everything else.
 * @throws EnvironmentError if the running labs leave too few cores or too little memory
 */
export async function requireCapacity(kind: ProviderDefinition, topology: DescribedTopology): Promise<void> {
  if (!kind.isLocal) return;
  const running = await runningLocalLabs();
  if (running.length === 0) return;
  const machine = kind.needsImages ? await readMachineFacts(await findEngine()) : undefined;
  refuseBeyondCapacity(topology, running, resourcesOf(machine));
}

/** Returns how many more labs of this topology fit on the engine's machine beside the running labs. The result is at least one. */
export async function countLabsThatFit({ hosts }: DescribedTopology): Promise<number> {
  const [running, docker] = await Promise.all([runningLocalLabs(), findEngine()]);
  const before = await readMachineFacts(docker);
  await sleepFor(IDLE_MEASUREMENT_MS);
  const after = await readMachineFacts(docker);
  if (!before || !after) return 1;
  const { cores, availableBytes } = resourcesOf(after);
  // Running labs are counted at their full load, because an idle lab needs its cores as soon as a suite starts on it.
  const freeCores = Math.min(
    cores - coresNeededFor(totalHostCount(running)),
    idleCoresBetween(before.cpu, after.cpu) + cores * BACKGROUND_CPU_SHARE,
  );
  const fitting = Math.min(
    freeCores / coresNeededFor(hosts.length),
    availableBytes / memoryBytesNeededFor(hosts.length),
  );
  return Math.max(1, Math.floor(fitting));
}

function totalHostCount(labs: readonly TestbedDescriptor[]): number {
  return labs.reduce((sum, { topology }) => sum + topology.hosts.length, 0);
}

export function coresNeededFor(hosts: number): number {
  return (hosts * REFERENCE_LAB_USAGE.cores) / REFERENCE_LAB_USAGE.hosts;
}

function memoryBytesNeededFor(hosts: number): number {
  return (hosts * REFERENCE_LAB_USAGE.memoryBytes) / REFERENCE_LAB_USAGE.hosts;
}

function resourcesOf(machine: MachineFacts | undefined): MachineResources {
  return machine
    ? { cores: machine.usableCores, availableBytes: machine.availableBytes }
    : { cores: availableParallelism(), availableBytes: freemem() };
}

async function runningLocalLabs(): Promise<readonly TestbedDescriptor[]> {
  const testbeds = (await findTestbeds(() => undefined)).filter(
    ({ descriptor }) => providerDefinition(descriptor.provider).isLocal,
  );
  const running = await Promise.all(
    testbeds.map(async (testbed) => ((await isLabRunning(testbed)) ? [testbed.descriptor] : [])),
  );
  return running.flat();
}

/** Never refuses the first lab on a machine: `requireLabMachine` checks that case. */
export function refuseBeyondCapacity(
  { hosts }: DescribedTopology,
  running: readonly TestbedDescriptor[],
  { cores, availableBytes }: MachineResources,
): void {
  const [first] = running;
  if (!first) return;
  const runningHosts = totalHostCount(running);
  const neededCores = coresNeededFor(runningHosts + hosts.length);
  const neededBytes = memoryBytesNeededFor(hosts.length);
  const reasons = [
    ...(neededCores > cores
      ? [`together they need ${neededCores.toFixed(1)} cores under load, and this machine has ${cores}`]
      : []),
    ...(neededBytes > availableBytes
      ? [
          `the new lab needs ${formatGib(neededBytes)} of memory, and ${formatGib(availableBytes)} is available`,
        ]
      : []),
  ];
  if (reasons.length === 0) return;
  const names = running.map(({ runId }) => runId).join(', ');
  throw new EnvironmentError(
    `this machine is too small for another lab of ${pluralize(hosts.length, 'host')}: ` +
      `${pluralize(running.length, 'lab')} with ${pluralize(runningHosts, 'host')} already running (${names}); ${reasons.join('; ')}`,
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
export async function isLabRunning(found: FoundTestbed): Promise<boolean> {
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

export function formatGib(bytes: number): string {
  return `${(bytes / GIB).toFixed(1)} GiB`;
}
