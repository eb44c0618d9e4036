// Reads name and version of an rpm package and verifies its checksums.
//
// An rpm consists of lead, signature, header and payload. Signature and header have the same structure: 8e ad e8 01, four
// reserved bytes, number of index entries, size of the store; then the entries (tag, type, offset, count); then the store.
// Numbers are big-endian. The signature is padded to eight bytes.
import { createHash } from 'node:crypto';
import { ByteReader, type ByteStream } from '../../images/archive/byte-reader.ts';
import { RPM_LIMITS } from '../../images/archive/limits.ts';
import { InvalidArchiveError, COPY_AGAIN_HINT } from '../../images/archive/invalid-archive-error.ts';

export interface RpmPackage {
  readonly name: string;
  readonly version: string;
  readonly release: string;
  readonly architecture: string;
  readonly epoch?: number;
}

const LEAD_BYTES = 96;
const LEAD_MAGIC = Buffer.from('edabeedb', 'hex');
const HEADER_MAGIC = Buffer.from('8eade801', 'hex');
const HEADER_PREAMBLE_BYTES = 16;
const INDEX_ENTRY_BYTES = 16;

/** These constants list the type codes of each kind of value in an RPM header. Text values end with a zero byte. */
const INT32_TYPE_CODES = [4];
const BINARY_TYPE_CODES = [7];
const TEXT_TYPE_CODES = [6, 8, 9];
const HEADER_TAGS = { name: 1000, version: 1001, release: 1002, epoch: 1003, arch: 1022 } as const;
/** The tags in the signature section. They hold the size and the digests of the data that follows the signature. */
const SIGNATURE_TAGS = { headerSha1: 269, headerSha256: 273, size: 1000, md5: 1004 } as const;

interface RpmHeader {
  /** The unparsed bytes of the header, from which its digests are computed. */
  readonly raw: Buffer;
  /** The index entries, keyed by tag. `bytes` runs from the start of the value to the end of the store. */
  readonly entries: ReadonlyMap<
    number,
    { readonly type: number; readonly count: number; readonly bytes: Buffer }
  >;
}

/**
 * Reads and verifies an RPM, consuming the whole stream.
 * @throws InvalidArchiveError if the stream is not an RPM, or is incomplete or damaged
 */
export async function readRpm(source: ByteStream, where: string): Promise<RpmPackage> {
  const reader = new ByteReader(source);
  const lead = await reader.take(LEAD_BYTES);
  if (!lead.subarray(0, LEAD_MAGIC.length).equals(LEAD_MAGIC)) {
    const found = lead.length === 0 ? 'the file is empty' : `it begins with ${lead.toString('hex', 0, 4)}`;
    throw invalidRpmError(where, found, 'an rpm, which begins with edabeedb');
  }
  if (lead.length < LEAD_BYTES) throw truncatedRpmError(where, 'its lead');
  const signature = await readHeader(reader, where, 'signature');
  await readExactly(reader, (8 - (signature.raw.length % 8)) % 8, where, 'its signature');
  const header = await readHeader(reader, where, 'header');
  verifyHeaderDigests(signature, header, where);
  await verifyPayload(signature, header, reader, where);
  return packageFromHeader(header, where);
}

async function readExactly(reader: ByteReader, length: number, where: string, what: string): Promise<Buffer> {
  const bytes = await reader.take(length);
  if (bytes.length < length) throw truncatedRpmError(where, what);
  return bytes;
}

async function readHeader(reader: ByteReader, where: string, which: string): Promise<RpmHeader> {
  const introduction = await readExactly(reader, HEADER_PREAMBLE_BYTES, where, `its ${which}`);
  if (!introduction.subarray(0, HEADER_MAGIC.length).equals(HEADER_MAGIC)) {
    throw damagedRpmError(
      where,
      `its ${which} begins with ${introduction.toString('hex', 0, 4)}`,
      '8eade801',
    );
  }
  const indexEntries = introduction.readUInt32BE(8);
  const storeBytes = introduction.readUInt32BE(12);
  if (indexEntries === 0 || indexEntries > RPM_LIMITS.indexEntries || storeBytes > RPM_LIMITS.storeBytes) {
    throw damagedRpmError(
      where,
      `its ${which} declares ${indexEntries} entries and ${storeBytes} bytes`,
      `1 to ${RPM_LIMITS.indexEntries} entries and at most ${RPM_LIMITS.storeBytes} bytes`,
    );
  }
  const indexBytes = indexEntries * INDEX_ENTRY_BYTES;
  const body = await readExactly(reader, indexBytes + storeBytes, where, `its ${which}`);
  const entries = new Map<number, { type: number; count: number; bytes: Buffer }>();
  for (let at = 0; at < indexBytes; at += INDEX_ENTRY_BYTES) {
    const bytes = body.subarray(indexBytes + body.readUInt32BE(at + 8));
    const [type, count] = [body.readUInt32BE(at + 4), body.readUInt32BE(at + 12)];
    entries.set(body.readInt32BE(at), { type, count, bytes });
  }
  return { raw: Buffer.concat([introduction, body]), entries };
}

