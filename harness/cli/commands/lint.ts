// holdfast lint: checks a topology, the configuration files of hosts, or a running cluster, without changing anything.
import type { Command } from 'commander';
import { findBuiltLab } from '../../advise/built-lab.ts';
import { defaultTopology } from '../../config/project.ts';
import { lint } from '../../advise/lint-files.ts';
import {
  hasLintFailed,
  isLintIncomplete,
  type LintReport,
  lintSnapshot,
  withUnmatchedAcceptances,
} from '../../advise/lint-report.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import { type AcceptedFinding, isOpenFinding } from '../../domain/finding.ts';
import type { SnapshotWithDesign } from '../../domain/snapshot.ts';
import { createAcceptor } from '../../run/options/acceptor.ts';
import { loadAcceptedFindings } from '../../run/options/accepted-findings.ts';
import { loadLimits } from '../../run/options/settings-file.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { isForeignFile, replaceFile } from '../../util/files.ts';
import { acceptFlag, CLUSTER_FLAG, jsonFlag, settingsFlag, topologiesFlag } from '../flags/options.ts';
import { announceSettingsFile } from '../settings.ts';
import { createNotePrinter, printResult, type ProgressFlags } from '../terminal/outputs.ts';
import { renderLintJunit, renderLint } from '../views/lint.ts';
import { renderLintWithoutReport, renderLintWithoutJunit } from '../views/without.ts';

const LINT_HELP = `
Files are recognised by their content. Pass the files of all hosts together to check them against each other. In a folder or a whole
repository, relevant files that cannot be read are named, and unrelated files are counted (docs/lint.md).

For a running cluster, the first line has one of three answers: it would survive the loss of any one host, it would not, or holdfast
cannot tell. --kubeconfig and --context use the API alone; --cluster also reads the hosts. Neither changes anything.

--without answers whether these hosts may go down now, for the control plane and for all workloads. Its exit code is 0 for yes, 1 for
no, and 2 if holdfast cannot tell (docs/without.md). It assumes a sudden loss. With --drain, it asks whether a drain would end, whether
every workload would run elsewhere, and whether the cluster has recovered from the previous node.

holdfast list rules explains every id.

Exit code: 0 without findings, or with notes and accepted findings only; 1 for weaknesses or mistakes; 2 if reading a part of a
cluster failed, a relevant file could not be checked, or nothing was checked; 3 if no subject is known, or one cannot be read.
Checks that your account may not run do not change it, as long as others have run.

Examples:
  holdfast lint                                          check the project's lab.yaml, or else reference
  holdfast lint --topology three-etcd --json
  holdfast lint master1/keepalived.conf master2/keepalived.conf master3/keepalived.conf
  holdfast lint keepalived.conf haproxy.cfg
  holdfast lint /etc/kubernetes/manifests/kube-vip.yaml
  holdfast lint k0sctl.yaml
  holdfast lint cluster/                                 check the files in a folder
  holdfast lint --cluster prod                           check a running cluster, see holdfast attach
  holdfast lint --context prod                           check through the API only, without the host rules
  holdfast lint --context prod --without worker-3        may this host be taken down?
  holdfast lint --without worker-3 --drain               may it be drained and rebooted?
  holdfast lint --context prod --without zone:a`;

interface LintFlags extends ProgressFlags, KubeconfigChoice {
  readonly cluster?: string;
  readonly without?: readonly string[];
  readonly drain?: boolean;
  readonly junit?: string;
  readonly settings?: string;
  readonly accept?: true;
  readonly topology?: readonly string[];
}

