// Reads the images of an OCI layout, including indexes for several architectures.
import { z } from 'zod';
import type { ArchiveFiles, ArchivedImage } from './archive-files.ts';
import { imageConfigSchema, parseArchivedJson } from './docker-save.ts';

const digestSchema = z.string().regex(/^sha256:[0-9a-f]{64}$/, 'a digest such as sha256:…');
const indexSchema = z.object({
  manifests: z
    .array(
      z.object({
        digest: digestSchema,
        mediaType: z.string().max(256).optional(),
        platform: z.object({ architecture: z.string().max(64), os: z.string().max(64) }).optional(),
        annotations: z.record(z.string(), z.string().max(1024)).optional(),
      }),
    )
    .max(256),
});
const manifestSchema = z.object({
  config: z.object({ digest: digestSchema }),
  layers: z.array(z.object({ digest: digestSchema })).max(1024),
});

type OciDescriptor = z.infer<typeof indexSchema>['manifests'][number];

/** containerd's annotation comes first because it has the full image name. The standard OCI annotation often has only the tag. */
const IMAGE_NAME_ANNOTATIONS = ['io.containerd.image.name', 'org.opencontainers.image.ref.name'] as const;

export function imagesOfOciLayout(files: ArchiveFiles): ArchivedImage[] {
  const { manifests } = parseArchivedJson(files, 'index.json', 'the OCI layout', indexSchema);
  const images = manifests.flatMap((descriptor) => imagesOfDescriptor(files, descriptor, 'index.json'));
  if (images.length === 0) throw files.refusal('index.json', 'it lists no images', 'at least one');
  return images;
}

function imagesOfDescriptor(
  files: ArchiveFiles,
  descriptor: OciDescriptor,
  neededBy: string,
): ArchivedImage[] {
  const name = IMAGE_NAME_ANNOTATIONS.map((key) => descriptor.annotations?.[key]).find(
    (one) => one !== undefined,
  );
  const names = name === undefined ? [] : [name];
  if (!/\.(index|list)\./.test(descriptor.mediaType ?? ''))
    return [imageOfManifest(files, descriptor.digest, names, neededBy)];
  const list = blobPath(descriptor.digest);
  const { manifests } = parseArchivedJson(files, list, neededBy, indexSchema);
  // The archive may contain only some of the architectures in the index.
  const present = manifests.filter(
    (one) => files.has(blobPath(one.digest)) && one.platform?.os !== 'unknown',
  );
  if (present.length === 0)
    throw files.refusal(list, 'none of the images that it lists is in the archive', 'at least one');
  return present.map((one) => imageOfManifest(files, one.digest, names, list));
}

function imageOfManifest(
  files: ArchiveFiles,
  blobDigest: string,
  names: readonly string[],
  neededBy: string,
): ArchivedImage {
  const manifest = parseArchivedJson(files, blobPath(blobDigest), neededBy, manifestSchema);
  for (const layer of manifest.layers) files.requireFile(blobPath(layer.digest), blobPath(blobDigest));
  const { architecture } = parseArchivedJson(
    files,
    blobPath(manifest.config.digest),
    blobPath(blobDigest),
    imageConfigSchema,
  );
  return { names, layers: manifest.layers.length, ...(architecture !== undefined && { architecture }) };
}

function blobPath(blobDigest: string): string {
  return `blobs/${blobDigest.replace(':', '/')}`;
}
