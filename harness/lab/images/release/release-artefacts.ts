// The index of a downloaded release, stored with its files so that later commands need no mirror.
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { z } from 'zod';
import type { Architecture } from '../../providers/engine/architecture.ts';
import { RELEASE_COMPONENTS, RELEASE_PROGRAMS } from './layout.ts';
import type { ArtefactStore } from './store.ts';

const storeNameSchema = z.string().regex(/^sha(256|512)-[0-9a-f]+$/);

const releaseIndexSchema = z.strictObject({
  version: z.string(),
  programs: z.record(z.enum(RELEASE_PROGRAMS), storeNameSchema),
  /** The archive of each image, and the name of the image in it. */
  images: z.record(
    z.enum(RELEASE_COMPONENTS),
    z.strictObject({ archive: storeNameSchema, reference: z.string() }),
  ),
});

export type ReleaseArtefacts = z.infer<typeof releaseIndexSchema>;

function releaseIndexPath(version: string, architecture: Architecture = 'amd64'): string {
  return architecture === 'amd64' ? `releases/${version}.json` : `releases-${architecture}/${version}.json`;
}

/** Returns the index of a downloaded release, or undefined if any of its files is missing from the store. */
export async function readReleaseIndex(
  store: ArtefactStore,
  version: string,
  architecture?: Architecture,
): Promise<ReleaseArtefacts | undefined> {
  const data = await readFile(store.pathOf(releaseIndexPath(version, architecture)), 'utf8')
    .then((text) => releaseIndexSchema.parse(JSON.parse(text)))
    .catch(() => undefined);
  if (!data) return undefined;
  const names = [
    ...Object.values(data.programs),
    ...Object.values(data.images).map(({ archive }) => archive),
  ];
  const present = await Promise.all(names.map((name) => store.has(name)));
  return present.every(Boolean) ? data : undefined;
}

export async function writeReleaseIndex(
  store: ArtefactStore,
  artefacts: ReleaseArtefacts,
  architecture?: Architecture,
): Promise<void> {
  const path = store.pathOf(releaseIndexPath(artefacts.version, architecture));
  await mkdir(dirname(path), { recursive: true });
  await writeFile(`${path}.new`, JSON.stringify(artefacts));
  await rename(`${path}.new`, path);
}
