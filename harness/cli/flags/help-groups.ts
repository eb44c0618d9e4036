// Defines which commands and flags --help shows, and under which headings. `--help --verbose` also shows the rarely needed ones.
import type { Command } from 'commander';

type NamesByHelpHeading = Readonly<Record<string, string>>;

const COMMAND_HELP_GROUPS: NamesByHelpHeading = {
  'Three questions, from harmless to bold:': 'lint watch run',
  'Clusters:': 'attach up status exec down doctor',
  'Scenarios and faults:': 'list init predict inject heal',
  'Reports:': 'serve judge compare trend',
};

const CONSENT_FLAG_NAMES = 'yes-break allow-hosts allow-quorum-loss allow-lasting-changes';
const OUTPUT_FLAG_GROUP = { 'Output:': 'reports json verbose quiet' };

/** The headings for the flags of each command that has many flags. */
const FLAG_HELP_GROUPS: Readonly<Record<string, NamesByHelpHeading>> = {
  run: {
    'On your cluster:': `cluster ${CONSENT_FLAG_NAMES} abort-when`,
    'On a lab, a cluster that holdfast builds:': 'topology kubernetes keep change',
    'What to run and to judge:': 'dry-run limit probe load for repeat',
    ...OUTPUT_FLAG_GROUP,
  },
  watch: {
    'Cluster:': 'context kubeconfig',
    'What to measure and to judge:': 'limit probe writes from-nodes for interval timeout',
    ...OUTPUT_FLAG_GROUP,
  },
  up: { 'Lab:': 'topology kubernetes provider fresh', ...OUTPUT_FLAG_GROUP },
  inject: {
    'Fault:': 'for param dry-run',
    'On your cluster:': `cluster ${CONSENT_FLAG_NAMES}`,
    ...OUTPUT_FLAG_GROUP,
  },
};

function findHelpHeading(groups: NamesByHelpHeading, name: string): string | undefined {
  return Object.keys(groups).find((heading) => groups[heading]?.split(' ').includes(name));
}

/** Returns the items in the order in which the groups list them. Items without a group come last, and only if `showsAll` is set. */
function orderByHelpGroup<T extends { name(): string }>(
  groups: NamesByHelpHeading,
  items: readonly T[],
  showsAll: boolean,
): T[] {
  const usual = Object.values(groups)
    .flatMap((names) => names.split(' '))
    .flatMap((name) => items.filter((one) => one.name() === name));
  return showsAll ? [...new Set([...usual, ...items])] : usual;
}

export function configureHelpGroups(program: Command, showsAll: boolean): void {
  // Keep the groups in the order of the visible items. By default, commander orders them as the items were defined.
  const groupItems = <T>(_: T[], visible: T[], groupOf: (item: T) => string): Map<string, T[]> =>
    new Map([...Map.groupBy(visible, groupOf)].map(([heading, items]) => [heading, [...items]]));
  program.configureHelp({
    groupItems,
    subcommandTerm: (command) => command.name(),
    visibleCommands: ({ commands }) => orderByHelpGroup(COMMAND_HELP_GROUPS, commands, showsAll),
  });
  if (!showsAll) program.addHelpText('after', '\nAll commands: holdfast --help --verbose');
  for (const command of program.commands) {
    command.helpGroup(findHelpHeading(COMMAND_HELP_GROUPS, command.name()) ?? 'Rarely needed:');
    const groups = FLAG_HELP_GROUPS[command.name()];
    if (!groups) continue;
    const flags = command.options.filter(({ hidden }) => !hidden);
    for (const flag of flags) flag.helpGroup(findHelpHeading(groups, flag.name()) ?? 'Rarely needed:');
    command.configureHelp({ groupItems, visibleOptions: () => orderByHelpGroup(groups, flags, showsAll) });
    if (!showsAll) command.addHelpText('after', `\nAll flags: holdfast ${command.name()} --help --verbose`);
  }
}
