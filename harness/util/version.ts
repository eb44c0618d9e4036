import { readFileSync } from 'node:fs';

/** The registry from which host images are pulled. */
export interface ImageRegistry {
  /** The image repository, such as ghcr.io/example/holdfast. */
  readonly repository: string;
  /** The digest of each tag that may be pulled. If this field is absent, any image may be pulled. */
  readonly digests?: Readonly<Record<string, string>>;
}

/** The package.json of holdfast. */
export const PACKAGE_JSON = JSON.parse(
  readFileSync(new URL('../../package.json', import.meta.url), 'utf8'),
) as {
  readonly version: string;
  readonly description: string;
  /** The optional packages, each with its oldest tested version in the form ">=1.2.3". */
  readonly peerDependencies: { readonly '@mermaid-js/mermaid-cli': string };
  /** The registry with prebuilt host images. Only releases have this field (.github/workflows/release.yml). */
  readonly hostImages?: ImageRegistry;
};
