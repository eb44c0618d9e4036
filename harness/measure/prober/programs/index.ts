// Chooses the program for each series.
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import type { ProbeDefinition } from '../../../record/events.ts';
import { withoutInterval } from '../../probes/protocol.ts';
import type { Reading, SeriesProgram, SeriesSetting } from '../series.ts';
import { onOneConnection } from '../transport/connections.ts';
import { exchange } from '../transport/exchange.ts';
import { http2Ask } from '../transport/http2.ts';
import { targetOf } from '../transport/target.ts';
import { dnsAsk } from './dns.ts';
import { etcdMemberProgram } from './etcd-member.ts';
import { LedgerBook } from './ledger-book.ts';
import { LedgerWatch } from './ledger-watch.ts';
import { ledgerProgram } from './ledger.ts';
import { newPodProgram } from './new-pod.ts';
import { OpenWatch } from './open-watch.ts';
import { commandAsk, tcpAsk } from './own-asks.ts';

export interface Prepared {
  readonly definition: ProbeDefinition;
  readonly program: SeriesProgram;
}

/** Creates and caches the program of each series. A series keeps its program and its connections if only its interval changes. */
export class Programs {
  readonly #setting: Omit<SeriesSetting, 'definition'>;
  readonly #known = new Map<string, SeriesProgram>();

  constructor(setting: Omit<SeriesSetting, 'definition'>) {
    this.#setting = setting;
  }

  get all(): readonly SeriesProgram[] {
    return [...this.#known.values()];
  }

  async prepare(definitions: readonly ProbeDefinition[]): Promise<readonly Prepared[]> {
    const added = definitions.filter((one) => !this.#known.has(withoutInterval(one)));
    const programs = programsFor(
      (await withControlServer(added)).map((definition) => ({ ...this.#setting, definition })),
    );
    added.forEach((one, index) => this.#known.set(withoutInterval(one), programs[index] as SeriesProgram));
    // Node loads and compiles its network code on first use, which must not delay a sample.
    await Promise.all(programs.map(warmUp));
    return definitions.map((definition) => {
      return { definition, program: this.#known.get(withoutInterval(definition)) as SeriesProgram };
    });
  }
}

/**
 * Returns one program for each setting, in the same order. The programs are created together, because the ledger's writer and watch share
 * one `LedgerRecordTracker`.
 */
export function programsFor(settings: readonly SeriesSetting[]): readonly SeriesProgram[] {
  const book = new LedgerBook();
  return settings.map((setting) => {
    const { task, capability } = setting.definition;
    if (task === 'append') return ledgerProgram(setting, book);
    if (task === 'watch') return new LedgerWatch(setting, book);
    if (task === 'follow') return new OpenWatch(setting);
    if (task === 'new-pod') return newPodProgram(setting);
    if (capability === 'etcd') return etcdMemberProgram(setting);
    const ask = askFor(setting);
    return { take: ({ startNs }) => ask(startNs) };
  });
}

function askFor(setting: SeriesSetting): (startNs: bigint) => Promise<Reading> {
  const { kind, httpVersion, connection } = setting.definition;
  if (kind === 'dns') return dnsAsk(setting.definition);
  if (kind === 'tcp') return tcpAsk(setting);
  if (kind === 'exec') return commandAsk(setting.definition);
  if (httpVersion === '2') return http2Ask(setting);
  const target = targetOf(setting);
  if (connection === 'reused') return onOneConnection(target);
  return (startNs) => exchange(target.open(), target, startNs);
}

function warmUp(program: SeriesProgram): Promise<unknown> {
  return program.warmUp?.() ?? program.take({ startNs: process.hrtime.bigint(), lateMs: 0, lost: 0 });
}

/** The control server does not parse requests, to save CPU time of the prober. */
const CONTROL_ANSWER = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';

/** Starts a server for the `control` probe, which measures holdfast's own measurement error, and inserts its port into the URL. */
async function withControlServer(probes: readonly ProbeDefinition[]): Promise<readonly ProbeDefinition[]> {
  const isControl = (probe: ProbeDefinition): boolean => probe.capability === 'control';
  if (!probes.some(isControl)) return probes;
  const server = createServer((socket) => {
    socket.on('error', () => undefined).on('data', () => void socket.write(CONTROL_ANSWER));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return probes.map((probe) => (isControl(probe) ? { ...probe, url: `http://127.0.0.1:${port}/` } : probe));
}
