// Chooses the program for each series.
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import type { ProbeDefinition } from '../../../record/events.ts';
import { seriesKeyIgnoringInterval } from '../../probes/protocol.ts';
import type { ProbeReading, SeriesProgram, SeriesProgramInputs } from '../series.ts';
import { persistentConnectionSender } from '../transport/connections.ts';
import { sendHttpRequest } from '../transport/exchange.ts';
import { createHttp2Sampler } from '../transport/http2.ts';
import { requestTargetOf } from '../transport/target.ts';
import { createDnsSampler } from './dns.ts';
import { etcdMemberProgram } from './etcd-member.ts';
import { LedgerRecordTracker } from './ledger-tracker.ts';
import { LedgerWatch } from './ledger-watch.ts';
import { dryRunWriterProgram, ledgerWriterProgram } from './ledger.ts';
import { newPodProgram } from './new-pod.ts';
import { OpenWatchProgram } from './open-watch.ts';
import { createCommandSampler, createTcpSampler } from './tcp-and-command.ts';

export interface PreparedSeries {
  readonly definition: ProbeDefinition;
  readonly program: SeriesProgram;
}

/** Creates and caches the program of each series. A series keeps its program and its connections if only its interval changes. */
export class SeriesProgramCache {
  readonly #setting: Omit<SeriesProgramInputs, 'definition'>;
  readonly #known = new Map<string, SeriesProgram>();

  constructor(setting: Omit<SeriesProgramInputs, 'definition'>) {
    this.#setting = setting;
  }

  get all(): readonly SeriesProgram[] {
    return [...this.#known.values()];
  }

  async prepare(definitions: readonly ProbeDefinition[]): Promise<readonly PreparedSeries[]> {
    const added = definitions.filter((one) => !this.#known.has(seriesKeyIgnoringInterval(one)));
    const programs = createSeriesPrograms(
      (await withControlServer(added)).map((definition) => ({ ...this.#setting, definition })),
    );
    added.forEach((one, index) =>
      this.#known.set(seriesKeyIgnoringInterval(one), programs[index] as SeriesProgram),
    );
    // Node loads and compiles its network code on first use, which must not delay a sample.
    await Promise.all(programs.map(warmUpProgram));
    return definitions.map((definition) => {
      return { definition, program: this.#known.get(seriesKeyIgnoringInterval(definition)) as SeriesProgram };
    });
  }
}

/**
 * Returns one program for each setting, in the same order. The programs are created together, because the ledger's writer and watch share
 * one `LedgerRecordTracker`.
 */
export function createSeriesPrograms(settings: readonly SeriesProgramInputs[]): readonly SeriesProgram[] {
  const book = new LedgerRecordTracker();
  return settings.map((setting) => {
    const { task, capability } = setting.definition;
    if (task === 'append') return ledgerWriterProgram(setting, book);
    if (task === 'dry-run') return dryRunWriterProgram(setting);
    if (task === 'watch') return new LedgerWatch(setting, book);
    if (task === 'follow') return new OpenWatchProgram(setting);
    if (task === 'new-pod') return newPodProgram(setting);
    if (capability === 'etcd') return etcdMemberProgram(setting);
    const ask = createSampler(setting);
    return { take: ({ startNs }) => ask(startNs) };
  });
}

function createSampler(setting: SeriesProgramInputs): (startNs: bigint) => Promise<ProbeReading> {
  const { kind, httpVersion, connection } = setting.definition;
  if (kind === 'dns') return createDnsSampler(setting.definition);
  if (kind === 'tcp') return createTcpSampler(setting);
  if (kind === 'exec') return createCommandSampler(setting.definition);
  if (httpVersion === '2') return createHttp2Sampler(setting);
  const target = requestTargetOf(setting);
  if (connection === 'reused') return persistentConnectionSender(target);
  return (startNs) => sendHttpRequest(target.open(), target, startNs);
}

function warmUpProgram(program: SeriesProgram): Promise<unknown> {
  return program.warmUp?.() ?? program.take({ startNs: process.hrtime.bigint(), lateMs: 0, lost: 0 });
}

/** The control server does not parse requests, to save CPU time of the prober. */
const CONTROL_SERVER_RESPONSE = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';

/** Starts a server for the `control` probe, which measures holdfast's own measurement error, and inserts its port into the URL. */
async function withControlServer(probes: readonly ProbeDefinition[]): Promise<readonly ProbeDefinition[]> {
  const isControl = (probe: ProbeDefinition): boolean => probe.capability === 'control';
  if (!probes.some(isControl)) return probes;
  const server = createServer((socket) => {
    socket.on('error', () => undefined).on('data', () => void socket.write(CONTROL_SERVER_RESPONSE));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return probes.map((probe) => (isControl(probe) ? { ...probe, url: `http://127.0.0.1:${port}/` } : probe));
}
