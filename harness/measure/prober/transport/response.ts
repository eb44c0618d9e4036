// A minimal parser for HTTP/1.1 responses (RFC 9112). With node:http, the prober would need 50 % more CPU time.

export interface ParsedHttpResponse {
  readonly status: number;
  /** Whether the server will close the connection after this response. */
  readonly closes: boolean;
}

const END_OF_HEADERS = '\r\n\r\n';
const LINE_END = '\r\n';
const CHUNKED_ENCODING_HEADER = /\r\ntransfer-encoding:.*chunked/i;

/**
 * @param text the bytes received so far, decoded as latin1
 * @param ended whether the peer has closed the connection
 * @returns undefined while the response is incomplete
 * @throws Error for anything but an HTTP/1 response
 */
export function parseHttpResponse(text: string, ended: boolean): ParsedHttpResponse | undefined {
  const headLength = text.indexOf(END_OF_HEADERS);
  if (headLength === -1) return undefined;
  const head = text.slice(0, headLength);
  const [, minor, status] = /^HTTP\/1\.([01]) (\d{3})/.exec(head) ?? [];
  if (status === undefined) throw new Error(`not an HTTP/1 response: ${head.slice(0, 40)}`);

  const bodyStart = headLength + END_OF_HEADERS.length;
  const contentLength = /\r\ncontent-length: *(\d+)/i.exec(head)?.[1];
  let complete: boolean;
  let closes = minor === '0' || /\r\nconnection: *close/i.test(head);
  if (status === '204' || status === '304') complete = true;
  else if (CHUNKED_ENCODING_HEADER.test(head)) complete = splitChunkedBody(text, bodyStart) !== undefined;
  else if (contentLength !== undefined) complete = text.length - bodyStart >= Number(contentLength);
  else {
    // Without a length or chunks, the body ends with the connection.
    complete = ended;
    closes = true;
  }
  return complete ? { status: Number(status), closes } : undefined;
}

/**
 * Decodes the body of a complete response.
 * @param text the bytes of the response, decoded as latin1
 */
export function decodeResponseBody(text: string): string {
  const headLength = text.indexOf(END_OF_HEADERS);
  const bodyStart = headLength + END_OF_HEADERS.length;
  const isChunked = CHUNKED_ENCODING_HEADER.test(text.slice(0, headLength));
  const bytes = isChunked ? (splitChunkedBody(text, bodyStart) ?? []).join('') : text.slice(bodyStart);
  return Buffer.from(bytes, 'latin1').toString('utf8');
}

/** Splits a chunked body into its chunks. Returns undefined until the last chunk has arrived. */
function splitChunkedBody(text: string, bodyStart: number): readonly string[] | undefined {
  const chunks: string[] = [];
  let position = bodyStart;
  for (;;) {
    const lineEnd = text.indexOf(LINE_END, position);
    if (lineEnd === -1) return undefined;
    const size = Number.parseInt(text.slice(position, lineEnd), 16);
    if (Number.isNaN(size)) throw new Error('invalid chunk size');
    // The last chunk is followed by optional trailers and an empty line.
    if (size === 0) return text.includes(END_OF_HEADERS, lineEnd) ? chunks : undefined;
    const start = lineEnd + LINE_END.length;
    chunks.push(text.slice(start, start + size));
    position = start + size + LINE_END.length;
  }
}

/** Extracts the reason from an error response, in one line; undefined if there is none. */
export function errorReasonInBody(body: string): string | undefined {
  // Health endpoints list their checks, with a minus for failed ones. The API returns a Status object.
  const failedCheck = /^\[-\].*$/m.exec(body)?.[0];
  const message = /"message": ?"((?:[^"\\]|\\.)*)"/.exec(body)?.[1];
  const reason = failedCheck ?? message ?? /\S.*/.exec(body)?.[0];
  return reason?.slice(0, 120);
}
