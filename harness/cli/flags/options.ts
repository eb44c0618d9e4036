// Makes flags of a table of options (run/options/options.ts), and a request to the library of their values.
import { type Command, InvalidArgumentError, Option } from 'commander';
import { pasteableCommand } from '../../hosts/host.ts';
import type { OptionTable, RequestOf } from '../../run/options/request.ts';
import type { Value } from '../../run/options/values.ts';
import { asError, HoldfastError } from '../../util/errors.ts';

export const CLUSTER_FLAG = '--cluster <name>';
export const CLUSTER_HELP = 'name or run ID of the cluster, if there are several';

/** The flag --json of a command, which has a summary of its own; the others are added to all commands (program.ts). */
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
    command.addOption('parse' in spec ? flag.argParser(parserOf(spec)) : flag);
  }
  return command.hook('preAction', () => void command.setOptionValue('command', commandLine(command, table)));
}

/** As it was typed, and with the flags that variables have set, so that it does the same without them. */
function commandLine(command: Command, table: OptionTable): string {
  const flags = Object.entries(table).flatMap(([key, { flag }]) => (key === 'reports' ? [] : flag));
  const set = command.options.flatMap((option) => {
    const { long = '', envVar = '' } = option;
    if (!flags.includes(option.flags) || command.getOptionValueSource(option.attributeName()) !== 'env')
      return [];
    return option.isBoolean() ? [long] : [long, process.env[envVar] ?? ''];
  });
  // Before the arguments, which may end with a command of the user.
  return pasteableCommand(['holdfast', ...process.argv.slice(2).toSpliced(1, 0, ...set)]);
}

/** commander reports its errors with the name of the flag. */
export function parserOf<T>(value: Value<T>): (argument: string, before?: T) => T | undefined {
  return (argument, before) => {
    try {
      return value.parse?.(argument, before);
    } catch (thrown) {
      const hint = thrown instanceof HoldfastError ? thrown.hint : undefined;
      throw new InvalidArgumentError([asError(thrown).message, hint].filter(Boolean).join('; '));
    }
  };
}

/** @param settings of holdfast.yaml, whose lists the flags continue */
export function requestFrom<Table extends OptionTable>(
  table: Table,
  flags: object,
  settings: object = {},
): RequestOf<Table> {
  const entries = Object.entries(table).flatMap(([key, { flag }]) => {
    if (key === 'command') return [[key, Reflect.get(flags, key)]];
    if (flag === undefined) return [];
    const given: unknown = Reflect.get(flags, new Option(flag).attributeName());
    const set: unknown = Reflect.get(settings, key);
    return [[key, Array.isArray(set) ? set.concat(given ?? []) : given]];
  });
  return Object.fromEntries(entries) as RequestOf<Table>;
}
