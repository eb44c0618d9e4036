// Answers the messages of one handle. All its tests are the scenarios of one run, with one journal and one recorder.
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { withLock } from '../../hosts/leases.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';
import type { JournalEvent } from '../../record/events.ts';
import { explainError, HoldfastError } from '../../util/errors.ts';
import { withDefaultHooks, withJournalNarration } from '../caller.ts';
import { withDockerEngine } from '../labs/prepare-images.ts';
import type { ResolvedRunRequest } from '../options/complete-request.ts';
import type { ReadyRun } from '../plan.ts';
import { runOnOneCluster } from '../run.ts';
import { withCluster } from '../testbeds/find.ts';
import type { LabRequest } from './options.ts';
import { orderOfFault, orderOfScenario, resolveLabRequest } from './orders.ts';
import {
  type HandleMessage,
  type LabScenarioResult,
  type OwnerCalls,
  type OwnerMessage,
  stoppedError,
  toSentError,
} from './protocol.ts';
import { LabSession, type TestScenario } from './session.ts';

/** A handle may have to wait for all other test files of its project. */
const TURN_TIMEOUT_MS = 4 * 3_600_000;
const TURN_NOTE_AFTER_MS = 2_000;

type Call = Extract<HandleMessage, { readonly type: 'call' }>;

interface PendingCall {
  readonly cancelled: AbortController;
  endCallback?: (failure: string | undefined) => void;
}

export class LabOwner {
  readonly #send: (message: OwnerMessage) => void;
  readonly #exit: (last: OwnerMessage) => Promise<never>;
  /** Ends the run in the same way as Ctrl-C. */
  readonly #interrupted = new AbortController();
  /** Ends the run as a complete one. */
  readonly #stopped = new AbortController();
  readonly #calls = new Map<number, PendingCall>();
  #session: LabSession | undefined;
  #performing: Promise<unknown> = Promise.resolve();

  /** @param exit sends the last message, and ends this process */
  constructor(send: (message: OwnerMessage) => void, exit: (last: OwnerMessage) => Promise<never>) {
    this.#send = send;
    this.#exit = exit;
  }

  interrupt(reason: unknown): void {
    this.#interrupted.abort(reason);
  }

  receive(message: HandleMessage): void {
    if (message.type === 'stop') this.#stopped.abort(stoppedError());
    else if (message.type === 'callback ended') this.#calls.get(message.id)?.endCallback?.(message.failure);
    else if (message.type === 'cancel')
      this.#calls.get(message.id)?.cancelled.abort(new HoldfastError(message.reason));
    else if (message.name === 'start')
      void this.#live(message).catch((thrown: unknown) =>
        this.#exit({ type: 'ended', error: toSentError(thrown) }),
      );
    else void this.#answer(message);
  }

  readonly #note = (text: string): void => this.#send({ type: 'note', text });

  async #live({ id, argument }: Call): Promise<never> {
    this.#calls.set(id, { cancelled: this.#interrupted });
    const [note, { signal }] = [this.#note, this.#interrupted];
    const request = await resolveLabRequest(argument as LabRequest, note);
    for (const text of request.warnings) note(text);
    const see = (event: JournalEvent): void => this.#session?.see(event);
    const caller = withDefaultHooks({
      note,
      signal,
      scenario: (journal, _, work) => withJournalNarration(journal, { note, see }, work),
    });
    // This process exits within its turn, because it has a lease on its lab until then.
    return inTurn(request, caller, async () => {
      const { result, folder, failure } = await withDockerEngine(() =>
        runOnOneCluster(request, caller, (run) => this.#serve(run, id)),
      );
      const reasons = result.cleanupFailures?.map(({ reason }) => reason).join('\n');
      const error =
        failure ??
        (reasons &&
          new HoldfastError(`the cleanup failed: ${reasons}`, { hint: 'finish it with holdfast down' }));
      return this.#exit({
        type: 'ended',
        outcome: { result, folder: resolve(folder) },
        error: error ? toSentError(error) : undefined,
      });
    });
  }

  /** Keeps the run open until the handle stops it. */
  #serve(run: ReadyRun, startId: number): Promise<void> {
    return withCluster(run.testbed, async (cluster) => {
      const session = new LabSession(run, cluster);
      const ending = AbortSignal.any([run.caller.signal, this.#stopped.signal]);
      try {
        const value = await session.open();
        this.#session = session;
        if (!ending.aborted) {
          this.#send({ type: 'answer', id: startId, value });
          await once(ending, 'abort');
        }
        await this.#performing;
      } finally {
        this.#session = undefined;
        await session.close().catch((thrown: unknown) => this.#note(explainError(thrown)));
      }
      run.caller.signal.throwIfAborted();
    });
  }

  async #answer(call: Call): Promise<void> {
    const [{ id, name, argument }, session] = [call, this.#session];
    // The run is ending, and its last message answers the call.
    if (!session) return;
    const pending: PendingCall = { cancelled: new AbortController() };
    this.#calls.set(id, pending);
    try {
      const { request } = session.run;
      const answer = async (): Promise<unknown> => {
        if (name === 'url') return session.services.url(argument as string);
        if (name === 'during') {
          const given = argument as Parameters<OwnerCalls['during']>[0];
          const title = given.title ?? given.options.name;
          return this.#perform(session, { ...(await orderOfFault(request, given)), title }, id, pending);
        }
        const { scenario, ...given } = argument as Parameters<OwnerCalls['run']>[0];
        const wanted = await orderOfScenario(request, scenario, given);
        return this.#perform(session, { ...wanted, title: given.title }, id, pending);
      };
      this.#send({ type: 'answer', id, value: await answer() });
    } catch (thrown) {
      this.#send({ type: 'answer', id, error: toSentError(thrown) });
    } finally {
      this.#calls.delete(id);
    }
  }

  #perform(
    session: LabSession,
    wanted: TestScenario,
    id: number,
    pending: PendingCall,
  ): Promise<LabScenarioResult> {
    const signal = AbortSignal.any([
      session.run.caller.signal,
      pending.cancelled.signal,
      this.#stopped.signal,
    ]);
    signal.throwIfAborted();
    const performing = session.perform(wanted, signal, async (targets) => {
      await session.rerouted;
      return new Promise((endCallback) => {
        pending.endCallback = endCallback;
        this.#send({ type: 'injected', id, targets, timeoutMs: wanted.during?.timeoutMs ?? 0 });
      });
    });
    this.#performing = performing.catch((thrown: unknown) => {
      // Any other error, such as a fault that cannot be healed, would spoil the tests that follow.
      if (thrown !== signal.reason) this.interrupt(thrown);
    });
    return performing;
  }
}

/** Handles of one topology take turns, because test runners start their files in parallel, and a second lab rarely fits. */
function inTurn<T>(
  { topology, instance, lab }: ResolvedRunRequest,
  { note, signal }: ReadyRun['caller'],
  work: () => Promise<T>,
): Promise<T> {
  const holder = `another startLab() uses a lab of ${topology.name}`;
  const waiting = setTimeout(() => note(`waiting, because ${holder}`), TURN_NOTE_AFTER_MS);
  const folder = join(stateDirectory(), 'turns', `${topology.name}.${instance ?? lab?.instance ?? 0}`);
  const begin = (): Promise<T> => {
    clearTimeout(waiting);
    return work();
  };
  return withLock(folder, TURN_TIMEOUT_MS, begin, { name: 'the lab', holder, signal });
}
