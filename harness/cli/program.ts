// Builds the commander program: commands, top-level help and error output. Never ends the process.
import type { Command } from 'commander';
import { ABOUT } from '../util/version.ts';
import { addCommonFlags, CommandWithVariables } from './flags/common-flags.ts';
import { passOnToPods } from './in-pod.ts';
import { withPages } from './terminal/manual.ts';

interface CommandEntry {
  readonly summary: string;
  /** Loaded only if the command is used: the packages behind some take half a second to import. */
  readonly load: () => Promise<{ readonly defineCommand: (command: Command) => void }>;
}

const COMMANDS: Readonly<Record<string, CommandEntry>> = {
  run: {
    summary: 'run scenarios on a cluster and report the results',
    load: () => import('./commands/run.ts'),
  },
  watch: {
    summary: 'measure what clients see while you upgrade or change any cluster; needs only a kubeconfig',
    load: () => import('./commands/watch.ts'),
  },
  note: {
    summary: 'add a note to the timeline of a running measurement',
    load: () => import('./commands/note.ts'),
  },
  up: {
    summary: 'create a cluster and keep it running',
    load: () => import('./commands/up.ts'),
  },
  attach: {
    summary: 'register an existing cluster, to run scenarios on it',
    load: () => import('./commands/attach.ts'),
  },
  down: {
    summary: 'remove all labs, or only one',
    load: () => import('./commands/down.ts'),
  },
  status: {
    summary: 'show labs and the state of their hosts, VIP, nodes and etcd',
    load: () => import('./commands/status.ts'),
  },
  list: {
    summary:
      'list scenarios, suites, faults, targets, probes, checks, reporters, topologies, profiles and providers',
    load: () => import('./commands/list.ts'),
  },
  lint: {
    summary:
      'check a running cluster, a topology, or files of keepalived, HAProxy, kube-vip and k0s, without breaking anything',
    load: () => import('./commands/lint.ts'),
  },
  init: {
    summary: 'create holdfast.yaml and two example scenarios, in TypeScript and in YAML',
    load: () => import('./commands/init.ts'),
  },
  predict: {
    summary: 'show which failures a cluster survives by its design, and how long each outage can take',
    load: () => import('./commands/predict.ts'),
  },
  inject: {
    summary: 'inject one fault into a running lab, and heal it automatically',
    load: () => import('./commands/inject.ts'),
  },
  heal: {
    summary: 'heal faults left behind by crashed runs',
    load: () => import('./commands/heal.ts'),
  },
  exec: {
    summary: 'run a command on a lab host',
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
    summary: 'judge a recorded run again with the current checks',
    load: () => import('./commands/judge.ts'),
  },
};

const EXAMPLES = `
Examples:
  holdfast doctor                            check this machine's requirements
  holdfast run                               run the default suite and report the results
  holdfast run power-off-vip-holder          run one scenario
  holdfast watch -- ./upgrade.sh             measure what an upgrade of your cluster costs its clients
  holdfast up                                create a cluster and keep it running
  holdfast attach prod.yaml                  register an existing cluster
  holdfast exec master1 -- kubectl get nodes
  holdfast inject kill-process vip-holder --param process=kubelet --for 30s
  holdfast heal                              heal faults left behind by crashed runs
  holdfast down                              remove all labs

Exit codes:
  0    pass
  1    fail
  2    inconclusive or invalid, or cleanup failed
  3    usage or configuration error
  4    missing requirement on this machine or cluster
  130  interrupted by Ctrl-C, after healing
  143  interrupted by SIGTERM, after healing`;

const COMPLETE = 'print a script that completes commands, flags and names in your shell';

/** Only the command named in argv gets its arguments and options. */
export async function makeProgram(argv: readonly string[]): Promise<Command> {
  const program = new CommandWithVariables('holdfast')
    .description(ABOUT.description)
    .version(ABOUT.version)
    .addHelpText('after', EXAMPLES)
    .exitOverride()
    .configureOutput({
      writeOut: (text) => void process.stdout.write(withPages(text)),
      outputError: (text, write) => write(text.replace(/^error: /, '')),
    })
    .configureHelp({ subcommandTerm: (command) => command.name() })
    .showHelpAfterError('Run with --help for usage');
  const [, , first = '', second = '', third = ''] = argv;
  const selected = { help: second, complete: third }[first] ?? first;
  for (const [name, { summary, load }] of Object.entries(COMMANDS)) {
    const command = program.command(name).description(summary);
    if (name !== selected) continue;
    (await load()).defineCommand(command);
    addCommonFlags(command);
    passOnToPods(command);
  }
  program
    .command('version')
    .description('print the version')
    .action(() => void process.stdout.write(`${ABOUT.version}\n`));
  if (first === 'complete') (await import('./completion.ts')).addCompletion(program, COMPLETE);
  else program.command('complete').description(COMPLETE);
  return program;
}
