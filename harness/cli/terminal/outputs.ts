import { stringify } from 'yaml';
import { stripControlCharacters } from '../../util/escape.ts';

const OUTPUT_SERIALIZERS = {
  json: (value: unknown) => JSON.stringify(value, null, 2),
  yaml: (value: unknown) => stringify(value, { aliasDuplicateObjects: false }),
};

/** A machine-readable output format. If no format is chosen, commands print human-readable text. */
export type OutputFormat = keyof typeof OUTPUT_SERIALIZERS;

/** Flags of all commands that report progress. */
export interface ProgressFlags {
  readonly output?: OutputFormat;
  readonly quiet?: boolean;
  readonly verbose?: true;
}

export function printText(text: string): void {
  process.stdout.write(stripControlCharacters(text.endsWith('\n') ? text : `${text}\n`));
}

/** Prints the value to stdout, or the text if no format was given. */
export function printResult(format: OutputFormat | undefined, value: unknown, text: string): void {
  printText(format ? OUTPUT_SERIALIZERS[format](value) : text);
}

/** Returns a function that writes a note to stderr, unless `quiet` is set. Commands without a progress display use it. */
export function createNotePrinter(quiet: boolean | undefined): (text: string) => void {
  return (text) => {
    if (!quiet) process.stderr.write(`${stripControlCharacters(text)}\n`);
  };
}

/** Aligns the cells of all rows in columns. */
export function alignColumns(rows: readonly (readonly string[])[]): string[] {
  const width = (column: number): number => Math.max(...rows.map((cells) => cells[column]?.length ?? 0));
  return rows.map((cells) =>
    cells
      .map((cell, column) => cell.padEnd(width(column)))
      .join('  ')
      .trimEnd(),
  );
}
