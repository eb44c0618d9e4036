// Provides the programs and container images for existing hosts, which do not boot from holdfast's host image (fixtures/images/portable).
import { Readable } from 'node:stream';
import type { HostFiles } from '../../hosts/provider.ts';
import { HOLDFAST_LABEL_KEY } from '../providers/containers/labels.ts';
import type { PortableImage } from './catalogue.ts';
import { BAKE_LABEL_VALUE } from './engine.ts';
import { ensureImagesByName, type EnsureImagesOptions } from './ensure-images.ts';

const PORTABLE_FILES_FOLDER = '/holdfast';

export async function openPortableHostFiles(
  options: EnsureImagesOptions,
  name: PortableImage,
): Promise<HostFiles> {
  const { docker } = options;
  const [tag = ''] = await ensureImagesByName(options, [name]);
  const layers = (await docker.getImage(tag).history()) as readonly { readonly Size: number }[];
  // The container is never started, because the Docker Engine can also read files from a stopped container.
  const container = await docker.createContainer({
    Image: tag,
    Labels: { [HOLDFAST_LABEL_KEY]: BAKE_LABEL_VALUE },
  });
  return {
    // The size is that of the newest non-empty layer. The history lists the newest layer first, and layers with only labels are empty.
    bytes: layers.find(({ Size: bytes }) => bytes > 0)?.Size ?? 0,
    // The Docker Engine returns the folder as a tar archive.
    open: async () =>
      Readable.from(await container.getArchive({ path: PORTABLE_FILES_FOLDER }), { objectMode: false }),
    close: async () => {
      await container.remove({ force: true, v: true });
    },
  };
}
