// Pulls or builds the images that providers create containers from.
import { mkdir } from 'node:fs/promises';
import type Docker from 'dockerode';
import { type ProgressListener, silentProgress } from '../../util/progress.ts';
import type { ImageRegistry } from '../../util/version.ts';
import { engineArchitecture } from '../providers/engine/architecture.ts';
import { COREDNS_PACKAGES, controlImageOf, type HostImage, imageSpecs } from './catalogue.ts';
import { imageExists } from './engine.ts';
import { removeBuildStages } from './manage-images.ts';
import { obtainOfficialImages } from './official-images.ts';
import { type ImagePlan, planImages, plannedImage } from './plan.ts';
import type { KubernetesProfile } from './profiles/index.ts';
import { ensurePackages, type ReleaseArtefacts, releaseStoreFolder } from './release/index.ts';
import { ImageBuilder } from './image-builder.ts';
import { findDebianFailure, withReplacements } from './replace-programs.ts';

/** The tags of the images that a lab needs. */
export interface LabImageSet {
  readonly host: string;
  readonly observer: string;
  /** Set for the hosts of an installer. */
  readonly control?: string;
}

export interface EnsureImagesOptions {
  readonly docker: Docker;
  readonly profile: KubernetesProfile;
  /** The image from which hosts boot. The default is `host`, which includes Kubernetes. */
  readonly host?: HostImage;
  /** The image from which `server` is made. */
  readonly os?: string | undefined;
  /** The folder for the build logs (image-<name>.log). It is created if it is missing. */
  readonly logDir: string;
  readonly progress: ProgressListener;
  /** The downloaded files of the Kubernetes release. Only profiles of official releases need them. */
  readonly release?: ReleaseArtefacts;
  /** The value of --mirror. */
  readonly mirror?: string | undefined;
  /** The registry from which images are pulled. Without a registry, all images are built. */
  readonly registry?: ImageRegistry | undefined;
  readonly signal?: AbortSignal;
}

/**
 * Pulls or builds the host image and the observer image if they are missing.
 * @throws ImageBuildError if a build fails, or the signal's reason if it is aborted
 */
export async function ensureImages({ host = 'host', ...options }: EnsureImagesOptions): Promise<LabImageSet> {
  const others = host === 'server' || host === 'machine-image' ? [controlImageOf(host)] : [];
  // Blank hosts get these images when their containerd runs.
  if (host === 'server') others.push('logapi-v1', 'logapi-v2');
  const [hostTag = '', observer = '', control] = await ensureImagesByName(options, [
    host,
    'observer',
    ...others,
  ]);
  return { host: hostTag, observer, ...(control !== undefined && { control }) };
}

/**
 * Pulls or builds the named images if they are missing.
 * @param wanted names of images in the catalogue
 * @returns their tags, in the same order
 */
export async function ensureImagesByName(
  options: Omit<EnsureImagesOptions, 'host'>,
  wanted: readonly string[],
): Promise<readonly string[]> {
  const { docker, profile, progress, mirror } = options;
  try {
    return await buildMissingImages(options, wanted);
  } catch (thrown) {
    const failure = findDebianFailure(thrown, profile);
    if (!failure) throw thrown;
    const architecture = await engineArchitecture(docker);
    const replaced = await withReplacements(profile, failure, { architecture, mirror });
    reportAsStep(
      progress,
      `${failure.programs.join(' and ')} from the makers' release, because ${failure.problem}`,
    );
    return ensureImagesByName({ ...options, profile: replaced }, wanted);
  }
}

/** A notice that is reported as a step also appears in the report. */
function reportAsStep(progress: ProgressListener, notice: string): void {
  progress.started(notice);
  progress.finished(notice, 0);
}

async function buildMissingImages(
  options: Omit<EnsureImagesOptions, 'host'>,
  wanted: readonly string[],
): Promise<readonly string[]> {
  const { docker, profile, progress, release, os } = options;
  const architecture = await engineArchitecture(docker);
  let hasDns = true;
  let official = await obtainOfficialImages(options, false);
  let plan = await planImages(imageSpecs(profile, release, official, hasDns, os), architecture);
  if ((await missingImagesOfPlan(plan, docker, wanted)).length > 0) {
    official = await obtainOfficialImages(options, true);
    hasDns =
      official !== undefined ||
      profile.source.kind !== 'release' ||
      (architecture === 'amd64' && (await canGetCoreDnsPackage(options)));
    plan = await planImages(imageSpecs(profile, release, official, hasDns, os), architecture);
    await mkdir(options.logDir, { recursive: true });
    const builder = new ImageBuilder({
      ...options,
      plan,
      architecture,
      storeFolder: releaseStoreFolder(),
    });
    const references = wanted.map((name) => builder.reference(name));
    await Promise.allSettled(references);
    try {
      await builder.close();
      // This line also rejects if the Docker Engine stopped responding between two builds.
      await Promise.all(references);
    } finally {
      await removeBuildStages(docker);
    }
  }
  if (profile.source.kind === 'release' && !official) {
    const step = `a stand-in for pause and ${hasDns ? 'CoreDNS 1.8.4' : 'no cluster DNS'}, because registry.k8s.io does not answer`;
    reportAsStep(progress, step);
  }
  return wanted.map((name) => plannedImage(plan, name).tag);
}

async function canGetCoreDnsPackage({
  signal = new AbortController().signal,
}: Pick<EnsureImagesOptions, 'signal'>): Promise<boolean> {
  const wanted = {
    packages: COREDNS_PACKAGES,
    folder: releaseStoreFolder(),
    progress: silentProgress,
    signal,
  };
  return (await ensurePackages(wanted).catch(() => signal.throwIfAborted())) !== undefined;
}

/** Lists the missing images without building them. */
export async function missingImages(docker: Docker, profile: KubernetesProfile): Promise<readonly string[]> {
  return missingImagesOfPlan(
    await planImages(imageSpecs(profile), await engineArchitecture(docker)),
    docker,
    ['host', 'observer'],
  );
}

async function missingImagesOfPlan(
  plan: ImagePlan,
  docker: Docker,
  wanted: readonly string[],
): Promise<readonly string[]> {
  const present = await Promise.all(wanted.map((name) => imageExists(docker, plannedImage(plan, name).tag)));
  return wanted.filter((_, index) => !present[index]);
}
