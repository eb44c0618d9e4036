// The gateway's part inside the lab: it answers for every name, ends TLS, and hands each request to holdfast. It has no route out.
//   node gateway.mjs <InsideSettings as JSON>
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { type ClientHttp2Stream, connect, constants } from 'node:http2';
import { createServer as createSecureServer } from 'node:https';
import { createServer as createTcpServer, isIP, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { answerQuery } from './names.ts';
import {
  type AnswerHead,
  AUTHORITY_KEY,
  AUTHORITY_PATH,
  decodeHead,
  encodeHead,
  endToEndHeaders,
  GATEWAY_PORT,
  HEAD_HEADER,
  type InsideSettings,
  type RequestHead,
  SITE_KEY,
} from './protocol.ts';

const STREAM_WINDOW_BYTES = 2 * 2 ** 20;
/** A client that does not read must not stop the others. */
const SESSION_WINDOW_BYTES = 2 ** 30;
const TLS_HANDSHAKE = 0x16;

const settings = JSON.parse(process.argv[2] ?? '') as InsideSettings;
const holdfast = connect('http://holdfast', {
  // @ts-expect-error Node.js takes a pair of its own streams too, but its types know only web streams.
  createConnection: () => Duplex.from({ readable: process.stdin, writable: process.stdout }),
  settings: { initialWindowSize: STREAM_WINDOW_BYTES },
  maxSessionMemory: 1_000,
});
holdfast.on('connect', () => holdfast.setLocalWindowSize(SESSION_WINDOW_BYTES));
holdfast.on('error', () => process.exit(1));
process.stdin.on('end', () => process.exit());

function openssl(words: string, ...more: readonly string[]): Buffer {
  return execFileSync('openssl', [...words.split(' '), ...more], { stdio: 'pipe' });
}

/** Each build has its own authority, which only its hosts trust. */
if (!existsSync(AUTHORITY_PATH)) {
  for (const path of [AUTHORITY_KEY, SITE_KEY])
    openssl(`ecparam -genkey -noout -name prime256v1 -out ${path}`);
  const flags = `-days 3650 -addext keyUsage=critical,keyCertSign -out ${AUTHORITY_PATH}`;
  openssl(`req -x509 -key ${AUTHORITY_KEY} ${flags} -subj`, '/CN=holdfast lab gateway');
}

function certify(names: readonly string[]): { readonly key: Buffer; readonly cert: Buffer } {
  const signer = `-CA ${AUTHORITY_PATH} -CAkey ${AUTHORITY_KEY} -days 365 -subj /CN=holdfast`;
  const alternatives = names.map((name) => `${isIP(name) ? 'IP' : 'DNS'}:${name}`).join(',');
  const extensions = `-addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth -addext subjectAltName=${alternatives}`;
  return { key: readFileSync(SITE_KEY), cert: openssl(`req -x509 -key ${SITE_KEY} ${signer} ${extensions}`) };
}

const contexts = new Map<string, SecureContext>();
function contextFor(name: string): SecureContext | undefined {
  if (!contexts.has(name) && /^[\w.-]{1,253}$/.test(name))
    contexts.set(name, createSecureContext(certify([name])));
  return contexts.get(name);
}

function send(head: RequestHead): ClientHttp2Stream {
  return holdfast
    .request({ ':method': 'POST', [HEAD_HEADER]: encodeHead(head) })
    .on('error', () => undefined);
}

function reportProblem(address: string, problem: string): void {
  send({ method: 'GET', address, headers: [], problem }).end().resume();
}

function writeHead(response: ServerResponse, { status, message, headers }: AnswerHead): void {
  // After a Content-Length, Node.js would decode a file name in Content-Disposition, and then reject it.
  const isLength = ([name]: readonly string[]): boolean => name?.toLowerCase() === 'content-length';
  const ordered = [...headers.filter((one) => !isLength(one)), ...headers.filter(isLength)];
  response.sendDate = false;
  // This sends the head immediately, and unlike flushHeaders, byte for byte.
  response.writeHead(status, message, ordered.flat()).write(Buffer.alloc(0));
}

function forward(request: IncomingMessage, response: ServerResponse): void {
  const { method = '', url = '', headers, rawHeaders, socket } = request;
  const address = url.startsWith('/')
    ? `${'encrypted' in socket ? 'https' : 'http'}://${headers.host}${url}`
    : url;
  const stream = request.pipe(send({ method, address, headers: endToEndHeaders(rawHeaders) }));
  let isWhole = false;
  stream.on('response', (answer) => {
    writeHead(response, decodeHead(answer[HEAD_HEADER]) as AnswerHead);
    stream.pipe(response, { end: false });
  });
  stream.on('trailers', () => (isWhole = true));
  // The client gets all that has arrived, but must not take content that was cut off for complete.
  const cutOff = (): unknown =>
    response.headersSent ? response.write(Buffer.alloc(0), () => response.destroy()) : response.destroy();
  stream.on('end', () => (isWhole ? response.end() : cutOff()));
  stream.on('close', () => stream.readableEnded || response.destroy());
  // What is left of a refused upload must not block the connection.
  stream.on('unpipe', () => request.resume());
  const cancel = (): void => {
    socket.off('close', cancel);
    stream.close(constants.NGHTTP2_CANCEL);
    stream.resume();
  };
  // apt sends many requests ahead, and an answer that waits for its turn does not notice that the client has left.
  socket.setMaxListeners(0).on('close', cancel);
  response.on('close', cancel);
}

function refuseTunnel({ url }: IncomingMessage, socket: Duplex): void {
  reportProblem(`https://${url}`, 'the client is set to use a proxy, and a lab has none');
  socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
}

/** The name that each host has looked up last, which is all that tells where a connection without HTTP was meant to go. */
const lastNames = new Map<string | undefined, string>();
const names = createSocket('udp4').bind(53);
names.on('message', (query, { port, address }) => {
  const { name, answer } = answerQuery(query, settings);
  if (!Object.hasOwn(settings.names, name) && /^[\w-]+(\.[\w-]+)+$/.test(name)) lastNames.set(address, name);
  names.send(answer, port, address, () => undefined);
});

const timeouts = { keepAliveTimeout: 600_000, requestTimeout: 0 };
const plain = createServer(timeouts, forward).on('connect', refuseTunnel);
const secure = createSecureServer(
  {
    ...timeouts,
    ...certify([settings.address, ...settings.listed.filter((site) => isIP(site))]),
    SNICallback: (name, done) => done(null, contextFor(name)),
  },
  forward,
);
secure.on('tlsClientError', ({ message }, { servername }: TLSSocket) => {
  if (!servername || !/alert (unknown ca|bad certificate|certificate unknown)/.test(message)) return;
  const problem =
    "the client does not trust the lab's certificate authority; if this name is in your own DNS, add it to the key names";
  reportProblem(`https://${servername}`, problem);
});

function dispatch(socket: Socket, first: Buffer): void {
  const start = first.toString('latin1', 0, 12);
  const server = first[0] === TLS_HANDSHAKE ? secure : /^[A-Z]+ /.test(start) ? plain : undefined;
  if (server) {
    socket.pause().unshift(first);
    server.emit('connection', socket);
    if (server === plain) socket.resume();
    return;
  }
  const site = lastNames.get(socket.remoteAddress) ?? settings.address;
  reportProblem(
    `${start.startsWith('SSH-') ? 'ssh' : 'tcp'}://${site}`,
    'a lab downloads only over HTTP and HTTPS',
  );
  socket.destroy();
}

createTcpServer({ noDelay: true }, (socket) => {
  socket.on('error', () => undefined).once('data', (first: Buffer) => dispatch(socket, first));
}).listen(GATEWAY_PORT, '0.0.0.0');

// This program is also the lab's name server, so an error with one client must not end it.
process.on('uncaughtException', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EADDRINUSE') process.exit(1);
  reportProblem(`http://${settings.address}`, `the gateway had an error: ${error.message}`);
});
