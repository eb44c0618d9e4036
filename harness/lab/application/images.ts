// Finds the images of the user's application: in archives, or in the local Docker Engine.
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import type Docker from 'dockerode';
import { isImageArchive } from '../../domain/workloads/application.ts';
import { asError, UsageError } from '../../util/errors.ts';
import { httpStatusOfError } from '../../util/http-status.ts';
import { tapChunks } from '../images/archive/byte-reader.ts';
import { decompressIfGzip } from '../images/archive/decompress.ts';
import { readImageArchive } from '../images/archive/image-archive.ts';
import { LOGAPI_IMAGES } from '../images/index.ts';
import { type Architecture, engineArchitecture } from '../providers/engine/architecture.ts';
import type { HostPlan } from '../../domain/description.ts';

export interface ImageSource {
  /** The name of the image, or the path of the archive. */
  readonly name: string;
  /** A value that changes whenever the content of the image changes. */
  readonly version: string;
  readonly architecture: Architecture;
  /** The full names that the images have on a host. */
  readonly references: readonly string[];
  /** Set if the archive lacks the name, because Docker saves an image without its digest. */
  readonly isNameless?: boolean;
  /** Opens the image as a tar archive that containerd can import. */
  readonly open: () => Promise<Readable>;
}

export interface RequestedImage {
  readonly name: string;
  /** The place where the user named the image, for error messages. For example: "application.images[0]". */
  readonly at: string;
}

/**
 * Finds a source for each requested image.
 * @param openEngine is called only if an image is in none of the archives
 * @throws UsageError if an image is missing or an archive is damaged
 */
export async function findImageSources(
  wanted: readonly RequestedImage[],
  openEngine: () => Promise<Docker>,
  hosts: readonly HostPlan[],
): Promise<readonly ImageSource[]> {
  // Existing hosts need not have the architecture of the engine.
  const architecture = hosts.some(({ ssh }) => ssh) ? 'amd64' : await engineArchitecture();
  const sources: ImageSource[] = [];
  const found = new Set(Object.values(LOGAPI_IMAGES).map(fullImageName));
  for (const archive of wanted.filter(({ name }) => isImageArchive(name))) {
    const source = await imageSourceFromArchive(archive, architecture);
    sources.push(source);
    for (const reference of source.references) found.add(reference);
  }
  for (const image of wanted) {
    if (isImageArchive(image.name) || found.has(fullImageName(image.name))) continue;
    sources.push(await imageSourceFromEngine(image, openEngine, architecture));
    found.add(fullImageName(image.name));
  }
  return sources;
}

/** Adds the default registry and tag to an image name. For example, "nginx" becomes "docker.io/library/nginx:latest". */
export function fullImageName(image: string): string {
  const [first = '', second] = image.split('/');
  const hasRegistry = second !== undefined && /[.:]|^localhost$/.test(first);
  const name = (hasRegistry ? image : `docker.io/${image}`).replace(/^docker\.io\/(?=[^/]+$)/, '$&library/');
  // containerd ignores a tag before a digest.
  return /:[^/]+$/.test(name) ? name.replace(/:[^/]+@/, '@') : `${name}:latest`;
}

async function imageSourceFromArchive(
  { name, at }: RequestedImage,
  architecture: Architecture,
): Promise<ImageSource> {
  const file = await stat(name).catch(() => undefined);
  if (!file?.isFile()) {
    throw new UsageError(`${at}: found no archive ${name}`, {
      hint: 'paths are relative to the topology file; docker save --output writes an archive',
    });
  }
  const hash = createHash('sha256');
  const { images } = await readImageArchive(
    tapChunks(createReadStream(name), (chunk) => hash.update(chunk)),
    name,
  );
  for (const variants of Map.groupBy(images, ({ names }) => names.join()).values())
    requireLabArchitecture(
      { name, at },
      variants.map((one) => one.architecture),
      architecture,
    );
  const open = (): Promise<Readable> =>
    Promise.resolve(Readable.from(decompressIfGzip(createReadStream(name), name)));
  // The name in an OCI layout can be a bare tag, to which containerd adds a repository of its own.
  const references = images
    .flatMap(({ names }) => names.filter((one) => /[:/]/.test(one)))
    .map(fullImageName);
  return { name, architecture, version: hash.digest('hex'), references: [...new Set(references)], open };
}

async function imageSourceFromEngine(
  { name, at }: RequestedImage,
  openEngine: () => Promise<Docker>,
  architecture: Architecture,
): Promise<ImageSource> {
  // Without a tag, Docker would save all tags of the repository.
  const image = (await openEngine()).getImage(fullImageName(name));
  const { Id: version, Architecture: found } = await image.inspect().catch((thrown: unknown) => {
    if (![400, 404].includes(httpStatusOfError(thrown) ?? 0)) throw asError(thrown);
    throw new UsageError(`${at}: the image ${name} is not in the Docker Engine`, {
      hint: 'build or pull it, or add its archive to application.images in the topology',
    });
  });
  requireLabArchitecture({ name, at }, [found], architecture);
  const open = async (): Promise<Readable> => (await image.get()) as Readable;
  return {
    name,
    architecture,
    version,
    references: [fullImageName(name)],
    isNameless: name.includes('@'),
    open,
  };
}

/** Old archives name no architecture. */
function requireLabArchitecture(
  { name, at }: RequestedImage,
  found: readonly (string | undefined)[],
  wanted: Architecture,
): void {
  if (found.some((one) => !one || one === wanted)) return;
  throw new UsageError(`${at}: found ${name} for ${found.join(', ')}, expected an image for ${wanted}`, {
    hint: `build or pull it with --platform linux/${wanted}`,
  });
}
