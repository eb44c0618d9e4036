// Finds the images that a Kubernetes manifest uses.
import { parseAllDocuments } from 'yaml';
import { asError } from '../../../util/errors.ts';
import type { Bytes } from '../../images/archive/byte-reader.ts';
import { DOCUMENT_BYTES_MAX } from '../../images/archive/limits.ts';
import { BundleRefusal } from '../../images/archive/refusal.ts';

export const MANIFEST_NAME = /\.(ya?ml|json)$/;

/**
 * Returns the full names of the manifest's images, sorted and without duplicates.
 * @throws InvalidArchiveError if the file is not a manifest
 */
export async function imagesInManifest(source: Bytes, where: string): Promise<readonly string[]> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of source) {
    bytes += chunk.byteLength;
    if (bytes > DOCUMENT_BYTES_MAX) throw refusal(where, `it is larger than ${DOCUMENT_BYTES_MAX} bytes`);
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
      throw refusal(where, `it is not valid YAML: ${reason}`, thrown);
    }
  });
  if (!objects.some((object) => typeof object?.kind === 'string')) {
    throw refusal(where, 'it contains no Kubernetes object');
  }
  const images = new Set<string>();
  collect(objects, images, 0);
  return [...images].sort();
}

/** Adds Docker's default registry and tag to a name such as "weaveworks/weave-kube:1.8.2". */
export function fullImageName(name: string): string {
  const [first = '', ...rest] = name.split('/');
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost');
  const path = hasRegistry ? name : `docker.io/${rest.length === 0 ? 'library/' : ''}${name}`;
  return /[:@][^/]+$/.test(path) ? path : `${path}:latest`;
}

const DEPTH_MAX = 64;

function collect(value: unknown, images: Set<string>, depth: number): void {
  if (depth > DEPTH_MAX || typeof value !== 'object' || value === null) return;
  for (const [key, child] of Object.entries(value)) {
    if (key === 'image' && typeof child === 'string' && child !== '') images.add(fullImageName(child));
    else collect(child, images, depth + 1);
  }
}

function refusal(where: string, found: string, cause?: unknown): BundleRefusal {
  return new BundleRefusal({
    where,
    found,
    expected: 'a manifest for kubectl apply, as YAML or JSON',
    todo: 'replace it with the manifest of a pod network, such as weave-kube',
    ...(cause instanceof Error && { cause }),
  });
}
