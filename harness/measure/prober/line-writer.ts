// Writes lines to a file descriptor a few times a second without blocking. process.stdout writes to pipes synchronously, so a
// stalled reader would stop all probes.
import { createWriteStream } from 'node:fs';
import type { ProberLine } from '../probes/protocol.ts';

const FLUSH_INTERVAL_MS = 250;

export class LineWriter {
  readonly #stream;
  readonly #timer = setInterval(() => this.#flush(), FLUSH_INTERVAL_MS);
  readonly #format: (lines: string) => string;
  #pending = '';

  /**
   * @param onError called when the reader has closed its end of the pipe
   * @param format transforms each batch of lines before it is written
   */
  constructor(fileDescriptor: number, onError: (error: Error) => void, format = (lines: string) => lines) {
    this.#format = format;
    this.#stream = createWriteStream('', { fd: fileDescriptor, autoClose: false });
    this.#stream.on('error', onError);
  }

  write(line: ProberLine): void {
    this.#pending += `${JSON.stringify(line)}\n`;
  }

  /** @param lines complete lines that another process has printed */
  forward(lines: string): void {
    this.#pending += lines;
  }

  /** Resolves when everything is written, or the stream has failed. */
  async end(): Promise<void> {
    clearInterval(this.#timer);
    this.#flush();
    await new Promise<void>((resolve) => {
      this.#stream.once('close', resolve);
      this.#stream.end(() => resolve());
    });
  }

  #flush(): void {
    if (this.#pending === '') return;
    this.#stream.write(this.#format(this.#pending));
    this.#pending = '';
  }
}
