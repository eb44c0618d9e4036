// Reads a user's text file, whatever encoding and line endings the editor used.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import type { RejectedConfigLine } from '../domain/balancer.ts';
import { asError, UsageError } from '../util/errors.ts';

/** The limit leaves room for templates of whole clusters with add-ons, which reach 2 MiB. */
const MAX_FILE_SIZE_MIB = 8;
const ENCODING_BY_BOM: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' };

export const BYTE_ORDER_MARK = '\uFEFF';
export const BYTE_ORDER_MARK_REMEDY = 'save the file as UTF-8 without a byte order mark';

/** HAProxy and nginx take the mark for a part of the first word. */
export function refuseByteOrderMark(text: string): RejectedConfigLine[] {
  const refusal = { line: 1, what: 'the file begins with a byte order mark', remedy: BYTE_ORDER_MARK_REMEDY };
  return text.startsWith(BYTE_ORDER_MARK) ? [refusal] : [];
}

/**
 * Reads UTF-8, or UTF-16 with a byte order mark, and normalizes line endings to LF.
 * @param what the kind of file for error messages, such as "topology"
 * @param keepsMark whether the byte order mark of UTF-8 stays in the text, because the file's own program would stumble over it
 * @throws UsageError if the file is unreadable, too large or not text
 */
export function readUserFile(path: string, what = 'file', keepsMark = false): string {
  const bytes = readAtMostBytes(path, what, MAX_FILE_SIZE_MIB * 2 ** 20 + 1);
  if (bytes.length > MAX_FILE_SIZE_MIB * 2 ** 20)
    throw new UsageError(`${path} has more than ${MAX_FILE_SIZE_MIB} MiB`, {
      hint: 'check the path, or split the file',
    });
  const encoding = ENCODING_BY_BOM[bytes.subarray(0, 2).toString('hex')];
  const text = new TextDecoder(encoding, { ignoreBOM: keepsMark && encoding === undefined }).decode(bytes);
  if (text.includes('\0')) throw new UsageError(`${path} is not a text file`, { hint: 'save it as UTF-8' });
  return text.replaceAll(/\r\n?/g, '\n');
}

/** Reads up to a maximum number of bytes. The size is not always known in advance, because the file may be a pipe. */
function readAtMostBytes(path: string, what: string, maxBytes: number): Buffer {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, 'r');
    const stats = fstatSync(descriptor);
    const bytes = Buffer.allocUnsafe(Math.min(maxBytes, (stats.isFile() && stats.size) || maxBytes));
    for (let length = 0; ;) {
      const read = readSync(descriptor, bytes, length, bytes.length - length, null);
      if (read === 0) return bytes.subarray(0, length);
      length += read;
    }
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'EISDIR')
      throw new UsageError(`${path} is a directory`, { hint: 'pass the files in it' });
    throw new UsageError(`cannot read the ${what} ${path}`, { cause: asError(thrown) });
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/**
 * @param place the location, as "file:line"
 * @param found the exceeded limit, such as "more than 100 levels"
 */
export function inputTooLargeError(place: string, found: string): UsageError {
  return new UsageError(`${place}: found ${found}`, {
    hint: 'correct this line, or pass a copy with only the part for the Kubernetes API',
  });
}

/** Matches characters that look like a space or are invisible. Text that is copied from a web page or a chat often contains them. */
export const UNUSUAL_SPACE_PATTERN = /[\u00a0\u2000-\u200b\u202f\u205f\u2060\u3000]/;

/** Describes the first unusual space that precedes any comment or quote on its line. Returns undefined if the text has none. */
export function describeUnusualSpace(text: string, file: string): string | undefined {
  for (const [index, line] of text.split('\n').entries()) {
    const found = UNUSUAL_SPACE_PATTERN.exec(line);
    if (!found || /[#!"']/.test(line.slice(0, found.index))) continue;
    const code = found[0].charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    const name = found[0] === '\u00a0' ? 'a no-break space' : 'a Unicode space';
    return `${file}:${index + 1}:${found.index + 1}: found ${name} (U+${code}), which does not count as a space`;
  }
  return undefined;
}

export const UNUSUAL_SPACE_HINT = 'replace each such character with a plain space';

/** @throws UsageError if the text has an unusual space outside comments and quotes */
export function rejectUnusualSpaces(text: string, file: string): void {
  const problem = describeUnusualSpace(text, file);
  if (problem !== undefined) throw new UsageError(problem, { hint: UNUSUAL_SPACE_HINT });
}
