// Creates a host image that has the programs of Kubernetes, and whose containerd already contains the container images ("baking"). The
// script fixtures/images/host-system/bake-container-images does the work.
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type Docker from 'dockerode';
import { HOLDFAST_LABEL_KEY } from '../providers/containers/labels.ts';
import type { ContainerImage } from './recipes.ts';
import { BAKE_LABEL_VALUE, execWithInput, labelInstructions, type ImageTaskOptions } from './engine.ts';

const BAKE_SCRIPT_PATH = '/usr/local/sbin/bake-container-images';

type ArchivedImage = Exclude<ContainerImage, { readonly program: string }>;

export interface BakeImageOptions extends ImageTaskOptions {
  /** The reference of the image to start from. */
  readonly parent: string;
  /** The programs of Kubernetes or their packages, each with its name in the release store. */
  readonly files: Readonly<Record<string, string>>;
  /** The images to import. Here, `from` is the tag of an existing image instead of a name in the catalogue. */
  readonly containerImages: readonly ContainerImage[];
  readonly storeFolder: string;
  readonly keepsArchives?: true | undefined;
}

export async function bakeImage(options: BakeImageOptions): Promise<void> {
  const { docker, parent, signal, log } = options;
  const container = await createBakeContainer(docker, parent, [BAKE_SCRIPT_PATH, 'serve'], '/bake');
  // Killing the container also stops all commands that run in it.
  const stop = (): void => void container.kill().catch(() => undefined);
  signal.addEventListener('abort', stop, { once: true });
  try {
    await container.start();
    signal.throwIfAborted();
    await fillContainer(container, options);
    log.write('moving the store into place\n');
    await container.kill({ signal: 'SIGTERM' });
    const { StatusCode: exitCode } = (await container.wait()) as { StatusCode: number };
    signal.throwIfAborted();
    if (exitCode !== 0)
      throw new Error(
        `${BAKE_SCRIPT_PATH} serve ended with exit code ${exitCode}: ${await lastContainerLogs(container)}`,
      );
    log.write('committing\n');
    await commitBakedImage(container, options);
  } finally {
    signal.removeEventListener('abort', stop);
    await container.remove({ force: true, v: true });
  }
}

async function fillContainer(container: Docker.Container, options: BakeImageOptions): Promise<void> {
  const { docker, log, storeFolder } = options;
  const runScript = (
    words: readonly string[],
    input: NodeJS.ReadableStream = Readable.from([]),
  ): Promise<void> =>
    execWithInput(docker, container, [BAKE_SCRIPT_PATH, ...words], input, (text) => log.write(text));
  const stored = (file: string): Readable =>
    createReadStream(join(storeFolder, file), { highWaterMark: 256 * 1024 });
  const addPrograms = async (): Promise<void> => {
    await Promise.all(
      Object.entries(options.files).map(([name, file]) => runScript(['add', name], stored(file))),
    );
    await runScript(['try']);
    const packed = options.containerImages.filter((one) => 'program' in one);
    await Promise.all(packed.map(({ program, as }) => runScript(['pack', program, as])));
  };
  const importArchive = async (images: readonly ArchivedImage[]): Promise<void> => {
    const [file] = images.flatMap((one) => ('archive' in one ? one.archive : []));
    const tags = new Set(images.flatMap((one) => ('from' in one ? one.from : [])));
    const pairs = images.map((one) => `${'from' in one ? `docker.io/${one.from}` : one.reference}=${one.as}`);
    await runScript(['import', ...pairs], file === undefined ? await saveImages(docker, tags) : stored(file));
  };
  await Promise.all([addPrograms(), ...groupImportsByArchive(options.containerImages).map(importArchive)]);
  if (!options.keepsArchives) await runScript(['prune']);
}

/**
 * Creates a container that may mount file systems, but has no network.
 * @param volume the path at which the container gets an empty folder on the machine's disk
 */
export async function createBakeContainer(
  docker: Docker,
  image: string,
  [program = '', ...args]: readonly string[],
  volume: string,
): Promise<Docker.Container> {
  return docker.createContainer({
    Image: image,
    Entrypoint: [program],
    Cmd: args,
    Labels: { [HOLDFAST_LABEL_KEY]: BAKE_LABEL_VALUE },
    HostConfig: {
      NetworkMode: 'none',
      // containerd needs SYS_ADMIN, because it mounts each layer once to unpack it.
      CapAdd: ['SYS_ADMIN'],
      SecurityOpt: ['seccomp=unconfined', 'apparmor=unconfined'],
      // A volume is needed because overlayfs does not work on top of overlayfs. The image does not declare the volume, because a commit
      // would keep the declaration.
      Mounts: [{ Type: 'volume', Source: '', Target: volume }],
    },
  });
}

/**
 * Groups the images into one import for each archive. Imports run at the same time and each removes its references at the end, so two
 * imports of the same archive would conflict.
 */
export function groupImportsByArchive(
  images: readonly ContainerImage[],
): readonly (readonly ArchivedImage[])[] {
  const archived = images.filter((one) => 'from' in one || 'archive' in one);
  return [
    ...Map.groupBy(archived, (one) => ('from' in one ? (one.group ?? one.from) : one.archive)).values(),
  ];
}

/** Like `docker save`. dockerode has a method for a single image only. */
function saveImages(docker: Docker, tags: ReadonlySet<string>): Promise<NodeJS.ReadableStream> {
  // dockerode drops the last character of a path with a query.
  const path = `/images/get?${[...tags].map((tag) => `names=${encodeURIComponent(tag)}&`).join('')}`;
  return new Promise((resolve, reject) => {
    docker.modem.dial(
      { path, method: 'GET', isStream: true, statusCodes: { 200: true } },
      (error, archive) => (error ? reject(error) : resolve(archive as NodeJS.ReadableStream)),
    );
  });
}

async function commitBakedImage(
  container: Docker.Container,
  { docker, image, parent }: BakeImageOptions,
): Promise<void> {
  const { Config: config } = await docker.getImage(parent).inspect();
  const [repo, tag] = image.tag.split(':');
  await container.commit({
    repo,
    tag,
    comment: 'holdfast: container images baked in',
    changes: [
      ...labelInstructions(image.spec.name),
      `ENTRYPOINT ${JSON.stringify(config.Entrypoint)}`,
      `CMD ${JSON.stringify(config.Cmd)}`,
    ],
  });
}

export async function lastContainerLogs(container: Docker.Container): Promise<string> {
  const logs = await container.logs({ stdout: true, stderr: true, tail: 10 });
  return logs.toString('utf8').trim();
}