function verifyHeaderDigests(signature: RpmHeader, header: RpmHeader, where: string): void {
  const claims = [
    ['sha256', readTextTag(signature, SIGNATURE_TAGS.headerSha256, where)],
    ['sha1', readTextTag(signature, SIGNATURE_TAGS.headerSha1, where)],
  ] as const;
  for (const [algorithm, claimed] of claims) {
    if (claimed === undefined) continue;
    const digest = createHash(algorithm).update(header.raw).digest('hex');
    if (digest !== claimed)
      throw damagedRpmError(where, `the ${algorithm} of its header is ${digest}`, claimed);
  }
}

/** Verifies the size and the MD5 digest in the RPM's signature. Both cover the header and the payload together. */
async function verifyPayload(
  signature: RpmHeader,
  header: RpmHeader,
  reader: ByteReader,
  where: string,
): Promise<void> {
  const md5 = createHash('md5').update(header.raw);
  let found = header.raw.length;
  for await (const chunk of reader.rest()) {
    md5.update(chunk);
    found += chunk.length;
  }
  if (found === header.raw.length) throw truncatedRpmError(where, 'its payload');
  const size = readNumberTag(signature, SIGNATURE_TAGS.size, where);
  if (size !== undefined && found < size)
    throw truncatedRpmError(where, `its payload, after ${found} of ${size} bytes`);
  if (size !== undefined && found !== size)
    throw damagedRpmError(where, `${found} bytes follow its signature`, `${size}`);
  const claimed = readBinaryTag(signature, SIGNATURE_TAGS.md5, where)?.toString('hex');
  const digest = md5.digest('hex');
  if (claimed !== undefined && digest !== claimed)
    throw damagedRpmError(where, `its MD5 is ${digest}`, claimed);
  if (size === undefined && claimed === undefined) {
    throw damagedRpmError(
      where,
      'its signature has neither the size nor the digest of the payload',
      'one of them',
    );
  }
}

function packageFromHeader(header: RpmHeader, where: string): RpmPackage {
  const required = (tag: keyof typeof HEADER_TAGS): string => {
    const text = readTextTag(header, HEADER_TAGS[tag], where);
    if (text === undefined || !/^[\w.+~^-]{1,128}$/.test(text)) {
      throw damagedRpmError(where, `its header has no usable ${tag}`, 'letters, digits and ._+~^-');
    }
    return text;
  };
  const epoch = readNumberTag(header, HEADER_TAGS.epoch, where);
  return {
    name: required('name'),
    version: required('version'),
    release: required('release'),
    architecture: required('arch'),
    ...(epoch !== undefined && { epoch }),
  };
}

function readTextTag(header: RpmHeader, tag: number, where: string): string | undefined {
  return readTagValue(header, tag, where, TEXT_TYPE_CODES, (bytes) => bytes.indexOf(0))?.toString('utf8');
}

function readNumberTag(header: RpmHeader, tag: number, where: string): number | undefined {
  return readTagValue(header, tag, where, INT32_TYPE_CODES, () => 4)?.readUInt32BE();
}

function readBinaryTag(header: RpmHeader, tag: number, where: string): Buffer | undefined {
  return readTagValue(header, tag, where, BINARY_TYPE_CODES, (_, count) => count);
}

/** @param lengthOf returns the length of the value in bytes, or -1 for a text without its terminating zero byte */
function readTagValue(
  header: RpmHeader,
  tag: number,
  where: string,
  types: readonly number[],
  lengthOf: (bytes: Buffer, count: number) => number,
): Buffer | undefined {
  const entry = header.entries.get(tag);
  if (!entry) return undefined;
  const length = lengthOf(entry.bytes, entry.count);
  if (!types.includes(entry.type) || entry.count < 1 || length < 0 || length > entry.bytes.length) {
    throw damagedRpmError(
      where,
      `tag ${tag} has a wrong type or points outside the header`,
      'a value inside it',
    );
  }
  return entry.bytes.subarray(0, length);
}

function truncatedRpmError(where: string, what: string): InvalidArchiveError {
  return invalidRpmError(where, `the file ends in ${what}`, 'a complete rpm');
}

function damagedRpmError(where: string, found: string, expected: string): InvalidArchiveError {
  return invalidRpmError(where, `the rpm is damaged: ${found}`, expected);
}

function invalidRpmError(where: string, found: string, expected: string): InvalidArchiveError {
  return new InvalidArchiveError({ where, found, expected, todo: COPY_AGAIN_HINT });
}
