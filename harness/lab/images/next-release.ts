// The release to which a lab is upgraded: by default the newest of the next minor version.
import { minorOf } from '../../model/versions.ts';
import { asError, EnvironmentError } from '../../util/errors.ts';
import { silentProgress } from '../../util/progress.ts';
import { nextPackaged, packagedSource, UPGRADES_FROM_MINOR } from './profiles/packaged.ts';
import { ensurePackages, ensureRelease, newestVersion, releaseFolder } from './release/index.ts';

export interface NextRelease {
  readonly version: string;
  /** File → its name in the store: packages of conda-forge, or official programs and archives of images. */
  readonly files: Readonly<Record<string, string>>;
  /** Of official images. On each line a component, and the name of the image in its archive. */
  readonly references?: string;
}

/** From the download site, or from conda-forge if that does not answer. @throws EnvironmentError if there is none */
export async function nextRelease(current: string, wanted?: string): Promise<NextRelease> {
  const store = { folder: releaseFolder(), progress: silentProgress, signal: new AbortController().signal };
  const minor = minorOf(current) + 1;
  if (minor < UPGRADES_FROM_MINOR)
    throw new EnvironmentError(
      `cannot upgrade ${current}: labs need v1.${UPGRADES_FROM_MINOR - 1} or newer for that`,
    );
  const newest = await newestVersion(undefined, store.signal, minor).catch(asError);
  if (newest instanceof Error) {
    const packaged = wanted ?? nextPackaged(current) ?? '';
    const source = packagedSource(packaged);
    if (source) return { version: packaged, files: await ensurePackages({ ...source, ...store }) };
    throw new EnvironmentError(
      `cannot upgrade ${current}: found no release ${wanted ?? `of v1.${minor}`} (${newest.message})`,
      {
        hint: `create a cluster of the release before, with --kubernetes v1.${minor - 2}.<patch> --fresh`,
      },
    );
  }
  const version = wanted ?? newest;
  const { programs, images } = await ensureRelease({ version, mirror: undefined, ...store });
  const archives = Object.entries(images).map(([name, { archive }]) => [`${name}.tar`, archive] as const);
  const references = Object.entries(images).map(([name, { reference }]) => `${name} ${reference}\n`);
  return {
    version,
    files: { ...programs, ...Object.fromEntries(archives) },
    references: references.join(''),
  };
}
