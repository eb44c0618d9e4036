// Copies programs and container images to hosts that lack them.
import type { Host } from '../../../hosts/host.ts';
import type { HostFiles, Testbed, ProvisionOptions } from '../../../hosts/provider.ts';
import type { StepWithDependencies } from '../../../util/steps.ts';
import { runCheckScript, scriptWithVariables } from './prepare-host.ts';
import { OBSERVER_PROGRAMS, requiredProgramsOf, OPTIONAL_PROGRAMS } from './programs.ts';

/** This timeout is enough to copy a gigabyte at 5 Mbit/s. */
const COPY_TIMEOUT_MS = 1_800_000;
const MIB = 1024 * 1024;

/** lacks.sh prints this word if the host lacks container images. */
const LACKS_IMAGES_WORD = 'images';

export interface HostMissingSoftware {
  readonly host: Host;
  readonly programs: readonly string[];
  readonly lacksImages: boolean;
}

export interface MissingSoftwareCopy {
  /** The steps that copy the missing files to the hosts. */
  readonly steps: readonly StepWithDependencies<Testbed>[];
  readonly close: () => Promise<void>;
}

/** Finds the programs and images that a host lacks. Returns undefined if the host has everything that it needs. */
export async function findMissingSoftware(
  host: Host,
  { topology, needs }: Pick<ProvisionOptions, 'topology' | 'needs'>,
): Promise<HostMissingSoftware | undefined> {
  // `needs` is undefined for v1.4.5, whose programs holdfast installs in another way.
  if (!needs) return undefined;
  const plan = topology.hosts.find(({ name }) => name === host.name);
  const lacks = await runCheckScript(host, 'lacks.sh', {
    needed: (plan ? requiredProgramsOf(plan) : OBSERVER_PROGRAMS).join(' '),
    useful: plan ? OPTIONAL_PROGRAMS.join(' ') : '',
    images: plan ? needs.images.join(' ') : '',
  });
  if (lacks.length === 0) return undefined;
  return {
    host,
    programs: lacks.filter((name) => name !== LACKS_IMAGES_WORD),
    lacksImages: lacks.includes(LACKS_IMAGES_WORD),
  };
}

/** Opens the files that the hosts lack, and returns the steps that copy them. No host is changed yet. */
export async function prepareSoftwareCopy(
  hosts: readonly HostMissingSoftware[],
  receiver: 'host' | 'observer',
  { needs, progress, signal }: ProvisionOptions,
): Promise<MissingSoftwareCopy> {
  if (!needs || hosts.length === 0) return { steps: [], close: () => Promise.resolve() };
  const files = await needs.openFiles(receiver, { progress, signal });
  return { steps: hosts.map((one) => copySoftwareStep(one, files)), close: () => files.close() };
}

/** Returns "programs", "images" or "programs and images". */
export function describeMissingSoftware({ programs, lacksImages }: HostMissingSoftware): string {
  return [...(programs.length > 0 ? ['programs'] : []), ...(lacksImages ? ['images'] : [])].join(' and ');
}

function copySoftwareStep(lacking: HostMissingSoftware, files: HostFiles): StepWithDependencies<Testbed> {
  const { host, programs, lacksImages } = lacking;
  return {
    name: `missing ${describeMissingSoftware(lacking)} copied to ${host.name} (${Math.ceil(files.bytes / MIB)} MiB)`,
    needs: [],
    timeoutMs: COPY_TIMEOUT_MS,
    run: async (_, signal) => {
      const variables = { programs: programs.join(' '), images: lacksImages ? LACKS_IMAGES_WORD : '' };
      const argv = ['sh', '-c', await scriptWithVariables('add.sh', variables)];
      await host.run(argv, { stdin: await files.open(), timeoutMs: COPY_TIMEOUT_MS, signal });
    },
  };
}
