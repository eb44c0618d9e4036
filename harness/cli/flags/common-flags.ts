// Adds the flags that every command has, and lets environment variables set the defaults of flags.
import { Command, Option } from 'commander';
import type { OutputFormat } from '../terminal/outputs.ts';

/**
 * These flags are not bound to an environment variable. Consent must be given on each command line. choose-profile.ts reads the variables
 * for --kubernetes and --mirror itself, because an empty value has a meaning there.
 */
const FLAGS_WITHOUT_ENV_VARIABLE = ['--yes-break', '--yes', '--accept', '--kubernetes', '--mirror'];

/** HOLDFAST_ALL, HOLDFAST_CLUSTER and HOLDFAST_TOPOLOGY are meant for other commands. For example, `watch` reaches an attached cluster by its context. */
const COMMAND_FLAGS_WITHOUT_ENV_VARIABLE = [
  'down --all',
  'watch --cluster',
  'init --cluster',
  'lint --topology',
  'predict --topology',
];

/** A command whose flags can also be set by environment variables, such as `HOLDFAST_REPORTS` for `--reports`. */
export class CommandWithEnvDefaults extends Command {
  override createCommand(name?: string): Command {
    return new CommandWithEnvDefaults(name);
  }

  /** Adds a flag and binds it to its environment variable. An empty variable is ignored, and the value 0 leaves a boolean flag off. */
  override addOption(option: Option): this {
    const variable = `HOLDFAST_${option.name().toUpperCase().replaceAll('-', '_')}`;
    const value = process.env[variable];
    const isOff = option.isBoolean() && value === '0';
    const usage = `${this.name()} ${option.long ?? ''}`;
    const mayBeSet =
      !option.hidden &&
      !FLAGS_WITHOUT_ENV_VARIABLE.includes(option.long ?? '') &&
      !COMMAND_FLAGS_WITHOUT_ENV_VARIABLE.includes(usage);
    if (value && !isOff && mayBeSet) option.env(variable);
    return super.addOption(option);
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
    if (!one.options.some(({ long }) => long === '--verbose'))
      one.option('--verbose', 'print more detail, where there is any');
    one.option('-q, --quiet', 'print only results and errors');
  }
}
