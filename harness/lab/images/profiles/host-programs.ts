// Where a lab gets containerd and etcd. Debian's stable releases keep one minor version of each for their whole life, so they are
// preferred. Newer versions come from the releases of the programs' makers.
import { compareVersions } from '../../../domain/versions.ts';

export const CONTAINERD_AND_ETCD = ['containerd', 'etcd'] as const;
export type HostProgram = (typeof CONTAINERD_AND_ETCD)[number];

/** The hosts run Debian 12 (bookworm). The programs of Debian 13 (trixie) are unpacked onto them. */
export const DEBIAN_SUITES = {
  bookworm: { name: 'Debian 12', containerd: '1.6', etcd: '3.4' },
  trixie: { name: 'Debian 13', containerd: '1.7', etcd: '3.5' },
} as const;

/** The makers' releases that replace the programs of Debian 13 if those cannot be installed or do not start. */
export const REPLACEMENT_VERSIONS: Readonly<Record<HostProgram, string>> = {
  containerd: '1.7.28',
  etcd: '3.5.24',
};

export interface MakersRelease {
  readonly version: string;
  /** The digest of the archive, as its makers publish it. */
  readonly sha256: string;
}

export interface HostProgramChoice {
  /** The version that belongs to the Kubernetes release. It has a patch number only if it is newer than Debian's. */
  readonly wanted: string;
  readonly source: keyof typeof DEBIAN_SUITES | MakersRelease;
}

export type HostPrograms = Readonly<Record<HostProgram, HostProgramChoice>>;

export function minorLineOf(version: string): string {
  return version.split('.', 2).join('.');
}

/** Chooses the Debian release that comes closest to the wanted version. This needs no download site, but may give an older program. */
export function fromDebian(program: HostProgram, wanted: string): HostProgramChoice {
  const isOld = compareVersions(minorLineOf(wanted), DEBIAN_SUITES.bookworm[program]) <= 0;
  return { wanted, source: isOld ? 'bookworm' : 'trixie' };
}

/** Returns the version that the lab gets, which for Debian is only the minor version. */
export function chosenVersion(program: HostProgram, { source }: HostProgramChoice): string {
  return typeof source === 'string' ? DEBIAN_SUITES[source][program] : source.version;
}

export function isOlderThanWanted(program: HostProgram, choice: HostProgramChoice): boolean {
  return compareVersions(minorLineOf(chosenVersion(program, choice)), minorLineOf(choice.wanted)) < 0;
}
