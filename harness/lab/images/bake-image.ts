// Imports container images into containerd inside of an image, with fixtures/images/host/bake-container-images.
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { groupedBy } from '../../util/grouped.ts';
import { LABEL } from '../providers/containers/labels.ts';
import type { ContainerImage } from './catalogue.ts';
import { BAKE_LABEL_VALUE, execWithInput, labelChanges, type Making } from './engine.ts';

const SCRIPT = '/usr/local/sbin/bake-container-images';

export interface BakeImageOptions extends Making {
  /** Reference of the image to start from. */
  readonly parent: string;
  /** With `from` as an existing tag. */
  readonly containerImages: readonly ContainerImage[];
  readonly storeFolder: string;
}

export async function bakeImage(options: BakeImageOptions): Promise<void> {
  const { docker, parent, signal, log } = options;
  const container = await createBakery(docker, parent, [SCRIPT, 'serve'], '/bake');
  // Stops all commands in the container.
  const stop = (): void => void container.kill().catch(() => undefined);
  signal.addEventListener('abort', stop, { once: true });
  try {
    await container.start();
    signal.throwIfAborted();
    await Promise.all(importsOf(options.containerImages).map((one) => importInto(container, one, options)));
    log.write('moving the store into place\n');
    await container.kill({ signal: 'SIGTERM' });
    const { StatusCode: exitCode } = (await container.wait()) as { StatusCode: number };
    signal.throwIfAborted();
    if (exitCode !== 0)
      throw new Error(`${SCRIPT} serve ended with exit code ${exitCode}: ${await logsOf(container)}`);
    log.write('committing\n');
    await commit(container, options);
  } finally {
    signal.removeEventListener('abort', stop);
    await container.remove({ force: true, v: true });
  }
}

/**
 * A container that may mount file systems, but has no network.
 * @param volume an empty folder on the disk of the machine
 */
export async function createBakery(
  docker: Docker,
  image: string,
  [program = '', ...args]: readonly string[],
  volume: string,
): Promise<Docker.Container> {
  return docker.createContainer({
    Image: image,
    Entrypoint: [program],
    Cmd: args,
    Labels: { [LABEL]: BAKE_LABEL_VALUE },
    HostConfig: {
      NetworkMode: 'none',
      // For mounts: containerd mounts each layer once to unpack it.
      CapAdd: ['SYS_ADMIN'],
      SecurityOpt: ['seccomp=unconfined', 'apparmor=unconfined'],
      // overlayfs does not work on overlayfs. Not a volume of the image, because commit would keep it.
      Mounts: [{ Type: 'volume', Source: '', Target: volume }],
    },
  });
}

interface Import {
  readonly image: ContainerImage;
  /** The name in its archive. */
  readonly reference: string;
  readonly names: readonly string[];
}

/** One for each archive. Imports run at the same time and remove their reference, which another of the same archive would still need. */
export function importsOf(images: readonly ContainerImage[]): readonly Import[] {
  const byArchive = groupedBy(images, (one) => ('from' in one ? `docker.io/${one.from}` : one.reference));
  return [...byArchive].flatMap(([reference, same]) =>
    same[0] ? { image: same[0], reference, names: same.map(({ as }) => as) } : [],
  );
}

async function importInto(
  container: Docker.Container,
  { image, reference, names }: Import,
  { docker, log, storeFolder }: BakeImageOptions,
): Promise<void> {
  const archive =
    'from' in image
      ? await docker.getImage(image.from).get()
      : createReadStream(join(storeFolder, image.archive), { highWaterMark: 256 * 1024 });
  try {
    const command = [SCRIPT, 'import', reference, ...names];
    await execWithInput(docker, container, command, archive, (text) => log.write(text));
  } catch (thrown) {
    throw new Error(`importing ${reference} as ${names.join(', ')} failed`, { cause: thrown });
  }
}

async function commit(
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
      ...labelChanges(image.spec.name),
      `ENTRYPOINT ${JSON.stringify(config.Entrypoint)}`,
      `CMD ${JSON.stringify(config.Cmd)}`,
    ],
  });
}

export async function logsOf(container: Docker.Container): Promise<string> {
  const logs = await container.logs({ stdout: true, stderr: true, tail: 10 });
  return logs.toString('utf8').trim();
}
