// A file with the output of other processes, without secrets. It exists only if they print something.
import { appendFileSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { secretMask } from '../util/secrets.ts';

/** Longer lines are written in parts. */
const LINE_MAX = 1024 * 1024;

export class MaskedLog {
  readonly #path: string;
  readonly #mask = secretMask();
  /** Unfinished lines wait here, because a secret may arrive in two parts. */
  readonly #unfinished = new Map<Readable, string>();

  constructor(path: string) {
    this.#path = path;
  }

  follow(output: Readable): void {
    output.setEncoding('utf8').on('data', (chunk: string) => {
      const text = `${this.#unfinished.get(output) ?? ''}${chunk}`;
      const end = text.length > LINE_MAX ? text.length : text.lastIndexOf('\n') + 1;
      this.#unfinished.set(output, text.slice(end));
      this.#write(text.slice(0, end));
    });
  }

  /** Writes the last lines, which have no line break. */
  flush(): void {
    for (const text of this.#unfinished.values()) this.#write(text && `${text}\n`);
    this.#unfinished.clear();
  }

  #write(text: string): void {
    try {
      if (text !== '') appendFileSync(this.#path, this.#mask(text));
    } catch {
      // A full disk must not end a run during a fault. The journal fails too, and reports it.
    }
  }
}
