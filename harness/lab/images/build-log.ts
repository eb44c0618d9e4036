// The log of an image build: written to a file, with the last lines kept for error messages.
import { createWriteStream, type WriteStream } from 'node:fs';
import { finished } from 'node:stream/promises';
import { stripVTControlCharacters } from 'node:util';
import { EnvironmentError } from '../../util/errors.ts';

const LOG_TAIL_LINES = 15;

export class BuildLog {
  readonly file: string;
  readonly #stream: WriteStream;
  readonly #onLine: (line: string) => void;
  readonly #lastLines: string[] = [];
  #step: string | undefined;
  #partialLine = '';

  constructor(file: string, onLine: (line: string) => void) {
    this.file = file;
    this.#stream = createWriteStream(file);
    this.#onLine = onLine;
  }

  /** Appends text to the log. The text may end in the middle of a line. */
  write(text: string): void {
    const lines = (this.#partialLine + stripVTControlCharacters(text)).split(/\r?\n/);
    this.#partialLine = lines.pop() ?? '';
    for (const line of lines) this.#writeLine(line);
  }

  lastLines(): readonly string[] {
    return this.#lastLines;
  }

  /** Returns the current step of the Dockerfile, such as "Step 3/7 : RUN …". */
  step(): string | undefined {
    return this.#step;
  }

  async close(): Promise<void> {
    if (this.#partialLine !== '') this.#writeLine(this.#partialLine);
    this.#partialLine = '';
    this.#stream.end();
    await finished(this.#stream);
  }

  #writeLine(line: string): void {
    this.#stream.write(`${line}\n`);
    if (line.trim() === '') return;
    if (/^Step \d+\/\d+ :/.test(line)) this.#step = line;
    this.#lastLines.push(line);
    if (this.#lastLines.length > LOG_TAIL_LINES) this.#lastLines.shift();
    this.#onLine(line.trim());
  }
}

/** A failed image build. The message names the image, the failed step, its last output and the path of the full log. */
export class ImageBuildError extends EnvironmentError {
  readonly image: string;
  readonly logFile: string;

  constructor(image: string, log: BuildLog, cause: Error) {
    const lines = log.lastLines();
    const step = log.step();
    super(
      [
        `building image ${image} failed${step === undefined ? '' : ` at "${step}"`}: ${cause.message}`,
        ...lines.map((line) => `  ${line}`),
        `full log: ${log.file}`,
      ].join('\n'),
      { cause, ...(cause instanceof EnvironmentError && cause.hint !== undefined && { hint: cause.hint }) },
    );
    this.image = image;
    this.logFile = log.file;
  }
}
