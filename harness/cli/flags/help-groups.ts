// Defines which commands and flags --help shows, and under which headings. `--help --verbose` also shows the rarely needed ones.
import type { Command } from 'commander';
import { groupedBy } from '../../util/grouped.ts';

type Groups = Readonly<Record<string, string>>;

const COMMANDS: Groups = {
  'Three questions, from harmless to bold:': 'lint watch run',
  'Clusters:': 'attach up status exec down doctor',
  'Scenarios and faults:': 'list init predict inject heal',
  'Reports:': 'serve compare trend',
};

const CONSENT = 'yes-break allow-hosts allow-quorum-loss allow-lasting-changes';
const OUTPUT = { 'Output:': 'reports json verbose quiet' };

/** The headings for the flags of each command that has many flags. */
const FLAGS: Readonly<Record<string, Groups>> = {
  run: {
    'On your cluster:': `cluster ${CONSENT} abort-when`,
    'On a lab, a cluster that holdfast builds:': 'topology kubernetes keep change',
    'What to run and to judge:': 'dry-run limit probe load for repeat',
    ...OUTPUT,
  },
  watch: {
    'Cluster:': 'context kubeconfig',
    'What to measure and to judge:': 'limit probe writes from-nodes for interval timeout',
    ...OUTPUT,
  },
  up: { 'Lab:': 'topology kubernetes provider fresh', ...OUTPUT },
  inject: { 'Fault:': 'for param dry-run', 'On your cluster:': `cluster ${CONSENT}`, ...OUTPUT },
};

function headingOf(groups: Groups, name: string): string | undefined {
  return Object.keys(groups).find((heading) => groups[heading]?.split(' ').includes(name));
}

/** Returns the items in the order in which the groups list them. Items without a group come last, and only if `showsAll` is set. */
function arranged<T extends { name(): string }>(groups: Groups, items: readonly T[], showsAll: boolean): T[] {
  const usual = Object.values(groups)
    .flatMap((names) => names.split(' '))
    .flatMap((name) => items.filter((one) => one.name() === name));
  return showsAll ? [...new Set([...usual, ...items])] : usual;
}

export function groupHelp(program: Command, showsAll: boolean): void {
  // Keep the groups in the order of the visible items. By default, commander orders them as the items were defined.
  const groupItems = <T>(_: T[], visible: T[], groupOf: (item: T) => string): Map<string, T[]> =>
    new Map([...groupedBy(visible, groupOf)].map(([heading, items]) => [heading, [...items]]));
  program.configureHelp({
    groupItems,
    subcommandTerm: (command) => command.name(),
    visibleCommands: ({ commands }) => arranged(COMMANDS, commands, showsAll),
  });
  if (!showsAll) program.addHelpText('after', '\nAll commands: holdfast --help --verbose');
  for (const command of program.commands) {
    command.helpGroup(headingOf(COMMANDS, command.name()) ?? 'Rarely needed:');
    const groups = FLAGS[command.name()];
    if (!groups) continue;
    const flags = command.options.filter(({ hidden }) => !hidden);
    for (const flag of flags) flag.helpGroup(headingOf(groups, flag.name()) ?? 'Rarely needed:');
    command.configureHelp({ groupItems, visibleOptions: () => arranged(groups, flags, showsAll) });
    if (!showsAll) command.addHelpText('after', `\nAll flags: holdfast ${command.name()} --help --verbose`);
  }
}
