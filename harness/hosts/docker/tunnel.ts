// TCP connections from a container, all through one process in it (CONNECT of HTTP/2, on its standard streams). A `docker exec` for each
// would take more CPU time than its requests: on a busy machine these time out, and their retries open yet more connections.
import { type ClientHttp2Session, connect } from 'node:http2';
import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { withTimeout } from '../../util/wait.ts';
import type { Session } from '../session.ts';

const CONNECT_TIMEOUT_MS = 5_000;
/** Also covers the start of the process. */
const DIAL_LIMIT_MS = 15_000;
const IDLE_MS = 60_000;

/** Ends with its standard input, so also if holdfast is killed. */
export const TUNNEL_ARGV = [
  'node',
  '-e',
  `const server = require('http2').createServer().on('stream', (stream, { address, port }) => {
  const socket = require('net').connect({ host: address, port, noDelay: true, timeout: ${CONNECT_TIMEOUT_MS} });
  stream.on('error', () => {}).on('close', () => socket.destroy());
  socket.on('timeout', () => socket.destroy(new Error('timed out')));
  socket.on('error', ({ message }) => {
    if (!stream.closed && !stream.headersSent) stream.respond({ ':status': 502, message });
    stream.resume().end();
  });
  socket.on('connect', () => {
    if (stream.closed) return;
    stream.respond();
    stream.pipe(socket.setTimeout(0)).pipe(stream);
  });
});
process.stdin.on('end', () => process.exit());
server.emit('connection', require('stream').Duplex.from({ readable: process.stdin, writable: process.stdout }));`,
];

/**
 * Does not end or fail with the process. Node's HTTP/2 would then shut the stream down, which a dead process never confirms: connections
 * stay open, and the next write crashes holdfast. The windows of HTTP/2 limit what is buffered.
 */
function endlessStreamOf({ stdin, stdout }: Session): Duplex {
  const stream = new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _, done) {
      if (stdin.writable) stdin.write(chunk);
      done();
    },
  });
  stdout.on('data', (chunk: Buffer) => stream.push(chunk));
  return stream;
}

export class Tunnel {
  readonly #session: Session;
  readonly #client: ClientHttp2Session;
  #connections = 0;

  /** @param session of TUNNEL_ARGV; @param onEnd called when it takes no more connections */
  constructor(session: Session, onEnd: () => void) {
    this.#session = session;
    session.stderr.resume();
    this.#client = connect('http://tunnel', { createConnection: () => endlessStreamOf(session) });
    const end = (): void => {
      onEnd();
      this.#client.destroy();
      session.disconnect();
    };
    session.stdout.on('end', end);
    this.#client.on('error', end).on('close', end);
    this.#client.on('timeout', () => this.#connections === 0 && end()).setTimeout(IDLE_MS);
  }

  dial(address: string, port: number): Promise<Duplex> {
    const stream = this.#client.request({ ':method': 'CONNECT', ':authority': 'tunnel', address, port });
    stream.allowHalfOpen = false;
    this.#count(1);
    const opened = new Promise<Duplex>((resolve, reject) => {
      stream.on('response', ({ ':status': status, message }) => {
        if (status === 200) resolve(stream);
        else reject(new Error(String(message)));
      });
      stream.on('error', reject).on('close', () => {
        this.#count(-1);
        reject(new Error('the process that opens it has ended'));
      });
    });
    return withTimeout('opening it', DIAL_LIMIT_MS, opened).catch((thrown: unknown) => {
      stream.destroy();
      throw thrown;
    });
  }

  /** Without connections, the tunnel does not keep holdfast running. */
  #count(change: number): void {
    this.#connections += change;
    const { stdin } = this.#session;
    if (stdin instanceof Socket) stdin[this.#connections > 0 ? 'ref' : 'unref']();
  }
}
