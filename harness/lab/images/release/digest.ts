// Parses the checksum files of a Kubernetes release.
import { UsageError } from '../../../util/errors.ts';

/** The checksum algorithms, in order of preference. */
export const ALGORITHMS = ['sha256', 'sha512'] as const;

export interface Digest {
  readonly algorithm: (typeof ALGORITHMS)[number];
  readonly hex: string;
}

const HEX_LENGTH = { sha256: 64, sha512: 128 } as const;

/**
 * Parses a checksum file, which may also contain the file name.
 * @throws UsageError if the text does not start with a checksum
 */
export function parseChecksum(text: string, algorithm: Digest['algorithm'], where: string): Digest {
  const [hex = ''] = text.trim().toLowerCase().split(/\s+/);
  if (/^[0-9a-f]+$/.test(hex) && hex.length === HEX_LENGTH[algorithm]) return { algorithm, hex };
  throw new UsageError(
    `${where}: contains ${JSON.stringify(text.slice(0, 60))}; expected ${HEX_LENGTH[algorithm]} hex digits`,
    { hint: 'check that --mirror is a release mirror: some sites answer every request with a web page' },
  );
}

export function digestName({ algorithm, hex }: Digest): string {
  return `${algorithm}-${hex}`;
}
