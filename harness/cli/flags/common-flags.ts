// Flags that every command has, and environment variables as defaults of flags.
import { Command, Option } from 'commander';
import { durationOf } from '../../util/duration.ts';
import type { OutputFormat } from '../terminal/outputs.ts';

/** Consent has to be given in each command line. The others are read where an empty value has a meaning (choose-profile.ts). */
const WITHOUT_VARIABLE = ['--yes-break', '--yes', '--accept', '--kubernetes', '--mirror'];

/** Flags that were renamed. The former names still work, and --help does not show them. */
const FORMER_NAMES: Readonly<Record<string, string>> = { '--cluster': '--run' };

/** A command whose flags can also be set by variables: `HOLDFAST_REPORTS` for `--reports`. */
export class CommandWithVariables extends Command {
  override createCommand(name?: string): Command {
    return new CommandWithVariables(name);
  }

  /** An empty variable is ignored, and 0 does not set a flag without a value. */
  override addOption(option: Option): this {
    const variable = `HOLDFAST_${option.name().toUpperCase().replaceAll('-', '_')}`;
    const value = process.env[variable];
    const isOff = option.isBoolean() && value === '0';
    const mayBeSet = !option.hidden && !WITHOUT_VARIABLE.includes(option.long ?? '');
    // For inject, --limit is a duration. A variable that is set for all commands is meant for only one of them.
    const isForOthers =
      option.flags === '--limit <duration>'
        ? /\s/.test(value ?? '')
        : option.long === '--limit' && durationOf(value ?? '') !== undefined;
    if (value && !isOff && !isForOthers && mayBeSet) option.env(variable);
    super.addOption(option);
    const former = FORMER_NAMES[option.long ?? ''];
    if (former !== undefined) {
      const alias = new Option(`${former} <value>`).hideHelp();
      super.addOption(alias);
      this.on(`option:${alias.name()}`, (given: string) =>
        this.setOptionValueWithSource(option.attributeName(), given, 'cli'),
      );
    }
    return this;
  }
}

export function addCommonFlags(command: Command): void {
  for (const one of command.commands.length > 0 ? command.commands : [command]) {
    if (one.options.some(({ long }) => long === '--json')) {
      one.addOption(
        new Option('-o, --output <format>', 'print results in this format').choices([
          'json',
          'yaml',
        ] satisfies OutputFormat[]),
      );
    }
    one.option('-q, --quiet', 'print only results and errors');
  }
}
