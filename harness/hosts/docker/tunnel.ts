// Opens TCP connections from a container through one long-lived process in it, with HTTP/2 CONNECT over the standard streams. One `docker
// exec` per connection would take more CPU time than the requests themselves. On a busy machine the requests would time out, and their
// retries would open even more connections.
import { type ClientHttp2Session, connect } from 'node:http2';
import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { LIGHT_NODE_FLAGS } from '../../util/processes/node-flags.ts';
import { withTimeout } from '../../util/wait.ts';
import type { CommandSession } from '../session.ts';

const CONNECT_TIMEOUT_MS = 5_000;
/** This timeout includes the time to start the tunnel process. */
const DIAL_TIMEOUT_MS = 15_000;
const TUNNEL_IDLE_TIMEOUT_MS = 60_000;

/** The command line of the tunnel process. The process exits when its stdin closes, so it also exits if holdfast is killed. */
export const TUNNEL_ARGV = [
  'node',
  ...LIGHT_NODE_FLAGS,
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
 * Wraps the session in a stream that neither ends nor fails when the process dies. Otherwise Node's HTTP/2 would shut the stream down and
 * wait for a confirmation that never comes: connections would stay open, and the next write would crash holdfast. HTTP/2 flow control
 * limits how much data is buffered.
 */
export function neverEndingDuplex({ stdin, stdout }: Pick<CommandSession, 'stdin' | 'stdout'>): Duplex {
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
  readonly #session: CommandSession;
  readonly #client: ClientHttp2Session;
  #connections = 0;

  /**
   * @param session a running command that was started with TUNNEL_ARGV
   * @param onEnd called when the tunnel no longer accepts connections
   */
  constructor(session: CommandSession, onEnd: () => void) {
    this.#session = session;
    session.stderr.resume();
    this.#client = connect('http://tunnel', { createConnection: () => neverEndingDuplex(session) });
    const end = (): void => {
      onEnd();
      this.#client.destroy();
      session.disconnect();
    };
    session.stdout.on('end', end);
    this.#client.on('error', end).on('close', end);
    this.#client.on('timeout', () => this.#connections === 0 && end()).setTimeout(TUNNEL_IDLE_TIMEOUT_MS);
  }

  dial(address: string, port: number): Promise<Duplex> {
    const stream = this.#client.request({ ':method': 'CONNECT', ':authority': 'tunnel', address, port });
    stream.allowHalfOpen = false;
    this.#adjustConnectionCount(1);
    const opened = new Promise<Duplex>((resolve, reject) => {
      stream.on('response', ({ ':status': status, message }) => {
        if (status === 200) resolve(stream);
        else reject(new Error(String(message)));
      });
      stream.on('error', reject).on('close', () => {
        this.#adjustConnectionCount(-1);
        reject(new Error('the process that opens it has ended'));
      });
    });
    return withTimeout('opening it', DIAL_TIMEOUT_MS, opened).catch((thrown: unknown) => {
      stream.destroy();
      throw thrown;
    });
  }

  /** Updates the number of open connections. A tunnel without connections does not keep holdfast from exiting. */
  #adjustConnectionCount(change: number): void {
    this.#connections += change;
    const { stdin } = this.#session;
    if (stdin instanceof Socket) stdin[this.#connections > 0 ? 'ref' : 'unref']();
  }
}
