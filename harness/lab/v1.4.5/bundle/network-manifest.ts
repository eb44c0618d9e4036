// Finds the images that a Kubernetes manifest uses.
import { parseAllDocuments } from 'yaml';
import { asError } from '../../../util/errors.ts';
import type { ByteStream } from '../../images/archive/byte-reader.ts';
import { MAX_JSON_FILE_BYTES } from '../../images/archive/limits.ts';
import { InvalidArchiveError } from '../../images/archive/invalid-archive-error.ts';

export const MANIFEST_FILE_PATTERN = /\.(ya?ml|json)$/;

/**
 * Returns the full names of the manifest's images, sorted and without duplicates.
 * @throws InvalidArchiveError if the file is not a manifest
 */
export async function imagesInManifest(source: ByteStream, where: string): Promise<readonly string[]> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of source) {
    bytes += chunk.byteLength;
    if (bytes > MAX_JSON_FILE_BYTES)
      throw invalidManifestError(where, `it is larger than ${MAX_JSON_FILE_BYTES} bytes`);
    chunks.push(chunk);
  }
  const objects = parseAllDocuments(Buffer.concat(chunks).toString('utf8')).map((document) => {
    try {
      const [error] = document.errors;
      if (error) throw error;
      // toJS throws if YAML aliases expand to too much data.
      return document.toJS() as { readonly kind?: unknown } | null;
    } catch (thrown) {
      const [reason = ''] = asError(thrown).message.split('\n');
      throw invalidManifestError(where, `it is not valid YAML: ${reason}`, thrown);
    }
  });
  if (!objects.some((object) => typeof object?.kind === 'string')) {
    throw invalidManifestError(where, 'it contains no Kubernetes object');
  }
  const images = new Set<string>();
  collectImageNames(objects, images, 0);
  return [...images].sort();
}

/** Adds Docker's default registry and tag to a name such as "weaveworks/weave-kube:1.8.2". */
export function fullImageName(name: string): string {
  const [first = '', ...rest] = name.split('/');
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost');
  const path = hasRegistry ? name : `docker.io/${rest.length === 0 ? 'library/' : ''}${name}`;
  return /[:@][^/]+$/.test(path) ? path : `${path}:latest`;
}

const MAX_NESTING_DEPTH = 64;

function collectImageNames(value: unknown, images: Set<string>, depth: number): void {
  if (depth > MAX_NESTING_DEPTH || typeof value !== 'object' || value === null) return;
  for (const [key, child] of Object.entries(value)) {
    if (key === 'image' && typeof child === 'string' && child !== '') images.add(fullImageName(child));
    else collectImageNames(child, images, depth + 1);
  }
}

function invalidManifestError(where: string, found: string, cause?: unknown): InvalidArchiveError {
  return new InvalidArchiveError({
    where,
    found,
    expected: 'a manifest for kubectl apply, as YAML or JSON',
    todo: 'replace it with the manifest of a pod network, such as weave-kube',
    ...(cause instanceof Error && { cause }),
  });
}
