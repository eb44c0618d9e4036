// Adds the flags that every command has, and lets environment variables set the defaults of flags.
import { Command, Option } from 'commander';
import { parseDurationMs } from '../../util/duration.ts';
import type { OutputFormat } from '../terminal/outputs.ts';

/**
 * These flags are not bound to an environment variable. Consent must be given on each command line. choose-profile.ts reads the variables
 * for --kubernetes and --mirror itself, because an empty value has a meaning there.
 */
const FLAGS_WITHOUT_ENV_VARIABLE = [
  '--yes-break',
  '--yes',
  '--accept',
  '--accept-findings',
  '--kubernetes',
  '--mirror',
];

/** Maps each renamed flag to its former name. The former names still work, but --help does not show them. */
const FORMER_FLAG_NAMES: Readonly<Record<string, string>> = { '--cluster': '--run' };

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
    const mayBeSet = !option.hidden && !FLAGS_WITHOUT_ENV_VARIABLE.includes(option.long ?? '');
    // --limit is a duration for `inject`, but a text such as "api outage 5s" for other commands. Each command ignores a HOLDFAST_LIMIT of
    // the other form.
    const isForOtherCommand =
      option.flags === '--limit <duration>'
        ? /\s/.test(value ?? '')
        : option.long === '--limit' && parseDurationMs(value ?? '') !== undefined;
    // HOLDFAST_CLUSTER may name an attached cluster, which `watch` reaches through a context.
    const isLabOnly = option.long === '--cluster' && this.name() === 'watch';
    if (value && !isOff && !isForOtherCommand && !isLabOnly && mayBeSet) option.env(variable);
    super.addOption(option);
    const former = FORMER_FLAG_NAMES[option.long ?? ''];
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
