// Runs shell scripts in the pod in which holdfast runs, through the API's exec. Faults may take the API down, so each script is retried
// until the API answers.
import type { RequestOptions } from 'node:https';
import { PassThrough } from 'node:stream';
import { Exec, type V1Status } from '@kubernetes/client-node';
import { COMMAND_POD, ACCESS_NAMESPACE } from '../../hosts/pod-access/manifest.ts';
import { type KubeconfigConnection, connectWithKubeconfig } from '../../kube/login/access.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import { readKubeconfig } from '../../kube/login/kubeconfig.ts';
import { type BackOffPolicy, backOffDelayMs } from '../../util/back-off.ts';
import { HoldfastError } from '../../util/errors.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { waitFor } from '../../util/wait.ts';

/** A connection that delivers no data for this long is considered dead. */
const IDLE_TIMEOUT_MS = 10_000;
/** The timeouts for connecting. The first attempts are short, because a load balancer may have picked an apiserver that hangs. */
const CONNECT_TIMEOUT_BACKOFF: BackOffPolicy = { baseMs: 2_000, maxMs: 15_000 };
/** The timeout for retries is longer than any fault of a scenario lasts. */
const RETRY_TIMEOUT_MS = 600_000;
const STDIN_CHUNK_BYTES = 32 * 1024;
/**
 * Reads a script of known length from stdin and runs it, because exec cannot close stdin before Kubernetes v1.30. The final line "end"
 * shows that the output is complete.
 */
const RUN_SCRIPT_FROM_STDIN = 'script=$(head -c "$0") && printf %s "$script" | sh -eu && printf "\\nend"';
const END_OF_OUTPUT_MARKER = '\nend';

/** The WebSocket methods that are used here. The WebSocket package of the Kubernetes client has no type declarations. */
interface ExecWebSocket {
  on(event: 'close', listener: () => void): void;
  terminate(): void;
}

export class PodShell {
  readonly #choice: KubeconfigChoice;
  #access: KubeconfigConnection | undefined;

  constructor(choice: KubeconfigChoice) {
    this.#choice = choice;
  }

  /**
   * @param script must be idempotent, because it may be retried
   * @returns the script's stdout
   * @throws HoldfastError if the script fails, or WaitTimeoutError if the API does not answer
   */
  async run(script: string, timeoutMs = RETRY_TIMEOUT_MS): Promise<Buffer> {
    const limit = { timeoutMs, intervalMs: 500 };
    let attempts = 0;
    const answer = await waitFor(`the pod ${COMMAND_POD}`, limit, async () => {
      try {
        const access = (this.#access ??= await connectWithKubeconfig(this.#choice));
        return {
          done: await this.#attempt(access, script, backOffDelayMs(CONNECT_TIMEOUT_BACKOFF, (attempts += 1))),
        };
      } catch (thrown) {
        // The next attempt reads the kubeconfig again, because the credentials may have expired.
        this.close();
        throw thrown;
      }
    });
    if (answer instanceof Error) throw answer;
    return answer;
  }

  close(): void {
    this.#access?.close();
    this.#access = undefined;
  }

  /**
   * @returns the script's stdout, or an error if the script itself failed
   * @throws if the connection fails
   */
  async #attempt(access: KubeconfigConnection, script: string, connectMs: number): Promise<Buffer | Error> {
    const { agent, identity } = access.client;
    const applyToHTTPSOptions = (options: RequestOptions): Promise<void> => {
      Object.assign(options, { agent, headers: { 'user-agent': USER_AGENT, ...identity.headers } });
      return Promise.resolve();
    };
    const exec = new Exec(Object.assign(readKubeconfig(this.#choice), { applyToHTTPSOptions }));
    const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
    const input = Buffer.from(script);
    for (let at = 0; at < input.length; at += STDIN_CHUNK_BYTES)
      stdin.write(input.subarray(at, at + STDIN_CHUNK_BYTES));
    const [output, errors]: [Buffer[], Buffer[]] = [[], []];
    let silence: NodeJS.Timeout | undefined;
    let connection: Promise<ExecWebSocket> | undefined;
    try {
      const status = await new Promise<V1Status>((resolve, reject) => {
        const giveUp = (): void => reject(new Error('the API does not answer'));
        silence = setTimeout(giveUp, connectMs);
        stdout.on('data', (chunk: Buffer) => output.push(chunk)).on('data', () => silence?.refresh());
        stderr.on('data', (chunk: Buffer) => errors.push(chunk));
        const command = ['sh', '-c', RUN_SCRIPT_FROM_STDIN, String(input.length)];
        const ended = (last: V1Status): void => void setImmediate(resolve, last);
        connection = exec.exec(
          ACCESS_NAMESPACE,
          COMMAND_POD,
          COMMAND_POD,
          command,
          stdout,
          stderr,
          stdin,
          false,
          ended,
        );
        connection.then(
          (socket) => {
            clearTimeout(silence);
            silence = setTimeout(giveUp, IDLE_TIMEOUT_MS);
            // The rejection is delayed, because the last messages may still be passing through the streams.
            socket.on('close', () => setTimeout(reject, 100, new Error('the connection was closed')));
          },
          (event: unknown) => reject(new Error((event as { readonly message: string }).message)),
        );
      });
      const all = Buffer.concat(output);
      if (status.reason === 'NonZeroExitCode')
        return new HoldfastError(`in the pod ${COMMAND_POD}: ${Buffer.concat(errors).toString().trim()}`);
      if (all.subarray(-END_OF_OUTPUT_MARKER.length).toString() !== END_OF_OUTPUT_MARKER)
        throw new Error(status.message ?? 'incomplete output');
      return all.subarray(0, -END_OF_OUTPUT_MARKER.length);
    } finally {
      clearTimeout(silence);
      agent.destroy();
      connection?.then((socket) => socket.terminate()).catch(() => undefined);
    }
  }
}
