// `startLab()`: the handle through which tests use a lab. Another process owns the lab (main.ts), because a test runner ends its workers
// without waiting for them.
import { AsyncLocalStorage } from 'node:async_hooks';
import { FunctionSampler, type ProbeFunction } from '../../measure/functions/function-sampler.ts';
import { asError, HoldfastError, UsageError } from '../../util/errors.ts';
import { raceWithAbortSignal, withTimeout } from '../../util/wait.ts';
import type { CallerHooks } from '../caller.ts';
import type { WithYamlKeys } from '../options/yaml-keys.ts';
import { type CallOptions, OwnerConnection } from './connection.ts';
import { callingTest } from './current-test.ts';
import type { DuringOptions, LabRequest, LabScenarioOptions } from './options.ts';
import { definitionOfFunction, type LabProbeOptions } from './probes.ts';
import {
  fromSentError,
  type FromTest,
  type LabOutcome,
  type LabScenarioResult,
  type StartedLab,
  stoppedError,
} from './protocol.ts';

export interface Lab extends StartedLab {
  /**
   * Returns a URL on the loopback interface for a Service, which is valid until the lab is stopped.
   * @param service such as "checkout.shop:80"; the namespace defaults to "default", and the port to the only one
   */
  readonly url: (service: string) => Promise<string>;
  /**
   * Calls a function again and again, and measures it in every scenario from now on. A throw or a timeout is a failure. It replaces an
   * earlier function of the same name.
   * @param name the subject of its limits, such as "orders"
   * @returns a function that stops the calls
   */
  readonly probe: (name: string, call: ProbeFunction, options?: LabProbeOptions) => () => void;
  /**
   * Injects a fault, runs the callback, and waits until every probe with a limit has recovered or broken it. Then heals the fault, waits for
   * the recovery, and judges what clients saw. Both the fault and the callback are optional.
   * @throws the error of the callback, after the recovery; or a HoldfastError if the callback could not run or took too long
   */
  readonly during: (
    request: DuringOptions,
    callback?: (fault: LabFault) => unknown,
  ) => Promise<LabScenarioResult>;
  /** Runs a built-in scenario by its name, or a scenario file by its path. */
  readonly run: (scenario: string, options?: WithYamlKeys<LabScenarioOptions>) => Promise<LabScenarioResult>;
  /**
   * Ends a running scenario, writes the reports, and removes the lab if this handle has built it. It can be called again.
   * @throws HoldfastError if the run ended with an error, or its cleanup failed
   */
  readonly stop: () => Promise<LabOutcome>;
}

/** What the callback of `during` receives. */
export interface LabFault {
  /** The names of the hosts that the fault has hit. */
  readonly targets: readonly string[];
  /** Aborted when holdfast no longer waits for the callback, which should then end. */
  readonly signal: AbortSignal;
}

/** `signal` cancels only the start. */
export type LabHooks = Pick<CallerHooks, 'note' | 'signal'>;

/** @throws UsageError or EnvironmentError if the request is invalid or this machine is unsuitable */
export async function startLab(
  request: WithYamlKeys<LabRequest> = {},
  { note, signal }: LabHooks = {},
): Promise<Lab> {
  signal?.throwIfAborted();
  const owner = new OwnerConnection((text) => note?.(text));
  const { socket, subjects, ...started } = await owner
    .call('start', request, { signal })
    .catch(async (thrown: unknown) => {
      await owner.stop().catch(() => undefined);
      throw thrown;
    });
  const sampler = new FunctionSampler(socket);
  const turns = new Turns(sampler);
  return {
    ...started,
    url: (service) => owner.call('url', service),
    probe: (name, call, options = {}) => {
      turns.requireOpen();
      return sampler.add(definitionOfFunction([name, call, options], subjects), call);
    },
    run: async (scenario, options = {}) =>
      turns.take(options, (given, signal) => owner.call('run', { scenario, ...given }, { signal })),
    during: (wanted, callback) => runDuring(owner, turns, wanted, callback),
    stop: async () => {
      turns.close();
      sampler.close();
      const { outcome, error } = await owner.stop();
      if (error || !outcome) throw error ? fromSentError(error) : stoppedError();
      return outcome;
    },
  };
}

