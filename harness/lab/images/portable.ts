// Programs and container images for hosts that holdfast did not make (fixtures/images/portable).
import { Readable } from 'node:stream';
import type { HostFiles } from '../../hosts/provider.ts';
import { LABEL } from '../providers/containers/labels.ts';
import type { PortableImage } from './catalogue.ts';
import { BAKE_LABEL_VALUE } from './engine.ts';
import { ensureNamed, type EnsureImagesOptions } from './ensure-images.ts';

const FOLDER = '/holdfast';

export async function openHostFiles(options: EnsureImagesOptions, name: PortableImage): Promise<HostFiles> {
  const { docker } = options;
  const [tag = ''] = await ensureNamed(options, [name]);
  const steps = (await docker.getImage(tag).history()) as readonly { readonly Size: number }[];
  // Never started: the engine also reads the files of a container that does not run.
  const container = await docker.createContainer({ Image: tag, Labels: { [LABEL]: BAKE_LABEL_VALUE } });
  return {
    // The newest first. Labels take no space.
    bytes: steps.find(({ Size: bytes }) => bytes > 0)?.Size ?? 0,
    // The engine's answer is a tar archive.
    open: async () => Readable.from(await container.getArchive({ path: FOLDER }), { objectMode: false }),
    close: async () => {
      await container.remove({ force: true, v: true });
    },
  };
}
