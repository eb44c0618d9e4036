// Copies the user's images to the hosts that lack them.
import { PassThrough } from 'node:stream';
import { kubernetesNodeHosts } from '../../domain/description.ts';
import type { Host } from '../../hosts/host.ts';
import { importImage, type LabStepContext } from '../build/context.ts';
import type { ImageSource } from './images.ts';

const CTR_IMAGES = ['ctr', '--namespace', 'k8s.io', 'images'];
/** A label has the version, because the IDs of Docker's two image stores and of containerd differ for the same image. */
const VERSION_LABEL = 'holdfast.version';

export interface MissingImage {
  readonly image: ImageSource;
  readonly hosts: readonly Host[];
}

export async function findMissingImages(
  { lab, topology, signal }: LabStepContext,
  images: readonly ImageSource[],
): Promise<readonly MissingImage[]> {
  if (images.length === 0) return [];
  const lists = await Promise.all(
    kubernetesNodeHosts(topology).map(async ({ name }) => {
      const { stdout } = await lab
        .host(name)
        .run([...CTR_IMAGES, 'list', `labels."${VERSION_LABEL}"`], { signal });
      return { host: lab.host(name), lines: stdout.split('\n') };
    }),
  );
  return images.flatMap((image) => {
    const isIn = (lines: readonly string[]): boolean =>
      image.references.length > 0 &&
      image.references.every((reference) =>
        lines.some((line) => line.startsWith(`${reference} `) && line.includes(labelOf(image))),
      );
    const hosts = lists.flatMap(({ host, lines }) => (isIn(lines) ? [] : host));
    return hosts.length === 0 ? [] : { image, hosts };
  });
}

/** Reads the image once for all hosts. */
export async function copyImage({ image, hosts }: MissingImage, signal: AbortSignal): Promise<void> {
  const archive = (await image.open()).setMaxListeners(0);
  // Before containerd 1.7, an import without --platform fails for the other platforms that an index lists.
  const flags = ['--platform', `linux/${image.architecture}`];
  if (image.isNameless) flags.push('--index-name', ...image.references);
  const copies = hosts.map(async (host) => {
    const copy = archive.pipe(new PassThrough().on('error', () => undefined));
    archive.on('error', (error) => copy.destroy(error));
    // ctr can exit before the padding of the archive, which must not hold up the other hosts.
    await importImage(host, copy, signal, flags).finally(() => copy.destroy());
    // containerd does not complete the names in an OCI layout. An image that gets no label is copied again next time.
    for (const reference of image.references)
      await host.run([...CTR_IMAGES, 'label', reference, labelOf(image)], {
        signal,
        acceptExitCodes: [0, 1],
      });
  });
  await Promise.all(copies).finally(() => archive.destroy());
}

function labelOf({ version }: ImageSource): string {
  return `${VERSION_LABEL}=${version}`;
}
