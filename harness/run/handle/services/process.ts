// Controls the process that forwards the connections of `url` (main.ts).
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { HoldfastError } from '../../../util/errors.ts';
import { forkHoldfastProcess } from '../../../util/processes/own-process.ts';
import { withTimeout } from '../../../util/wait.ts';
import { fromSentError, type SentError } from '../protocol.ts';
import type { GatewayFault } from './gateway.ts';

const STOP_TIMEOUT_MS = 15_000;

type RelayRequest = { readonly url: string } | { readonly avoid: readonly GatewayFault[] };
export type RelayCall = RelayRequest & { readonly id: number; readonly descriptor: TestbedDescriptor };

export interface RelayAnswer {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: SentError;
}

/** The methods are those of ServiceRelays. */
export class RelayProcess {
  readonly #child = forkHoldfastProcess('relays', ['ignore', 'ignore', 'inherit', 'ipc']);
  readonly #ended = new Promise<undefined>((resolve) => {
    for (const event of ['exit', 'error']) this.#child.on(event, () => resolve(undefined));
  });
  readonly #pending = new Map<number, (answer: RelayAnswer) => void>();
  readonly #descriptor: TestbedDescriptor;
  #lastId = 0;

  constructor(descriptor: TestbedDescriptor) {
    this.#descriptor = descriptor;
    this.#child.on('message', (answer: RelayAnswer) => this.#pending.get(answer.id)?.(answer));
  }

  url(service: string): Promise<string> {
    return this.#call({ url: service }) as Promise<string>;
  }

  avoid(faults: readonly GatewayFault[]): Promise<readonly string[]> {
    return this.#call({ avoid: faults }) as Promise<readonly string[]>;
  }

  async close(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    await withTimeout('the end of the relays', STOP_TIMEOUT_MS, this.#ended).catch(() =>
      this.#child.kill('SIGKILL'),
    );
  }

  async #call(request: RelayRequest): Promise<unknown> {
    const id = ++this.#lastId;
    const answered = new Promise<RelayAnswer>((resolve) => this.#pending.set(id, resolve));
    const call: RelayCall = { ...request, id, descriptor: this.#descriptor };
    this.#child.send(call, () => undefined);
    const answer = await Promise.race([answered, this.#ended]);
    this.#pending.delete(id);
    if (!answer) throw new HoldfastError('the process that forwards the connections of url() has ended');
    if (answer.error) throw fromSentError(answer.error);
    return answer.value;
  }
}
