// The log of an image build: written to a file, with the last lines kept for error messages.
import { createWriteStream, type WriteStream } from 'node:fs';
import { finished } from 'node:stream/promises';
import { stripVTControlCharacters } from 'node:util';
import { EnvironmentError } from '../../util/errors.ts';

const LOG_TAIL_LINES = 15;
/** The scripts of fixtures/images/host-system print such a line for each program that fails its trial. */
const FAILED_PROGRAM_PATTERN = /^([\w-]+) does not start: (.*)$/;
const FAILED_PROGRAM_HINT =
  'the hosts run Debian 12: supply a build of the program for that system in a mirror, or choose another release with --kubernetes (docs/release.md)';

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

/** A failed image build. The message names the program that did not start, or else the failed step, its last output and the full log. */
export class ImageBuildError extends EnvironmentError {
  readonly image: string;
  readonly logFile: string;
  /** Maps each program that did not start during the build to the last line of its output. */
  readonly failedPrograms: ReadonlyMap<string, string>;

  constructor(image: string, log: BuildLog, cause: Error) {
    const lines = log.lastLines();
    const step = log.step();
    const failures = lines.map((line) => FAILED_PROGRAM_PATTERN.exec(line)).filter((match) => match !== null);
    const message = [
      `building image ${image} failed${step === undefined ? '' : ` at "${step}"`}: ${cause.message}`,
      ...lines.map((line) => `  ${line}`),
      `full log: ${log.file}`,
    ].join('\n');
    if (failures.length > 0)
      super(`image ${image}: ${failures.map(([line]) => line).join('; ')}`, { hint: FAILED_PROGRAM_HINT });
    else
      super(message, {
        cause,
        ...(cause instanceof EnvironmentError && cause.hint !== undefined && { hint: cause.hint }),
      });
    this.failedPrograms = new Map(failures.map(([, program = '', reason = '']) => [program, reason]));
    this.image = image;
    this.logFile = log.file;
  }
}
