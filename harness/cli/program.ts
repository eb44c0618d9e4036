// Builds the commander program: commands, top-level help and error output. Never ends the process.
import type { Command } from 'commander';
import { stripControlCharacters } from '../util/escape.ts';
import { PACKAGE_JSON } from '../util/version.ts';
import { addCommonFlags, CommandWithEnvDefaults } from './flags/common-flags.ts';
import { configureHelpGroups } from './flags/help-groups.ts';
import { addPodForwardingHook } from './in-pod.ts';
import { resolveDocPaths } from './terminal/manual.ts';

interface LazyCommand {
  readonly summary: string;
  /** Imports the command on demand, because the dependencies of some commands take half a second to load. */
  readonly load: () => Promise<{ readonly defineCommand: (command: Command) => void }>;
}

const CLI_COMMANDS: Readonly<Record<string, LazyCommand>> = {
  run: {
    summary: 'Prove it: break a cluster, judge it, and restore it',
    load: () => import('./commands/run.ts'),
  },
  watch: {
    summary: 'What did that change cost? Measure what clients see',
    load: () => import('./commands/watch.ts'),
  },
  note: {
    summary: 'add a note to the timeline of a running measurement',
    load: () => import('./commands/note.ts'),
  },
  up: {
    summary: 'build a lab: a real, disposable cluster to test on',
    load: () => import('./commands/up.ts'),
  },
  attach: {
    summary: 'register a cluster of yours, to reach its hosts',
    load: () => import('./commands/attach.ts'),
  },
  down: {
    summary: 'remove labs, or forget a cluster of yours',
    load: () => import('./commands/down.ts'),
  },
  status: {
    summary: 'show the state of hosts, VIP, nodes and etcd',
    load: () => import('./commands/status.ts'),
  },
  list: {
    summary: 'list scenarios, faults and other names',
    load: () => import('./commands/list.ts'),
  },
  lint: {
    summary: 'Would my cluster survive? Find defects, change nothing',
    load: () => import('./commands/lint.ts'),
  },
  init: {
    summary: 'create a lab for your repository or cluster, or example scenarios',
    load: () => import('./commands/init.ts'),
  },
  predict: {
    summary: 'calculate how long each outage can take',
    load: () => import('./commands/predict.ts'),
  },
  inject: {
    summary: 'inject one fault, and heal it automatically',
    load: () => import('./commands/inject.ts'),
  },
  heal: {
    summary: 'heal faults left behind by crashed runs',
    load: () => import('./commands/heal.ts'),
  },
  exec: {
    summary: 'run a command on a host',
    load: () => import('./commands/exec.ts'),
  },
  doctor: {
    summary: 'check whether this machine can run holdfast',
    load: () => import('./doctor/doctor-command.ts'),
  },
  bundle: {
    summary: 'check the packages and images you supply for v1.4.5',
    load: () => import('./commands/bundle.ts'),
  },
  images: {
    summary: 'build, list or remove host images',
    load: () => import('./commands/images.ts'),
  },
  report: {
    summary: 'regenerate the reports of a recorded run',
    load: () => import('./commands/report.ts'),
  },
  'merge-reports': {
    summary: 'make one report of the shards of a run',
    load: () => import('./commands/merge-reports.ts'),
  },
  trend: {
    summary: 'check whether the newest runs are worse than earlier ones',
    load: () => import('./commands/trend.ts'),
  },
  compare: {
    summary: 'compare recorded runs side by side',
    load: () => import('./commands/compare.ts'),
  },
  serve: {
    summary: 'browse recorded runs in a web browser',
    load: () => import('./commands/serve.ts'),
  },
  judge: {
    summary: 'judge a recorded run again, or accept its result',
    load: () => import('./commands/judge.ts'),
  },
};

const TOP_LEVEL_HELP = `
Examples:
  holdfast lint --context prod      needs only a kubeconfig
  holdfast watch -- ./upgrade.sh    needs only a kubeconfig
  holdfast run                      on a new lab, which is removed afterwards

Exit codes:
  0    pass
  1    fail
  2    inconclusive or invalid, or cleanup failed
  3    usage or configuration error
  4    missing requirement on this machine or cluster
  130  interrupted by Ctrl-C, after healing
  143  interrupted by SIGTERM, after healing`;

const COMPLETE_COMMAND_SUMMARY = 'print a script that completes commands, flags and names in your shell';

/** Builds the command-line program. To start quickly, it defines arguments and options only for the command that `argv` names. */
export async function makeProgram(argv: readonly string[]): Promise<Command> {
  const program = new CommandWithEnvDefaults('holdfast')
    .description(PACKAGE_JSON.description)
    .version(PACKAGE_JSON.version)
    .addHelpText('after', TOP_LEVEL_HELP)
    .exitOverride()
    .configureOutput({
      writeOut: (text) => void process.stdout.write(resolveDocPaths(text)),
      outputError: (text, write) => write(stripControlCharacters(text.replace(/^error: /, ''))),
    })

    .showHelpAfterError('Run with --help for usage');
  const [, , first = '', second = '', third = ''] = argv;
  const selected = { help: second, complete: third }[first] ?? first;
  for (const [name, { summary, load }] of Object.entries(CLI_COMMANDS)) {
    const command = program.command(name).description(summary);
    if (name !== selected) continue;
    (await load()).defineCommand(command);
    addCommonFlags(command);
    addPodForwardingHook(command);
  }
  program
    .command('version')
    .description('print the version')
    .action(() => void process.stdout.write(`${PACKAGE_JSON.version}\n`));
  if (first === 'complete')
    (await import('./completion.ts')).addCompletion(program, COMPLETE_COMMAND_SUMMARY);
  else program.command('complete').description(COMPLETE_COMMAND_SUMMARY);
  const isHelp = ['', 'help'].includes(first) || argv.includes('--help') || argv.includes('-h');
  // Hide commands and flags only when help is printed, because commander takes its suggestions for misspelt names from the visible ones.
  configureHelpGroups(program, !isHelp || argv.includes('--verbose'));
  return program;
}
