// Offers the saved disks of a lab to a CI cache. Jobs without access to any secret can read that cache, such as those of a fork.
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { findUncommitted } from '../../config/lab-files/committed.ts';
import { filesOfProvision, listRepository } from '../../config/lab-files/repository.ts';
import type { NewClusterOptions } from '../build/make-cluster.ts';
import { passesAnything } from './inputs.ts';

/** In the folder of the hosts' logs. It lists the images that a CI job may cache. */
const CACHEABLE_DISKS_FILE = 'saved-disks.txt';

type OfferOptions = Pick<NewClusterOptions, 'topology' | 'userPods' | 'logFolder' | 'note'>;

/** Returns what the disks have beyond the repository's commit, or undefined if that is nothing. */
function describePossibleSecret({ topology, userPods }: OfferOptions): string | undefined {
  const { provision, userFiles, image } = topology;
  if (!provision) return undefined;
  if (passesAnything(provision)) return 'what the key with passes';
  if (userPods?.images.length) return 'your own images';
  const { folder, file } = provision;
  const named = [...(userFiles?.kubeadm ?? []), ...(userFiles?.podNetwork ?? [])];
  const ofCommands = findUncommitted(folder, [
    ...filesOfProvision(provision).map(({ path }) => path),
    ...named.map(({ source }) => resolve(folder, source)),
    ...(file === undefined ? [] : [join(folder, file)]),
  ]);
  const describe = (path: string): string => `${path}, which the commit does not have in this form`;
  if (ofCommands !== undefined) return describe(relative(folder, ofCommands));
  if (!image) return undefined;
  // The lab of a base has the image of the working tree.
  const context = dirname(image.path);
  const ofImage = findUncommitted(context, [image.path, ...listRepository(context).map(({ path }) => path)]);
  return ofImage && describe(relative(context, ofImage));
}

/**
 * Call this before the lab is built, because a secret file may be gone afterwards.
 * @returns a function that offers the disks. Only the first lab of a run is offered, which bounds the cache, and is the base if there is one.
 */
export function prepareCacheOffer(options: OfferOptions): (images: readonly string[]) => Promise<void> {
  const { logFolder, note } = options;
  const secret = process.env['HOLDFAST_CACHE_SECRETS'] === '1' ? undefined : describePossibleSecret(options);
  return async (images) => {
    if (secret !== undefined) {
      if (process.env['CI']) note?.(`the saved lab stays out of the CI cache, because it contains ${secret}`);
      return;
    }
    await mkdir(logFolder, { recursive: true });
    await writeFile(join(logFolder, CACHEABLE_DISKS_FILE), `${images.join('\n')}\n`, { flag: 'wx' }).catch(
      () => undefined,
    );
  };
}
