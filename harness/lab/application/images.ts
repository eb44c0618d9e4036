// Finds the images of the user's application: in archives, or in the local Docker Engine.
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import type Docker from 'dockerode';
import { isImageArchive } from '../../domain/workloads/application.ts';
import { asError, UsageError } from '../../util/errors.ts';
import { httpStatusOfError } from '../../util/http-status.ts';
import { decompressIfGzip } from '../images/archive/decompress.ts';
import { readImageArchive } from '../images/archive/image-archive.ts';
import { LOGAPI_IMAGES } from '../images/index.ts';

export interface ImageSource {
  /** The name of the image, or the path of the archive. */
  readonly name: string;
  /** A value that changes whenever the content of the image changes. */
  readonly version: string;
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
): Promise<readonly ImageSource[]> {
  const sources: ImageSource[] = [];
  const found = new Set(Object.values(LOGAPI_IMAGES).map(fullImageName));
  for (const archive of wanted.filter(({ name }) => isImageArchive(name))) {
    const { source, names } = await imageSourceFromArchive(archive);
    sources.push(source);
    for (const name of names) found.add(fullImageName(name));
  }
  for (const image of wanted) {
    if (isImageArchive(image.name) || found.has(fullImageName(image.name))) continue;
    sources.push(await imageSourceFromEngine(image, openEngine));
    found.add(fullImageName(image.name));
  }
  return sources;
}

/** Adds the default registry and tag to an image name. For example, "nginx" becomes "docker.io/library/nginx:latest". */
export function fullImageName(image: string): string {
  const [first = '', second] = image.split('/');
  const hasRegistry = second !== undefined && /[.:]|^localhost$/.test(first);
  const name = (hasRegistry ? image : `docker.io/${image}`).replace(/^docker\.io\/(?=[^/]+$)/, '$&library/');
  return /:[^/]+$/.test(name) ? name : `${name}:latest`;
}

async function imageSourceFromArchive({
  name,
  at,
}: RequestedImage): Promise<{ source: ImageSource; names: readonly string[] }> {
  const file = await stat(name).catch(() => undefined);
  if (!file?.isFile()) {
    throw new UsageError(`${at}: found no archive ${name}`, {
      hint: 'paths are relative to the topology file; docker save --output writes an archive',
    });
  }
  const { images } = await readImageArchive(createReadStream(name), name);
  const open = (): Promise<Readable> =>
    Promise.resolve(Readable.from(decompressIfGzip(createReadStream(name), name)));
  const source = { name, version: `${file.size} ${file.mtimeMs}`, open };
  return { source, names: images.flatMap(({ names }) => names) };
}

async function imageSourceFromEngine(
  { name, at }: RequestedImage,
  openEngine: () => Promise<Docker>,
): Promise<ImageSource> {
  if (name.includes('@')) {
    throw new UsageError(`${at}: found the image ${name}, expected a name with a tag instead of a digest`, {
      hint: 'Docker saves images without their digests, so the lab would not find it',
    });
  }
  // Without a tag, Docker would save all tags of the repository.
  const image = (await openEngine()).getImage(fullImageName(name));
  const { Id: version } = await image.inspect().catch((thrown: unknown) => {
    if (![400, 404].includes(httpStatusOfError(thrown) ?? 0)) throw asError(thrown);
    throw new UsageError(`${at}: the image ${name} is not in the Docker Engine`, {
      hint: 'build or pull it, or add its archive to application.images in the topology',
    });
  });
  return { name, version, open: async () => (await image.get()) as Readable };
}
