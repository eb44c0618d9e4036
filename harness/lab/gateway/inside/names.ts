// The lab's name server. Every name on the internet leads to the gateway, which can then say what it refused.
import { isAmong } from '../sites.ts';
import type { InsideSettings } from './protocol.ts';

const HEADER_BYTES = 12;
const NAME_ERROR = 3;
/** No download site has such a name. Clients try these with each of their search domains, and must learn that they do not exist. */
const LOCAL_NAME_PATTERN = /^[^.]*$|\.(local|localdomain|svc|arpa)$|\.(svc|cluster\.local)\./;

/** A pod tries a name with its host's search domains first, so a name of the lab must not exist below another domain. */
function isUnknown(name: string, { names, listed }: InsideSettings): boolean {
  const hasSearchDomain = Object.keys(names).some((own) => own.includes('.') && name.startsWith(`${own}.`));
  return name !== '' && (LOCAL_NAME_PATTERN.test(name) || hasSearchDomain) && !isAmong(listed, name);
}

/** Answers a query for an IPv4 address, and any other query with an empty list (RFC 1035, section 4.1). */
export function answerQuery(
  query: Buffer,
  settings: InsideSettings,
): { readonly name: string; readonly answer: Buffer } {
  const labels: string[] = [];
  let end = HEADER_BYTES;
  for (let length = query[end] ?? 0; length > 0; length = query[end] ?? 0) {
    labels.push(query.toString('latin1', end + 1, end + 1 + length));
    end += length + 1;
  }
  const name = labels.join('.').toLowerCase();
  const { names, address: own } = settings;
  const address = Object.hasOwn(names, name) ? names[name] : isUnknown(name, settings) ? undefined : own;
  const hasRecord = address !== undefined && query[end + 1] === 0 && query[end + 2] === 1;
  const header = [
    0x81,
    0x80 | (address === undefined ? NAME_ERROR : 0),
    0,
    1,
    0,
    Number(hasRecord),
    0,
    0,
    0,
    0,
  ];
  const record = hasRecord
    ? [0xc0, HEADER_BYTES, 0, 1, 0, 1, 0, 0, 0, 30, 0, 4, ...address.split('.').map(Number)]
    : [];
  const parts = [
    query.subarray(0, 2),
    Buffer.from(header),
    query.subarray(HEADER_BYTES, end + 5),
    Buffer.from(record),
  ];
  return { name, answer: Buffer.concat(parts) };
}
