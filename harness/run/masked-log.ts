// A log file for the output of child processes, with secrets masked. The file is created only if a process prints something.
import { appendFileSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { createSecretMasker } from '../util/secrets.ts';

/** A line that is longer than this is written before its end has arrived. */
const MAX_BUFFERED_LINE_LENGTH = 1024 * 1024;

export class MaskedLog {
  readonly #path: string;
  readonly #mask = createSecretMasker();
  /** Buffers the incomplete last line of each stream, because a secret may be split across two chunks. */
  readonly #unfinished = new Map<Readable, string>();

  constructor(path: string) {
    this.#path = path;
  }

  follow(output: Readable): void {
    output.setEncoding('utf8').on('data', (chunk: string) => {
      const text = `${this.#unfinished.get(output) ?? ''}${chunk}`;
      const end = text.length > MAX_BUFFERED_LINE_LENGTH ? text.length : text.lastIndexOf('\n') + 1;
      this.#unfinished.set(output, text.slice(end));
      this.#write(text.slice(0, end));
    });
  }

  /** Writes the buffered lines that did not end with a line break. */
  flush(): void {
    for (const text of this.#unfinished.values()) this.#write(text && `${text}\n`);
    this.#unfinished.clear();
  }

  #write(text: string): void {
    try {
      if (text !== '') appendFileSync(this.#path, this.#mask(text));
    } catch {
      // A full disk must not end a run during a fault. Writing the journal will fail too, and that error is reported.
    }
  }
}
