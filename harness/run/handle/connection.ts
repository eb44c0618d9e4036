// Starts the process that owns the lab of a handle, and exchanges messages with it.
import type { Socket } from 'node:net';
import { asError, HoldfastError } from '../../util/errors.ts';
import { forkHoldfastProcess } from '../../util/processes/own-process.ts';
import {
  fromSentError,
  type HandleMessage,
  type OwnerCalls,
  type OwnerMessage,
  stoppedError,
} from './protocol.ts';

const MAX_STDERR_LENGTH = 2_000;

type MessageOf<Type extends OwnerMessage['type']> = Extract<OwnerMessage, { readonly type: Type }>;

export interface CallOptions {
  /** Asks the owner to end the call early. The call still settles only when the owner has answered. */
  readonly signal?: AbortSignal | undefined;
  /** Never rejects. @returns why the callback of `during` failed, or undefined if it succeeded */
  readonly onInjected?: (injected: MessageOf<'injected'>) => Promise<string | undefined>;
}

interface PendingCall extends CallOptions {
  readonly answer: (message: MessageOf<'answer'>) => void;
}

export class OwnerConnection {
  readonly #child = forkHoldfastProcess('handle', ['ignore', 'ignore', 'pipe', 'ipc']);
  readonly #pending = new Map<number, PendingCall>();
  /** Resolves when the owner has exited, with its last message. That message is missing if the owner has died. */
  readonly #ended: Promise<MessageOf<'ended'> | undefined>;
  #lastId = 0;
  #waiting = 0;
  #stderr = '';

  constructor(note: (text: string) => void) {
    const child = this.#child;
    (child.stderr as Socket).unref().on('data', (chunk: Buffer) => {
      this.#stderr = (this.#stderr + chunk.toString()).slice(-MAX_STDERR_LENGTH);
    });
    let last: MessageOf<'ended'> | undefined;
    child.on('message', (message: OwnerMessage) => {
      if (message.type === 'note') note(message.text);
      else if (message.type === 'ended') last = message;
      else if (message.type === 'answer') this.#pending.get(message.id)?.answer(message);
      else void this.#runCallback(message);
    });
    const event = (name: string): Promise<unknown> =>
      new Promise((resolve) => child.once(name, resolve).once('error', resolve));
    this.#ended = Promise.all([event('disconnect'), event('exit')]).then(() => last);
  }

  async call<Name extends keyof OwnerCalls>(
    name: Name,
    argument: Parameters<OwnerCalls[Name]>[0],
    options: CallOptions = {},
  ): Promise<Awaited<ReturnType<OwnerCalls[Name]>>> {
    const { signal } = options;
    signal?.throwIfAborted();
    const id = ++this.#lastId;
    const cancel = (): void => this.#send({ type: 'cancel', id, reason: asError(signal?.reason).message });
    this.#send({ type: 'call', id, name, argument });
    const answered = new Promise<MessageOf<'answer'>>((answer) =>
      this.#pending.set(id, { ...options, answer }),
    );
    signal?.addEventListener('abort', cancel);
    try {
      const message = await this.#waitFor(Promise.race([answered, this.#ended]));
      signal?.throwIfAborted();
      if (message?.error) throw fromSentError(message.error);
      if (message?.type !== 'answer') throw message ? stoppedError() : this.#diedError();
      return message.value as Awaited<ReturnType<OwnerCalls[Name]>>;
    } finally {
      signal?.removeEventListener('abort', cancel);
      this.#pending.delete(id);
    }
  }

  /** Resolves when the owner has cleaned up and exited. */
  async stop(): Promise<MessageOf<'ended'>> {
    this.#send({ type: 'stop' });
    const last = await this.#waitFor(this.#ended);
    if (!last) throw this.#diedError();
    return last;
  }

  async #runCallback(injected: MessageOf<'injected'>): Promise<void> {
    const { onInjected, signal } = this.#pending.get(injected.id) ?? {};
    const failure = await onInjected?.(injected);
    // A callback that was cancelled has not failed.
    if (!signal?.aborted) this.#send({ type: 'callback ended', id: injected.id, failure });
  }

  /** The owner keeps this process alive only during a wait, so that a program that forgets `stop` still ends, and with it the lab. */
  async #waitFor<T>(work: Promise<T>): Promise<T> {
    const count = (change: number): void => {
      this.#waiting += change;
      for (const one of [this.#child, this.#child.channel]) one?.[this.#waiting > 0 ? 'ref' : 'unref']();
    };
    count(1);
    return work.finally(() => count(-1));
  }

  /** Errors are ignored, because the end of the owner settles every call. */
  #send(message: HandleMessage): void {
    if (this.#child.connected) this.#child.send(message, () => undefined);
  }

  #diedError(): HoldfastError {
    const { signalCode, exitCode } = this.#child;
    const how = signalCode ?? `exit code ${exitCode ?? 'unknown'}`;
    const hint = 'holdfast down removes the lab';
    return new HoldfastError(
      `the process that owns the lab has died (${how}); ${hint}\n${this.#stderr}`.trim(),
    );
  }
}
