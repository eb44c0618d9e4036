// Parses the checksum files of a Kubernetes release.
import { UsageError } from '../../../util/errors.ts';

/** The checksum algorithms, in order of preference. */
export const CHECKSUM_ALGORITHMS = ['sha256', 'sha512'] as const;

export interface FileDigest {
  readonly algorithm: (typeof CHECKSUM_ALGORITHMS)[number];
  readonly hex: string;
}

const HEX_DIGITS_BY_ALGORITHM = { sha256: 64, sha512: 128 } as const;

/**
 * Parses a checksum file, which may also contain the file name.
 * @throws UsageError if the text does not start with a checksum
 */
export function parseChecksum(text: string, algorithm: FileDigest['algorithm'], where: string): FileDigest {
  const [hex = ''] = text.trim().toLowerCase().split(/\s+/);
  if (/^[0-9a-f]+$/.test(hex) && hex.length === HEX_DIGITS_BY_ALGORITHM[algorithm]) return { algorithm, hex };
  throw new UsageError(
    `${where}: contains ${JSON.stringify(text.slice(0, 60))}; expected ${HEX_DIGITS_BY_ALGORITHM[algorithm]} hex digits`,
    { hint: 'check that --mirror is a release mirror: some sites answer every request with a web page' },
  );
}

export function storeNameOfDigest({ algorithm, hex }: FileDigest): string {
  return `${algorithm}-${hex}`;
}