export function defineCommand(command: Command): void {
  command
    .argument('[file...]', 'folders, or files of keepalived, HAProxy, nginx, kube-vip and installers')
    .addOption(topologiesFlag('check'))
    .option(CLUSTER_FLAG, 'check the lab or the attached cluster with this name or run ID')
    .option('--context <name>', 'check the running cluster of this context of the kubeconfig')
    .option('--kubeconfig <file>', 'kubeconfig (default: KUBECONFIG, or ~/.kube/config)')
    .option(
      '--without <hosts>',
      'hosts that you plan to take down, separated by commas, or zone:<name>',
      (text: string, before?: readonly string[]) => [...(before ?? []), ...text.split(',')],
    )
    .option('--drain', 'with --without: a drain of the hosts instead of their sudden loss')
    .addOption(settingsFlag('accepted findings and limits'))
    .addOption(acceptFlag('findings'))
    .addOption(jsonFlag('print JSON: a list of reports, each {subject, findings, checked, notChecked, …}'))
    .option('--junit <file>', 'file for the results as JUnit XML')
    .addHelpText('after', LINT_HELP)
    .action((files: readonly string[], flags: LintFlags) => {
      const subjects = [...(flags.topology ?? []), ...files];
      if (flags.junit !== undefined && isForeignFile(flags.junit, /<testsuites[^>]* name="holdfast/))
        throw new UsageError(`--junit: ${flags.junit} exists, and is no report of holdfast`, {
          hint: 'name another file, such as lint.xml',
        });
      return flags.without
        ? lintWithoutHostsAction(subjects, flags, flags.without)
        : lintAction(subjects, flags);
    });
}

async function lintAction(subjects: readonly string[], flags: LintFlags): Promise<void> {
  if (flags.drain)
    throw new UsageError('--drain needs --without', { hint: 'for example --without worker-1 --drain' });
  const isRunning = (flags.cluster ?? flags.context ?? flags.kubeconfig) !== undefined;
  const files = subjects.length > 0 ? subjects : [defaultTopology()];
  const settings = announceSettingsFile(flags, flags.topology?.[0]);
  const known = loadAcceptedFindings(settings);
  const limits = settings === undefined ? [] : loadLimits(settings);
  const acceptor = flags.accept && createAcceptor(settings);
  const built = isRunning ? undefined : await findBuiltLab(files, createNotePrinter(flags.quiet));
  const running = await (built === undefined
    ? readRunningClusterSnapshot(subjects, flags)
    : readRunningClusterSnapshot([], { ...flags, cluster: built }));
  const lintWith = (accept: readonly AcceptedFinding[]): readonly LintReport[] =>
    running ? [lintSnapshot(running, accept, limits)] : lint(files, accept, limits);
  const written = acceptor?.write(lintWith(known).flatMap(({ findings }) => findings.filter(isOpenFinding)));
  const accept = written?.entries ?? known;
  const reports = withUnmatchedAcceptances(lintWith(accept), accept);
  printResult(flags.output, reports, renderLint(reports));
  written?.notes.forEach(createNotePrinter(flags.quiet));
  if (flags.junit !== undefined) writeJunit(flags.junit, renderLintJunit(reports));
  if (reports.some(hasLintFailed)) {
    process.exitCode = EXIT_CODES.fail;
  } else if (isLintIncomplete(reports)) {
    process.exitCode = EXIT_CODES.inconclusive;
  }
}

async function lintWithoutHostsAction(
  subjects: readonly string[],
  flags: LintFlags,
  without: readonly string[],
): Promise<void> {
  if (subjects.length > 0)
    throw new UsageError(`--without is about a running cluster, not about ${subjects.join(' ')}`, {
      hint: 'separate hosts by commas, and choose the cluster with --context or --cluster',
    });
  if (flags.accept)
    throw new UsageError('--accept cannot be combined with --without', {
      hint: 'docs/without.md shows the entries that open the gate',
    });
  const { lintWithout } = await import('../../advise/without.ts');
  const report = await lintWithout(
    { ...flags, without, settings: announceSettingsFile(flags) },
    { note: createNotePrinter(flags.quiet) },
  );
  printResult(flags.output, report, renderLintWithoutReport(report));
  if (flags.junit !== undefined) writeJunit(flags.junit, renderLintWithoutJunit(report));
  const { pass, fail, inconclusive } = EXIT_CODES;
  process.exitCode = { yes: pass, no: fail, 'cannot tell': inconclusive }[report.answer];
}

/**
 * Takes a snapshot of the running cluster, if the flags select a cluster. The Kubernetes client is imported on demand, because it is slow
 * to load.
 */
async function readRunningClusterSnapshot(
  subjects: readonly string[],
  flags: LintFlags,
): Promise<SnapshotWithDesign | undefined> {
  if ((flags.cluster ?? flags.context ?? flags.kubeconfig) === undefined) return undefined;
  const { mixedLintInputsError: mixedSubjects, withRunningCluster: withRunning } =
    await import('../../advise/running-cluster.ts');
  if (subjects.length > 0) throw mixedSubjects();
  return withRunning(flags, createNotePrinter(flags.quiet), (read) => read());
}

function writeJunit(path: string, xml: string): void {
  try {
    replaceFile(path, xml);
  } catch (cause) {
    throw new UsageError(`--junit: cannot write ${path}`, {
      cause,
      hint: 'name a file in a folder that you may write to',
    });
  }
}
