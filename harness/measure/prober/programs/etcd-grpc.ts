// Probes an etcd member whose client port serves only gRPC, as in k3s, RKE2 and Talos. The field numbers come from etcd's rpc.proto.
import http2, { type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import type { ProberEvent } from '../../probes/protocol.ts';
import type { ProbeReading, SeriesProgramInputs } from '../series.ts';
import { classifySocketError, remainingTimeoutMs, msSince } from '../transport/exchange.ts';
import { createSocketFactory } from '../transport/target.ts';

export type EtcdMemberRaftStatus = Omit<Extract<ProberEvent, { type: 'etcd.member' }>, 'type' | 'host'>;

export interface EtcdProbeClient {
  readonly checkHealth: (startNs: bigint) => Promise<ProbeReading>;
  readonly readRaftStatus: (startNs: bigint) => Promise<EtcdMemberRaftStatus | undefined>;
}

/** A RangeRequest for the key "health". */
const HEALTH_RANGE_REQUEST = Buffer.from('\n\x06health', 'latin1');
const STATUS_FIELD_NUMBERS = { header: 1, leader: 4, raftTerm: 6, errors: 8 };
const MEMBER_ID_FIELD_NUMBER = 2;

/** A member counts as healthy under the same rule as in etcd's own health check: a consistent read works, and no alarm is active. */
export function createGrpcEtcdClient(setting: SeriesProgramInputs): EtcdProbeClient {
  const read = createGrpcCaller(setting, '/etcdserverpb.KV/Range', HEALTH_RANGE_REQUEST);
  const askStatus = createGrpcCaller(setting, '/etcdserverpb.Maintenance/Status', Buffer.alloc(0));
  let alarm: string | undefined;
  return {
    checkHealth: async (startNs) => {
      const { reading } = await read(startNs);
      return reading.failure !== undefined || alarm === undefined
        ? reading
        : { ...reading, failure: 'status', detail: alarm };
    },
    readRaftStatus: async (startNs) => {
      const { message } = await askStatus(startNs);
      if (!message) return undefined;
      const status = decodeProtobufFields(message);
      const [header, leader, term, error] = Object.values(STATUS_FIELD_NUMBERS).map((number) =>
        status.get(number),
      );
      alarm = /alarm:\w+/.exec(String(error))?.[0];
      const memberId = Buffer.isBuffer(header)
        ? decodeProtobufFields(header).get(MEMBER_ID_FIELD_NUMBER)
        : undefined;
      if (memberId === undefined) return undefined;
      return {
        memberId: String(memberId),
        term: Number(term ?? 0),
        ...(leader && { leaderId: String(leader) }),
      };
    },
  };
}

interface GrpcCallResult {
  readonly reading: ProbeReading;
  readonly message?: Buffer;
}

/**
 * Returns a function that makes a gRPC call and never rejects. All calls share one connection, which is replaced after a timeout or an
 * error.
 */
function createGrpcCaller(
  { definition, tls }: SeriesProgramInputs,
  path: string,
  request: Buffer,
): (startNs: bigint) => Promise<GrpcCallResult> {
  const open = createSocketFactory(definition, tls, { ALPNProtocols: ['h2'] });
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
  // The gRPC frame starts with a zero byte (not compressed) and the message length in four bytes.
  const body = Buffer.concat([Buffer.from([0, 0, 0, 0, request.length]), request]);
  let openConnection: { readonly session: ClientHttp2Session; readonly socket: Socket } | undefined;
  return (startNs) => {
    if (!openConnection || openConnection.session.closed || openConnection.session.destroyed) {
      const socket = open();
      const session = http2.connect(new URL(definition.url).origin, { createConnection: () => socket });
      openConnection = { session: session.on('error', () => undefined), socket };
    }
    const connection = openConnection;
    return new Promise((resolve) => {
      const chunks: Buffer[] = [];
      let grpcHeaders: IncomingHttpHeaders = {};
      const settle = (ending: Partial<ProbeReading>, message?: Buffer): void => {
        clearTimeout(timer);
        resolve({ reading: { durationMs: msSince(startNs), ...ending }, ...(message && { message }) });
      };
      const giveUp = (ending: Partial<ProbeReading>): void => {
        settle(ending);
        if (openConnection === connection) openConnection = undefined;
        // The session is destroyed later, because destroying it within its own callback corrupts the heap in Node 20.
        setImmediate(() => [connection.session, connection.socket].forEach((one) => one.destroy()));
      };
      const timer = setTimeout(
        () => giveUp({ failure: 'timeout' }),
        remainingTimeoutMs(startNs, definition.timeoutMs),
      );
      connection.session
        .request(headers)
        .on('response', (first) => (grpcHeaders = first))
        .on('trailers', (last: IncomingHttpHeaders) => (grpcHeaders = last))
        .on('data', (chunk: Buffer) => chunks.push(chunk))
        .on('error', (error: Error) =>
          giveUp(classifySocketError(error.cause instanceof Error ? error.cause : error, connection.socket)),
        )
        .on('close', () => {
          const { 'grpc-status': code, 'grpc-message': detail = `gRPC status ${String(code)}` } = grpcHeaders;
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
function decodeProtobufFields(message: Buffer): ReadonlyMap<number, bigint | Buffer> {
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
