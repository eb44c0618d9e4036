// Reads name and version of an rpm package and verifies its checksums.
//
// An rpm consists of lead, signature, header and payload. Signature and header have the same structure: 8e ad e8 01, four
// reserved bytes, number of index entries, size of the store; then the entries (tag, type, offset, count); then the store.
// Numbers are big-endian. The signature is padded to eight bytes.
import { createHash } from 'node:crypto';
import { ByteReader, type Bytes } from '../../images/archive/byte-reader.ts';
import { RPM_LIMITS } from '../../images/archive/limits.ts';
import { BundleRefusal, COPY_AGAIN } from '../../images/archive/refusal.ts';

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
const INTRODUCTION_BYTES = 16;
const ENTRY_BYTES = 16;

/** These constants list the type codes of each kind of value in an RPM header. Text values end with a zero byte. */
const INT32 = [4];
const BINARY = [7];
const TEXT = [6, 8, 9];
const TAG = { name: 1000, version: 1001, release: 1002, epoch: 1003, arch: 1022 } as const;
/** The tags in the signature section. They hold the size and the digests of the data that follows the signature. */
const SIGNATURE = { headerSha1: 269, headerSha256: 273, size: 1000, md5: 1004 } as const;

interface Header {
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
export async function readRpm(source: Bytes, where: string): Promise<RpmPackage> {
  const reader = new ByteReader(source);
  const lead = await reader.take(LEAD_BYTES);
  if (!lead.subarray(0, LEAD_MAGIC.length).equals(LEAD_MAGIC)) {
    const found = lead.length === 0 ? 'the file is empty' : `it begins with ${lead.toString('hex', 0, 4)}`;
    throw refusal(where, found, 'an rpm, which begins with edabeedb');
  }
  if (lead.length < LEAD_BYTES) throw cutShort(where, 'its lead');
  const signature = await readHeader(reader, where, 'signature');
  await takeAll(reader, (8 - (signature.raw.length % 8)) % 8, where, 'its signature');
  const header = await readHeader(reader, where, 'header');
  verifyHeaderDigests(signature, header, where);
  await verifyPayload(signature, header, reader, where);
  return identityOf(header, where);
}

async function takeAll(reader: ByteReader, length: number, where: string, what: string): Promise<Buffer> {
  const bytes = await reader.take(length);
  if (bytes.length < length) throw cutShort(where, what);
  return bytes;
}

async function readHeader(reader: ByteReader, where: string, which: string): Promise<Header> {
  const introduction = await takeAll(reader, INTRODUCTION_BYTES, where, `its ${which}`);
  if (!introduction.subarray(0, HEADER_MAGIC.length).equals(HEADER_MAGIC)) {
    throw damaged(where, `its ${which} begins with ${introduction.toString('hex', 0, 4)}`, '8eade801');
  }
  const indexEntries = introduction.readUInt32BE(8);
  const storeBytes = introduction.readUInt32BE(12);
  if (indexEntries === 0 || indexEntries > RPM_LIMITS.indexEntries || storeBytes > RPM_LIMITS.storeBytes) {
    throw damaged(
      where,
      `its ${which} declares ${indexEntries} entries and ${storeBytes} bytes`,
      `1 to ${RPM_LIMITS.indexEntries} entries and at most ${RPM_LIMITS.storeBytes} bytes`,
    );
  }
  const indexBytes = indexEntries * ENTRY_BYTES;
  const body = await takeAll(reader, indexBytes + storeBytes, where, `its ${which}`);
  const entries = new Map<number, { type: number; count: number; bytes: Buffer }>();
  for (let at = 0; at < indexBytes; at += ENTRY_BYTES) {
    const bytes = body.subarray(indexBytes + body.readUInt32BE(at + 8));
    const [type, count] = [body.readUInt32BE(at + 4), body.readUInt32BE(at + 12)];
    entries.set(body.readInt32BE(at), { type, count, bytes });
  }
  return { raw: Buffer.concat([introduction, body]), entries };
}

function verifyHeaderDigests(signature: Header, header: Header, where: string): void {
  const claims = [
    ['sha256', textAt(signature, SIGNATURE.headerSha256, where)],
    ['sha1', textAt(signature, SIGNATURE.headerSha1, where)],
  ] as const;
  for (const [algorithm, claimed] of claims) {
    if (claimed === undefined) continue;
    const digest = createHash(algorithm).update(header.raw).digest('hex');
    if (digest !== claimed) throw damaged(where, `the ${algorithm} of its header is ${digest}`, claimed);
  }
}

/** Verifies the size and the MD5 digest in the RPM's signature. Both cover the header and the payload together. */
async function verifyPayload(
  signature: Header,
  header: Header,
  reader: ByteReader,
  where: string,
): Promise<void> {
  const md5 = createHash('md5').update(header.raw);
  let found = header.raw.length;
  for await (const chunk of reader.rest()) {
    md5.update(chunk);
    found += chunk.length;
  }
  if (found === header.raw.length) throw cutShort(where, 'its payload');
  const size = numberAt(signature, SIGNATURE.size, where);
  if (size !== undefined && found < size)
    throw cutShort(where, `its payload, after ${found} of ${size} bytes`);
  if (size !== undefined && found !== size)
    throw damaged(where, `${found} bytes follow its signature`, `${size}`);
  const claimed = binaryAt(signature, SIGNATURE.md5, where)?.toString('hex');
  const digest = md5.digest('hex');
  if (claimed !== undefined && digest !== claimed) throw damaged(where, `its MD5 is ${digest}`, claimed);
  if (size === undefined && claimed === undefined) {
    throw damaged(where, 'its signature has neither the size nor the digest of the payload', 'one of them');
  }
}

function identityOf(header: Header, where: string): RpmPackage {
  const required = (tag: keyof typeof TAG): string => {
    const text = textAt(header, TAG[tag], where);
    if (text === undefined || !/^[\w.+~^-]{1,128}$/.test(text)) {
      throw damaged(where, `its header has no usable ${tag}`, 'letters, digits and ._+~^-');
    }
    return text;
  };
  const epoch = numberAt(header, TAG.epoch, where);
  return {
    name: required('name'),
    version: required('version'),
    release: required('release'),
    architecture: required('arch'),
    ...(epoch !== undefined && { epoch }),
  };
}

function textAt(header: Header, tag: number, where: string): string | undefined {
  return valueAt(header, tag, where, TEXT, (bytes) => bytes.indexOf(0))?.toString('utf8');
}

function numberAt(header: Header, tag: number, where: string): number | undefined {
  return valueAt(header, tag, where, INT32, () => 4)?.readUInt32BE();
}

function binaryAt(header: Header, tag: number, where: string): Buffer | undefined {
  return valueAt(header, tag, where, BINARY, (_, count) => count);
}

/** @param lengthOf returns the length of the value in bytes, or -1 for a text without its terminating zero byte */
function valueAt(
  header: Header,
  tag: number,
  where: string,
  types: readonly number[],
  lengthOf: (bytes: Buffer, count: number) => number,
): Buffer | undefined {
  const entry = header.entries.get(tag);
  if (!entry) return undefined;
  const length = lengthOf(entry.bytes, entry.count);
  if (!types.includes(entry.type) || entry.count < 1 || length < 0 || length > entry.bytes.length) {
    throw damaged(where, `tag ${tag} has a wrong type or points outside the header`, 'a value inside it');
  }
  return entry.bytes.subarray(0, length);
}

function cutShort(where: string, what: string): BundleRefusal {
  return refusal(where, `the file ends in ${what}`, 'a complete rpm');
}

function damaged(where: string, found: string, expected: string): BundleRefusal {
  return refusal(where, `the rpm is damaged: ${found}`, expected);
}

function refusal(where: string, found: string, expected: string): BundleRefusal {
  return new BundleRefusal({ where, found, expected, todo: COPY_AGAIN });
}
