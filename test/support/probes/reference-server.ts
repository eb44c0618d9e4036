// Starts, controls and stops the reference server on a host.
import type { Host, HostStream } from '../../../harness/hosts/host.ts';
import type { RunClock } from '../../../harness/util/clock.ts';
import { asError, HoldfastError } from '../../../harness/util/errors.ts';
import { bundleProgram } from '../../../harness/util/processes/bundle.ts';
import { withTimeout } from '../../../harness/util/wait.ts';
import { type KnownOutage, type ReferenceLine, referenceLine } from './reference-server-lines.ts';
import type { ReferenceScript } from './reference-server-program.ts';
import type { Moment, TrueOutage } from './truth.ts';

export const REFERENCE_SERVER_PATH = '/usr/local/lib/holdfast/reference-server.mjs';
/** Time for Node to start and create a certificate. */
const START_ALLOWANCE_MS = 20_000;
/** Time for the last line after the end of the script. */
const END_ALLOWANCE_MS = 10_000;

export interface ReferenceServer {
  /** Ports by listener, on the loopback interface of the host. */
  readonly ports: ReadonlyMap<string, number>;
  /** Certificate of the https and http2 listeners, if there are any. */
  readonly certificatePem: string | undefined;
  /**
   * Runs the script once.
   * @returns the real times of every outage, in run time
   * @throws HoldfastError if the server ends too early
   */
  perform(clock: RunClock): Promise<readonly TrueOutage[]>;
  /** Idempotent. */
  stop(): Promise<void>;
}

/** @throws HoldfastError with the output of the program if it fails to start */
export async function startReferenceServer(host: Host, script: ReferenceScript): Promise<ReferenceServer> {
  await host.upload(
    REFERENCE_SERVER_PATH,
    await bundleProgram(new URL('./reference-server-program.ts', import.meta.url)),
  );
  const stream = await host.stream(['node', REFERENCE_SERVER_PATH]);
  const lines = readLines(stream);
  const stop = (): Promise<void> => stream.close();
  try {
    stream.write(`${JSON.stringify(script)}\n`);
    const first = await withTimeout('reference server listening', START_ALLOWANCE_MS, lines.next());
    if (first.done === true || !('listening' in first.value)) throw await ended(stream);
    const { listening, certificatePem } = first.value;
    return {
      ports: new Map(listening.map(({ name, port }) => [name, port])),
      certificatePem,
      perform: (clock) => {
        stream.write('go\n');
        const timeoutMs = durationOf(script) + END_ALLOWANCE_MS;
        return withTimeout('script of the reference server', timeoutMs, outagesIn(lines, stream, clock));
      },
      stop,
    };
  } catch (thrown) {
    await stop();
    throw thrown;
  }
}

/** Time from the start of the script to the end of the last outage, ms. */
export function durationOf({ listeners }: Pick<ReferenceScript, 'listeners'>): number {
  const ends = listeners.flatMap(({ outages }) => outages.map(({ atMs, lengthMs }) => atMs + lengthMs));
  return Math.max(0, ...ends);
}

async function outagesIn(
  lines: AsyncIterator<ReferenceLine>,
  stream: HostStream,
  clock: RunClock,
): Promise<readonly TrueOutage[]> {
  const outages: TrueOutage[] = [];
  for (let line = await lines.next(); line.done !== true; line = await lines.next()) {
    if ('performed' in line.value) return outages;
    if ('outage' in line.value) outages.push(onAxis(line.value.outage, clock));
  }
  throw await ended(stream);
}

function onAxis(
  { listener, kind, lengthMs, affectedFromNs, begin, end }: KnownOutage,
  clock: RunClock,
): TrueOutage {
  const at = (ns: string): number => clock.fromMonotonicNs(BigInt(ns));
  const moment = ([from, to]: readonly [string, string]): Moment => ({ fromMs: at(from), toMs: at(to) });
  return {
    series: listener,
    kind,
    plannedMs: lengthMs,
    affectedFromMs: at(affectedFromNs),
    begin: moment(begin),
    end: moment(end),
  };
}

async function* readLines(stream: HostStream): AsyncGenerator<ReferenceLine, undefined> {
  for await (const text of stream.lines) {
    try {
      yield referenceLine.parse(JSON.parse(text));
    } catch (thrown) {
      const message = `line of the reference server not understood: ${text.slice(0, 500)}`;
      throw new HoldfastError(message, { cause: asError(thrown) });
    }
  }
  return undefined;
}

async function ended(stream: HostStream): Promise<HoldfastError> {
  await stream.close();
  const { stderr } = await stream.done;
  return new HoldfastError(`the reference server ended too soon: ${stderr.trim().slice(-1000)}`);
}
