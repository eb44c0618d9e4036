// What the two parts of the gateway tell each other, over HTTP/2 on the standard streams of the part inside the lab.

/** HTTP/2 would change or refuse some headers, so the head of a request or an answer travels encoded in this one. */
export const HEAD_HEADER = 'holdfast-head';
/** This trailer follows content that is complete. */
export const WHOLE_TRAILER = 'holdfast-whole';

/** Names and values in their order and spelling. Each character stands for one byte. */
export type HeaderList = readonly (readonly [name: string, value: string])[];

export interface RequestHead {
  readonly method: string;
  /** The address as the client wrote it, with scheme and host. */
  readonly address: string;
  readonly headers: HeaderList;
  /** Set in place of a request that never came about, with the reason. */
  readonly problem?: string;
}

export interface AnswerHead {
  readonly status: number;
  readonly message: string;
  readonly headers: HeaderList;
}

export const encodeHead = (head: RequestHead | AnswerHead): string =>
  Buffer.from(JSON.stringify(head)).toString('base64');
export const decodeHead = (text: unknown): unknown =>
  JSON.parse(Buffer.from(String(text), 'base64').toString());

/** These headers are about one connection (RFC 9110, section 7.6.1). */
const HOP_HEADER_PATTERN =
  /^(host|connection|proxy-.*|keep-alive|upgrade|http2-settings|te|trailer|transfer-encoding|expect)$/i;

/** @param raw names and values in turn, as Node.js has them */
export function endToEndHeaders(raw: readonly string[]): HeaderList {
  return raw.flatMap((name, index) =>
    index % 2 === 0 && !HOP_HEADER_PATTERN.test(name) ? [[name, raw[index + 1] ?? ''] as const] : [],
  );
}

export const GATEWAY_FOLDER = '/etc/holdfast/gateway';
export const AUTHORITY_PATH = `${GATEWAY_FOLDER}/authority.crt`;
export const [AUTHORITY_KEY, SITE_KEY] = [`${GATEWAY_FOLDER}/authority.key`, `${GATEWAY_FOLDER}/site.key`];
/** The firewall of the gateway's machine leads connections to any port here. */
export const GATEWAY_PORT = 3128;

export interface InsideSettings {
  /** The address that every unknown name gets. */
  readonly address: string;
  /** The address of each name of the lab. */
  readonly names: Readonly<Record<string, string>>;
  /** The key `downloads`. */
  readonly listed: readonly string[];
}
