// Calls the probes that are functions of a test, in the process of that test, and sends their samples to the recorder.
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { inspect } from 'node:util';
import type { ProbeDefinition } from '../../record/events.ts';
import { quotableEnd } from '../../util/quotable.ts';
import { startFixedRateTimer, type Tick } from '../prober/cadence.ts';
import { roundToThousandths } from '../prober/noise.ts';
import type { FunctionProbes, FunctionSampleLine } from './protocol.ts';
import { StallDetector } from './stalls.ts';

/** A throw, a rejection or a timeout is a failure. The signal is aborted at the timeout. */
export type ProbeFunction = (call: { readonly signal: AbortSignal }) => unknown;

interface RunningProbe {
  readonly definition: ProbeDefinition;
  readonly stop: () => void;
}

type CallFailure = { readonly failure: 'timeout' } | { readonly failure: 'other'; readonly detail: string };

const MAX_ERROR_CAUSES = 3;

/** None of its timers and sockets keeps the process alive. */
export class FunctionSampler {
  readonly #socket: string;
  readonly #probes = new Map<string, RunningProbe>();
  readonly #inFlight = new Set<Promise<void>>();
  readonly #recorders = new Set<Socket>();
  #stalls: StallDetector | undefined;
  #server: Promise<Server> | undefined;

  /** @param socket a free path in a private folder */
  constructor(socket: string) {
    this.#socket = socket;
  }

  /** Replaces the probe of the same name. @returns a function that stops the calls */
  add(definition: ProbeDefinition, call: ProbeFunction): () => void {
    const { name, intervalMs } = definition;
    const stalls = (this.#stalls ??= new StallDetector());
    this.#probes.get(name)?.stop();
    const onTick = (tick: Tick): void => this.#send(takeSample(definition, call, tick, stalls));
    const stopTicks = startFixedRateTimer(process.hrtime.bigint(), intervalMs, onTick, { ref: false });
    const stop = (): void => {
      stopTicks();
      if (this.#probes.get(name)?.stop === stop) this.#probes.delete(name);
    };
    this.#probes.set(name, { definition, stop });
    return stop;
  }

  /** Returns what the recorder needs for the present probes, or undefined if there are none. */
  async offer(): Promise<FunctionProbes | undefined> {
    const definitions = [...this.#probes.values()].map(({ definition }) => definition);
    if (definitions.length === 0) return undefined;
    await (this.#server ??= this.#listen());
    return { socket: this.#socket, definitions };
  }

  close(): void {
    for (const { stop } of [...this.#probes.values()]) stop();
    this.#stalls?.stop();
    this.#server?.then((server) => server.close()).catch(() => undefined);
  }

  async #listen(): Promise<Server> {
    const server = createServer({ allowHalfOpen: true }, (recorder) => {
      this.#recorders.add(recorder.unref().resume());
      recorder
        .on('error', () => undefined)
        .on('end', () => void Promise.all(this.#inFlight).then(() => recorder.end()))
        .on('close', () => this.#recorders.delete(recorder));
    });
    await once(server.listen(this.#socket), 'listening');
    return server.unref();
  }

  #send(taking: Promise<FunctionSampleLine>): void {
    const sent = taking.then((line) => {
      this.#inFlight.delete(sent);
      for (const recorder of this.#recorders)
        if (recorder.writable) recorder.write(`${JSON.stringify(line)}\n`);
    });
    this.#inFlight.add(sent);
  }
}

async function takeSample(
  { name: probe, timeoutMs }: ProbeDefinition,
  call: ProbeFunction,
  { startNs, lateMs }: Tick,
  stalls: StallDetector,
): Promise<FunctionSampleLine> {
  const startMs = performance.now();
  const ended = await callWithTimeout(call, timeoutMs);
  const durationMs = performance.now() - startMs;
  // A function that blocks the process can return late, before its timer has had a turn.
  const failed = ended ?? (durationMs > timeoutMs ? ({ failure: 'timeout' } as const) : undefined);
  const t = String(startNs);
  if (failed && stalls.hasDisturbed(startMs, timeoutMs)) return { t, type: 'sample.discarded', probe };
  const times = { durationMs: roundToThousandths(durationMs), lateMs: roundToThousandths(lateMs) };
  return { t, type: 'sample', probe, ok: !failed, ...times, ...failed };
}

function callWithTimeout(call: ProbeFunction, timeoutMs: number): Promise<CallFailure | undefined> {
  const expired = new AbortController();
  return new Promise<CallFailure | undefined>((resolve) => {
    const timer = setTimeout(() => {
      resolve({ failure: 'timeout' });
      expired.abort(new Error('the probe timed out'));
    }, timeoutMs).unref();
    void (async () => await call({ signal: expired.signal }))()
      .then(
        () => resolve(undefined),
        (thrown: unknown) => resolve({ failure: 'other', detail: describeThrown(thrown) }),
      )
      .finally(() => clearTimeout(timer));
  });
}

/** Includes the causes, because every error of fetch() is "fetch failed". Errors of a test runner's sandbox are no instances of Error. */
function describeThrown(thrown: unknown): string {
  const texts: string[] = [];
  for (let error = thrown; error !== undefined && texts.length < MAX_ERROR_CAUSES;) {
    const { message, code, cause } = Object(error) as Readonly<Record<string, unknown>>;
    const text = [message, code].find((one) => typeof one === 'string' && one.trim() !== '');
    texts.push(typeof text === 'string' ? text : typeof error === 'string' ? error : inspect(error));
    error = cause;
  }
  return quotableEnd(texts.join(': ').replaceAll(/\s+/g, ' ').trim(), 1) || 'an error without a message';
}
