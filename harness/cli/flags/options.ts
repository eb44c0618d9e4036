// Turns a table of options (run/options/options.ts) into command-line flags, and the parsed flags into a request for the library.
import { type Command, InvalidArgumentError, Option } from 'commander';
import { pasteableCommand } from '../../hosts/host.ts';
import type { OptionTable, RequestOf } from '../../run/options/request.ts';
import type { OptionValueType } from '../../run/options/values.ts';
import { asError, HoldfastError } from '../../util/errors.ts';

export const CLUSTER_FLAG = '--cluster <name>';
export const CLUSTER_FLAG_HELP = 'name or run ID of the cluster, if there are several';

/** Creates the --json flag, whose help text differs for each command. `addCommonFlags` adds --output and --quiet. */
export function jsonFlag(summary: string): Option {
  return new Option('--json', summary).implies({ output: 'json' });
}

export function addFlags(command: Command, table: OptionTable): Command {
  for (const spec of Object.values(table)) {
    if (spec.flag === undefined) continue;
    const flag = new Option(spec.flag, spec.help)
      .default(spec.default)
      .makeOptionMandatory(spec.isRequired === true);
    if (spec.choices) flag.choices(spec.choices);
    command.addOption('parse' in spec ? flag.argParser(flagParser(spec)) : flag);
  }
  return command.hook(
    'preAction',
    () => void command.setOptionValue('command', reproducibleCommandLine(command, table)),
  );
}

/**
 * Returns the command line as it was typed, plus the flags that environment variables have set, so that it reproduces the run without those
 * variables.
 */
function reproducibleCommandLine(command: Command, table: OptionTable): string {
  const flags = Object.entries(table).flatMap(([key, { flag }]) => (key === 'reports' ? [] : flag));
  const set = command.options.flatMap((option) => {
    const { long = '', envVar = '' } = option;
    if (!flags.includes(option.flags) || command.getOptionValueSource(option.attributeName()) !== 'env')
      return [];
    return option.isBoolean() ? [long] : [long, process.env[envVar] ?? ''];
  });
  // Insert the flags directly after the command name, because the arguments may end with a command of the user.
  return pasteableCommand(['holdfast', ...process.argv.slice(2).toSpliced(1, 0, ...set)]);
}

/** Adapts the parser of an option to commander. Errors become InvalidArgumentError, which commander reports with the name of the flag. */
export function flagParser<T>(value: OptionValueType<T>): (argument: string, before?: T) => T | undefined {
  return (argument, before) => {
    try {
      return value.parse?.(argument, before);
    } catch (thrown) {
      const hint = thrown instanceof HoldfastError ? thrown.hint : undefined;
      throw new InvalidArgumentError([asError(thrown).message, hint].filter(Boolean).join('; '));
    }
  };
}

/** Builds a request for the library from the parsed flags. */
export function requestFromFlags<Table extends OptionTable>(table: Table, flags: object): RequestOf<Table> {
  const entries = Object.entries(table).flatMap(([key, { flag }]) => {
    if (key === 'command') return [[key, Reflect.get(flags, key)]];
    return flag === undefined ? [] : [[key, Reflect.get(flags, new Option(flag).attributeName())]];
  });
  return Object.fromEntries(entries) as RequestOf<Table>;
}

/** @param what the things that the command judges, such as "findings" */
export function acceptFlag(what: string): Option {
  return new Option('--accept', `accept today's ${what} in holdfast.yaml, so that only new ones fail`);
}

/** @param what the keys that the command reads */
export function settingsFlag(what: string): Option {
  return new Option('--settings <file>', `file with ${what} (default: the holdfast.yaml of the project)`);
}

export const RUN_ARGUMENT_HELP = 'run ID, run directory, or "latest"';

/** --topology for the commands that take several. */
export function topologiesFlag(verb: string): Option {
  return new Option(
    '--topology <name|file>',
    `${verb} this topology, see holdfast list (repeatable; default: reference)`,
  ).argParser((name, before?: readonly string[]) => [...(before ?? []), name]);
}
