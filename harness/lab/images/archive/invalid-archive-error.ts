// The error for an invalid archive or package, such as an image archive or a file of the v1.4.5 bundle.
import { UsageError } from '../../../util/errors.ts';

export interface InvalidArchiveDetails {
  /** The path on disk. For a file inside an archive, " › " and the name of the entry follow. */
  readonly where: string;
  readonly found: string;
  readonly expected: string;
  readonly todo: string;
  readonly cause?: Error;
}

export class InvalidArchiveError extends UsageError {
  readonly where: string;

  constructor({ where, found, expected, todo, cause }: InvalidArchiveDetails) {
    super(`${where}: ${found}; expected ${expected}`, { hint: todo, ...(cause && { cause }) });
    this.where = where;
  }
}

export const COPY_AGAIN_HINT = 'copy or download the file again, and compare its checksum with the source';

/** Formats the location of an entry for error messages, as "<archive> › <entry>". */
export function locationInArchive(where: string, entry: string): string {
  return `${where} › ${sanitizeEntryName(entry)}`;
}

/** Escapes control characters and limits the length, because names in archives are untrusted. */
export function sanitizeEntryName(name: string): string {
  const escaped = JSON.stringify(name)
    .slice(1, -1)
    .replaceAll(/[\u007f-\u009f\u200b-\u200f\u202a-\u202e]/g, '?');
  return escaped.length > 200 ? `${escaped.slice(0, 200)}…` : escaped;
}
