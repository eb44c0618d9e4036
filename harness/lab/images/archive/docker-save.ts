// Reads archives that `docker save` has written. Their index is manifest.json since Docker 1.10, and the file `repositories` in older
// versions.
import { z } from 'zod';
import type { ArchiveFiles, ArchivedImage } from './archive-files.ts';

const pathSchema = z.string().min(1).max(1024);
const manifestSchema = z
  .array(
    z.object({
      Config: pathSchema,
      RepoTags: z.array(z.string().max(512)).nullish(),
      Layers: z.array(pathSchema).max(1024),
    }),
  )
  .min(1)
  .max(256);
export const imageConfigSchema = z.object({
  architecture: z.string().max(64).optional(),
  rootfs: z.object({ diff_ids: z.array(z.string().max(128)).max(1024).nullish() }).optional(),
});
const repositoriesSchema = z.record(z.string().max(512), z.record(z.string().max(256), z.string().max(256)));

export function imagesOfDockerSave(files: ArchiveFiles): ArchivedImage[] {
  const manifest = parseArchivedJson(files, 'manifest.json', 'docker load', manifestSchema);
  return manifest.map(({ Config: config, RepoTags: names, Layers: layers }) => {
    const { architecture, rootfs } = parseArchivedJson(files, config, 'manifest.json', imageConfigSchema);
    // diff_ids lists the digests of the uncompressed layers.
    const digests = rootfs?.diff_ids ?? [];
    if (layers.length !== digests.length) {
      const expected = `${layers.length}, as manifest.json does`;
      throw files.refusal(config, `it lists ${digests.length} layers`, expected);
    }
    for (const [index, layer] of layers.entries()) {
      const { sha256, isCompressed } = files.requireFile(layer, 'manifest.json');
      if (isCompressed || digests[index] === `sha256:${sha256}`) continue;
      const expected = `${digests[index] ?? ''}: the file is damaged`;
      throw files.refusal(layer, `its content has the digest sha256:${sha256}`, expected);
    }
    return { names: names ?? [], layers: layers.length, ...(architecture !== undefined && { architecture }) };
  });
}

export function imagesOfLegacyDockerSave(files: ArchiveFiles): ArchivedImage[] {
  const repositories = parseArchivedJson(files, 'repositories', 'docker load', repositoriesSchema);
  const images = Object.entries(repositories).flatMap(([repository, tags]) =>
    Object.entries(tags).map(([tag, layer]) => {
      files.requireFile(`${layer}/layer.tar`, 'repositories');
      return { names: [`${repository}:${tag}`], layers: 1 };
    }),
  );
  if (images.length === 0) throw files.refusal('repositories', 'it lists no images', 'at least one');
  return images;
}

/**
 * Parses a JSON file of the archive and validates it against the schema.
 * @throws InvalidArchiveError that names the invalid key
 */
export function parseArchivedJson<T>(
  files: ArchiveFiles,
  name: string,
  neededBy: string,
  schema: z.ZodType<T>,
): T {
  const { data, error } = schema.safeParse(files.json(name, neededBy));
  if (data !== undefined) return data;
  const [issue] = error?.issues ?? [];
  const key = issue?.path.join('.') ?? '';
  throw files.refusal(name, `${key === '' ? 'it' : key} is invalid`, issue?.message ?? 'another value');
}