async function runDuring(
  owner: OwnerConnection,
  turns: Turns,
  request: DuringOptions,
  callback: ((fault: LabFault) => unknown) | undefined,
): Promise<LabScenarioResult> {
  if (
    typeof request !== 'object' ||
    Object(request) !== request ||
    !['function', 'undefined'].includes(typeof callback)
  )
    throw new UsageError(
      "during(): expected options and, optionally, a function, as in during({ fault: 'power-off', target: 'vip-holder' }, async () => …)",
    );
  return turns.take(request, async (wanted: FromTest<DuringOptions>, signal) => {
    if (!callback) return owner.call('during', wanted, { signal });
    const over = new AbortController();
    const endWithSignal = (): void => over.abort(signal.reason);
    let ended: 'returned' | { readonly thrown: unknown } | undefined;
    const onInjected: CallOptions['onInjected'] = async ({ targets, timeoutMs }) => {
      try {
        signal.throwIfAborted();
        const running = turns.inside(async () => await callback({ targets, signal: over.signal }));
        await withTimeout('the callback of during()', timeoutMs, raceWithAbortSignal(over.signal, running));
        signal.throwIfAborted();
        ended = 'returned';
        return undefined;
      } catch (thrown) {
        ended = { thrown };
        return asError(thrown).message;
      } finally {
        over.abort(new HoldfastError('the fault is being healed'));
      }
    };
    signal.addEventListener('abort', endWithSignal);
    try {
      const result = await owner.call('during', wanted, { signal, onInjected });
      if (ended === 'returned') return result;
      // A test that does not look at the verdict must not pass without its callback.
      throw ended
        ? ended.thrown
        : new HoldfastError(`the callback of during() did not run to its end\n${result.summary}`);
    } finally {
      over.abort(new HoldfastError('the scenario has ended'));
    }
  });
}

/** Runs the scenarios of one handle one after another, in the order of the calls. */
class Turns {
  readonly #callbacks = new AsyncLocalStorage<AbortSignal>();
  readonly #sampler: FunctionSampler;
  readonly #closed = new AbortController();
  #last: Promise<unknown> = Promise.resolve();
  /** Aborted when the current turn has ended. */
  #current = AbortSignal.abort();

  constructor(sampler: FunctionSampler) {
    this.#sampler = sampler;
  }

  /** @param work gets a signal that is aborted with the signal of the options, with the calling test, and by `close` */
  async take<Options extends Pick<LabScenarioOptions, 'signal'>, T>(
    given: Options,
    work: (wanted: FromTest<Options>, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    if (this.#callbacks.getStore()?.aborted === false)
      throw new UsageError(
        'a callback of during() cannot start another scenario on its lab, which would wait for the callback; for overlapping faults, run a scenario file',
      );
    const { title, signal: ofTest } = callingTest(given.signal);
    const signal = AbortSignal.any([this.#closed.signal, given.signal ?? [], ofTest ?? []].flat());
    const turn = this.#last.then(async () => {
      signal.throwIfAborted();
      const functions = await this.#sampler.offer();
      const wanted = { options: { ...given, signal: undefined }, title, functions, folder: process.cwd() };
      const ended = new AbortController();
      this.#current = ended.signal;
      return work(wanted, signal).finally(() => ended.abort());
    });
    this.#last = turn.catch(() => undefined);
    return turn;
  }

  /** Runs a callback of the current turn. */
  inside<T>(callback: () => T): T {
    return this.#callbacks.run(this.#current, callback);
  }

  requireOpen(): void {
    this.#closed.signal.throwIfAborted();
  }

  close(): void {
    this.#closed.abort(stoppedError());
  }
}
