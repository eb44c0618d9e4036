// holdfast lint: checks a topology, the files of hosts, or a running cluster. Changes nothing.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Command } from 'commander';
import { lint } from '../../advise/lint-files.ts';
import { hasFailed, type LintReport, lintSnapshot, withUnmatched } from '../../advise/lint-report.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import type { DescribedSnapshot } from '../../model/snapshot.ts';
import { loadAcceptances } from '../../run/options/accepted-findings.ts';
import { findTestbeds, pickCluster, withTestbed } from '../../run/testbeds/find.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { CLUSTER_FLAG, jsonFlag } from '../flags/options.ts';
import { noteUnless, print, type ProgressFlags } from '../terminal/outputs.ts';
import { lintJunit, renderLint } from '../views/lint.ts';

const HELP = `
Files are recognised by their content, also in a folder. Pass the files of all hosts together to check them against each other. The
output says what was read, and what was not (docs/lint.md).

For a running cluster, the first line has one of three answers: it would survive the loss of any one host, it would not, or holdfast
cannot tell. --kubeconfig and --context use the API alone; --cluster also reads the hosts. Neither changes anything.

holdfast list rules explains every id. To accept a finding, list it under "accept" in holdfast.yaml (docs/settings.md).

Exit code: 0 without findings, or with notes and accepted findings only; 1 for weaknesses or mistakes; 2 if reading a part of a
cluster failed, or nothing in a file could be checked; 3 if no subject is known, or one cannot be read. Missing rights do not change it.

Examples:
  holdfast lint                                          check the default topology
  holdfast lint three-etcd --json
  holdfast lint master1/keepalived.conf master2/keepalived.conf master3/keepalived.conf
  holdfast lint keepalived.conf haproxy.cfg
  holdfast lint /etc/kubernetes/manifests/kube-vip.yaml
  holdfast lint k0sctl.yaml
  holdfast lint cluster/                                 check the files in a folder
  holdfast lint --cluster prod                           check a running cluster, see holdfast attach
  holdfast lint --context prod                           the same with a kubeconfig alone, as far as it goes`;

interface LintFlags extends ProgressFlags, KubeconfigChoice {
  readonly cluster?: string;
  readonly junit?: string;
  readonly settings?: string;
}

export function defineCommand(command: Command): void {
  command
    .argument(
      '[subject...]',
      'topology name or file, folder, or files of keepalived, HAProxy, nginx, kube-vip and installers (default: reference)',
    )
    .option(CLUSTER_FLAG, 'check the running cluster with this name or run ID')
    .option('--context <name>', 'check the running cluster of this context of the kubeconfig')
    .option('--kubeconfig <file>', 'kubeconfig (default: as kubectl: KUBECONFIG, or ~/.kube/config)')
    .option('--settings <file>', 'file with accepted findings (default: holdfast.yaml, if it exists)')
    .addOption(jsonFlag('print JSON: one list of findings for each subject'))
    .option('--junit <file>', 'file for the results as JUnit XML')
    .addHelpText('after', HELP)
    .action(async (subjects: readonly string[], flags: LintFlags) => {
      const accept = loadAcceptances(flags.settings);
      const running = await snapshotOfRunning(subjects, flags);
      const reports = withUnmatched(
        running
          ? [lintSnapshot(running, accept)]
          : lint(subjects.length > 0 ? subjects : ['reference'], accept),
        accept,
      );
      print(flags.output, reports, renderLint(reports));
      if (flags.junit !== undefined) writeJunit(flags.junit, reports);
      if (reports.some(hasFailed)) {
        process.exitCode = EXIT_CODES.fail;
      } else if (reports.some(({ notChecked, unrelated }) => (running ? notChecked.length > 0 : unrelated))) {
        process.exitCode = EXIT_CODES.inconclusive;
      }
    });
}

/** Imports the Kubernetes client on demand, because it is slow to load. */
async function snapshotOfRunning(
  subjects: readonly string[],
  { cluster, context, kubeconfig, quiet }: LintFlags,
): Promise<DescribedSnapshot | undefined> {
  const hasKubeconfig = context !== undefined || kubeconfig !== undefined;
  if (cluster === undefined && !hasKubeconfig) return undefined;
  if (subjects.length > 0 || (cluster !== undefined && hasKubeconfig)) {
    throw new UsageError('a running cluster is checked by itself', {
      hint: 'pass either files, or --cluster, or --context and --kubeconfig',
    });
  }
  if (cluster === undefined) {
    const { snapshotThroughKubeconfig } = await import('../../advise/through-kubeconfig.ts');
    return snapshotThroughKubeconfig({ context, kubeconfig });
  }
  const found = pickCluster(await findTestbeds(noteUnless(quiet)), cluster);
  const { snapshotOfTestbed } = await import('../../advise/through-testbed.ts');
  return withTestbed(found, snapshotOfTestbed);
}

function writeJunit(path: string, reports: readonly LintReport[]): void {
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, lintJunit(reports));
  } catch (cause) {
    throw new UsageError(`--junit: cannot write ${path}`, {
      cause,
      hint: 'name a file in a folder that you may write to',
    });
  }
}
