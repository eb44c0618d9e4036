// Copies programs and container images to hosts that lack them.
import type { Host } from '../../../hosts/host.ts';
import type { HostFiles, Testbed, ProvisionOptions } from '../../../hosts/provider.ts';
import type { Step } from '../../../util/steps.ts';
import { linesFrom, script } from './bare.ts';
import { OBSERVER_PROGRAMS, programsOf, USEFUL_PROGRAMS } from './programs.ts';

/** This timeout is enough to copy a gigabyte at 5 Mbit/s. */
const COPY_TIMEOUT_MS = 1_800_000;
const MIB = 1024 * 1024;

/** lacks.sh prints this word if the host lacks container images. */
const IMAGES = 'images';

export interface LackingHost {
  readonly host: Host;
  readonly programs: readonly string[];
  readonly lacksImages: boolean;
}

export interface MissingFiles {
  /** The steps that copy the missing files to the hosts. */
  readonly steps: readonly Step<Testbed>[];
  readonly close: () => Promise<void>;
}

/** Finds the programs and images that a host lacks. Returns undefined if the host has everything that it needs. */
export async function whatIsMissing(
  host: Host,
  { topology, needs }: Pick<ProvisionOptions, 'topology' | 'needs'>,
): Promise<LackingHost | undefined> {
  // `needs` is undefined for v1.4.5, whose programs holdfast installs in another way.
  if (!needs) return undefined;
  const plan = topology.hosts.find(({ name }) => name === host.name);
  const lacks = await linesFrom(host, 'lacks.sh', {
    needed: (plan ? programsOf(plan) : OBSERVER_PROGRAMS).join(' '),
    useful: plan ? USEFUL_PROGRAMS.join(' ') : '',
    images: plan ? needs.images.join(' ') : '',
  });
  if (lacks.length === 0) return undefined;
  return { host, programs: lacks.filter((name) => name !== IMAGES), lacksImages: lacks.includes(IMAGES) };
}

/** Opens the files that the hosts lack, and returns the steps that copy them. No host is changed yet. */
export async function openMissing(
  hosts: readonly LackingHost[],
  receiver: 'host' | 'observer',
  { needs, progress, signal }: ProvisionOptions,
): Promise<MissingFiles> {
  if (!needs || hosts.length === 0) return { steps: [], close: () => Promise.resolve() };
  const files = await needs.openFiles(receiver, { progress, signal });
  return { steps: hosts.map((one) => copyStep(one, files)), close: () => files.close() };
}

/** Returns "programs", "images" or "programs and images". */
export function missingParts({ programs, lacksImages }: LackingHost): string {
  return [...(programs.length > 0 ? ['programs'] : []), ...(lacksImages ? ['images'] : [])].join(' and ');
}

function copyStep(lacking: LackingHost, files: HostFiles): Step<Testbed> {
  const { host, programs, lacksImages } = lacking;
  return {
    name: `missing ${missingParts(lacking)} copied to ${host.name} (${Math.ceil(files.bytes / MIB)} MiB)`,
    needs: [],
    timeoutMs: COPY_TIMEOUT_MS,
    run: async (_, signal) => {
      const variables = { programs: programs.join(' '), images: lacksImages ? IMAGES : '' };
      const argv = ['sh', '-c', await script('add.sh', variables)];
      await host.run(argv, { stdin: await files.open(), timeoutMs: COPY_TIMEOUT_MS, signal });
    },
  };
}
