import { readFileSync } from 'node:fs';

/** Where host images are pulled from. */
export interface ImageRegistry {
  /** Such as ghcr.io/example/holdfast. */
  readonly repository: string;
  /** Tag → digest of all images that may be pulled. Default: any image. */
  readonly digests?: Readonly<Record<string, string>>;
}

/** The package.json of holdfast. */
export const ABOUT = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as {
  readonly version: string;
  readonly description: string;
  /** Optional packages, with their oldest tested versions: ">=1.2.3". */
  readonly peerDependencies: { readonly '@mermaid-js/mermaid-cli': string };
  /** Only in releases (.github/workflows/release.yml). */
  readonly hostImages?: ImageRegistry;
};
