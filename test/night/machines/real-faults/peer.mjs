// Runs on the observer, and reports what it sees of one host: peer.mjs ADDRESS MAC. It prints a line when the host works, and one for each
// of two lines of input, which come when the fault is in force and when it is over.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const [host, mac] = process.argv.slice(2);
const [UNIT_PORT, POD_PORT] = [80, 81];
const ANSWER_MS = 2_000;
const SILENCE = 'no answer';

/** `ended` says how the host ended the connection. An unreachable host is the peer's own conclusion, and no answer. */
function open(port) {
  const socket = connect({ host, port }).resume();
  const ended = new Promise((resolve) => {
    socket.on('end', () => resolve('closed'));
    socket.on('error', ({ code }) =>
      resolve({ ECONNREFUSED: 'refused', EHOSTUNREACH: SILENCE }[code] ?? 'reset'),
    );
  });
  const outcome = (event, text, timeoutMs) =>
    Promise.race([
      ended,
      new Promise((resolve) => socket.once(event, () => resolve(text))),
      sleep(timeoutMs, SILENCE),
    ]);
  return {
    connected: outcome('connect', 'accepted', ANSWER_MS),
    state: () => Promise.race([ended, sleep(0, 'open')]),
    request(timeoutMs = ANSWER_MS) {
      if (socket.writable) socket.write('GET / HTTP/1.1\r\nHost: any\r\n\r\n');
      return outcome('data', 'answered', timeoutMs);
    },
  };
}

async function openWorking(port) {
  for (let attempt = 0; attempt < 100; attempt += 1) {
    const connection = open(port);
    if ((await connection.request()) === 'answered') return connection;
    await sleep(300);
  }
  throw new Error(`${host}:${port} does not answer`);
}

async function answers(program, ...flags) {
  const [exitCode] = await once(spawn(program, [...flags, '-c1', '-w2', host], { stdio: 'ignore' }), 'exit');
  return exitCode === 0 ? 'answered' : SILENCE;
}

const capture = spawn('timeout', ['600', 'tcpdump', '-nl', '--immediate-mode', '-ieth0', `ether src ${mac}`]);
process.on('exit', () => capture.kill());
const packets = [];
createInterface({ input: capture.stdout }).on('line', (line) => packets.push(line));
const input = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const report = (seen) => process.stdout.write(`${JSON.stringify(seen)}\n`);
const isAdvert = (line) => line.includes('VRRP');

spawnSync('ip', ['neighbour', 'flush', 'to', host]);
const [idle, idleToPod, used] = await Promise.all([UNIT_PORT, POD_PORT, UNIT_PORT].map(openWorking));
for (let tenth = 0; tenth < 300 && !packets.some(isAdvert); tenth += 1) await sleep(100);
report({ 'adverts before': packets.some(isAdvert) ? 'yes' : 'none' });

await input.next();
// The packets of the moment of the fault are still on their way.
await sleep(300);
const earlier = packets.length;
const [request, connection, ping, arp] = await Promise.all([
  used.request(),
  open(UNIT_PORT).connected,
  answers('ping'),
  answers('arping', '-Ieth0'),
  sleep(ANSWER_MS),
]);
const during = packets.slice(earlier);
const hasResigned = packets.some((line) => isAdvert(line) && line.includes('prio 0,'));
report({
  'idle connection': await idle.state(),
  'idle connection to a pod': await idleToPod.state(),
  // Whether a server's close or the reset for a late request arrives first is a matter of chance.
  'request on an open connection': request === 'reset' ? 'closed' : request,
  'new connection': connection,
  ping,
  ARP: arp,
  adverts: hasResigned ? 'priority 0' : during.some(isAdvert) ? 'go on' : 'stop',
  'any packet': during.length > 0 ? 'yes' : 'none',
});

await input.next();
await Promise.all([UNIT_PORT, POD_PORT].map(openWorking));
report({ 'idle connection, used afterwards': await idle.request(20_000) });
process.exit(0);
