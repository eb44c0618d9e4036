// Probes an etcd member whose client port serves only gRPC, as in k3s, RKE2 and Talos. The field numbers come from etcd's rpc.proto.
import http2, { type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import type { SeenEvent } from '../../probes/protocol.ts';
import type { Reading, SeriesSetting } from '../series.ts';
import { describeFailure, leftMs, msSince } from '../transport/exchange.ts';
import { opener } from '../transport/target.ts';

export type Account = Omit<Extract<SeenEvent, { type: 'etcd.member' }>, 'type' | 'host'>;

export interface EtcdQuestions {
  readonly askHealth: (startNs: bigint) => Promise<Reading>;
  readonly askAccount: (startNs: bigint) => Promise<Account | undefined>;
}

/** A RangeRequest for the key "health". */
const READ = Buffer.from('\n\x06health', 'latin1');
const STATUS = { header: 1, leader: 4, raftTerm: 6, errors: 8 };
const MEMBER_ID = 2;

/** A member counts as healthy under the same rule as in etcd's own health check: a consistent read works, and no alarm is active. */
export function byGrpc(setting: SeriesSetting): EtcdQuestions {
  const read = caller(setting, '/etcdserverpb.KV/Range', READ);
  const askStatus = caller(setting, '/etcdserverpb.Maintenance/Status', Buffer.alloc(0));
  let alarm: string | undefined;
  return {
    askHealth: async (startNs) => {
      const { reading } = await read(startNs);
      return reading.failure !== undefined || alarm === undefined
        ? reading
        : { ...reading, failure: 'status', detail: alarm };
    },
    askAccount: async (startNs) => {
      const { message } = await askStatus(startNs);
      if (!message) return undefined;
      const status = fieldsOf(message);
      const [header, leader, term, error] = Object.values(STATUS).map((number) => status.get(number));
      alarm = /alarm:\w+/.exec(String(error))?.[0];
      const memberId = Buffer.isBuffer(header) ? fieldsOf(header).get(MEMBER_ID) : undefined;
      if (memberId === undefined) return undefined;
      return {
        memberId: String(memberId),
        term: Number(term ?? 0),
        ...(leader && { leaderId: String(leader) }),
      };
    },
  };
}

interface Answer {
  readonly reading: Reading;
  readonly message?: Buffer;
}

/**
 * Returns a function that makes a gRPC call and never rejects. All calls share one connection, which is replaced after a timeout or an
 * error.
 */
function caller(
  { definition, tls }: SeriesSetting,
  path: string,
  request: Buffer,
): (startNs: bigint) => Promise<Answer> {
  const open = opener(definition, tls, { ALPNProtocols: ['h2'] });
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
  // The gRPC frame starts with a zero byte (not compressed) and the message length in four bytes.
  const body = Buffer.concat([Buffer.from([0, 0, 0, 0, request.length]), request]);
  let kept: { readonly session: ClientHttp2Session; readonly socket: Socket } | undefined;
  return (startNs) => {
    if (!kept || kept.session.closed || kept.session.destroyed) {
      const socket = open();
      const session = http2.connect(new URL(definition.url).origin, { createConnection: () => socket });
      kept = { session: session.on('error', () => undefined), socket };
    }
    const connection = kept;
    return new Promise((resolve) => {
      const chunks: Buffer[] = [];
      let said: IncomingHttpHeaders = {};
      const settle = (ending: Partial<Reading>, message?: Buffer): void => {
        clearTimeout(timer);
        resolve({ reading: { durationMs: msSince(startNs), ...ending }, ...(message && { message }) });
      };
      const giveUp = (ending: Partial<Reading>): void => {
        settle(ending);
        if (kept === connection) kept = undefined;
        // The session is destroyed later, because destroying it within its own callback corrupts the heap in Node 20.
        setImmediate(() => [connection.session, connection.socket].forEach((one) => one.destroy()));
      };
      const timer = setTimeout(() => giveUp({ failure: 'timeout' }), leftMs(startNs, definition.timeoutMs));
      connection.session
        .request(headers)
        .on('response', (first) => (said = first))
        .on('trailers', (last: IncomingHttpHeaders) => (said = last))
        .on('data', (chunk: Buffer) => chunks.push(chunk))
        .on('error', (error: Error) =>
          giveUp(describeFailure(error.cause instanceof Error ? error.cause : error, connection.socket)),
        )
        .on('close', () => {
          const { 'grpc-status': code, 'grpc-message': detail = `gRPC status ${String(code)}` } = said;
          if (code === '0') settle({}, Buffer.concat(chunks).subarray(5));
          else if (code === undefined)
            giveUp({ failure: 'reset', detail: 'closed before the answer was complete' });
          else settle({ failure: 'status', detail: String(detail).slice(0, 200) });
        })
        .end(body);
    });
  };
}

/**
 * Decodes the varint and length-delimited fields of a Protocol Buffers message, by field number. For a repeated field, the last value wins.
 */
function fieldsOf(message: Buffer): ReadonlyMap<number, bigint | Buffer> {
  const fields = new Map<number, bigint | Buffer>();
  let at = 0;
  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n, byte = 0x80; byte >= 0x80; shift += 7n) {
      byte = message[at++] ?? 0;
      value |= BigInt(byte & 0x7f) << shift;
    }
    return value;
  };
  while (at < message.length) {
    const [tag, value] = [Number(varint()), varint()];
    if (tag % 8 === 0) fields.set(tag >> 3, value);
    else if (tag % 8 === 2) fields.set(tag >> 3, message.subarray(at, (at += Number(value))));
    else break;
  }
  return fields;
}
