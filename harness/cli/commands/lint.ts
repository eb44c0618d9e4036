// holdfast lint: checks a topology, the files of hosts, or a running cluster. Changes nothing.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Command } from 'commander';
import { lint, type LintReport } from '../../advise/lint-files.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import { findTestbeds, pickCluster, withTestbed } from '../../run/testbeds/find.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { CLUSTER_FLAG, jsonFlag } from '../flags/options.ts';
import { noteUnless, print, type ProgressFlags } from '../terminal/outputs.ts';
import { lintJunit, renderLint } from '../views/lint.ts';

const HELP = `
Files are recognised by their content. Pass the files of all hosts together to check them against each other. The output says
what was read, and what was not (docs/lint.md).

On a running cluster, holdfast looks for defects that only a failover or a reboot would show, and says what the loss of each host
would cost. --kubeconfig and --context use the API alone; --cluster also reads the hosts. Neither changes anything.

Exit code: 0 without findings or with notes only, 1 for weaknesses or mistakes, 2 if a part of a cluster or a whole file could not be
checked, 3 if a subject is something else or cannot be read.

Examples:
  holdfast lint                                          check the default topology
  holdfast lint three-etcd --json
  holdfast lint master1/keepalived.conf master2/keepalived.conf master3/keepalived.conf
  holdfast lint keepalived.conf haproxy.cfg
  holdfast lint /etc/kubernetes/manifests/kube-vip.yaml
  holdfast lint k0sctl.yaml
  holdfast lint --cluster prod                           check a running cluster, see holdfast attach
  holdfast lint --context prod                           the same with a kubeconfig alone, as far as it goes`;

interface LintFlags extends ProgressFlags, KubeconfigChoice {
  readonly cluster?: string;
  readonly junit?: string;
}

export function defineCommand(command: Command): void {
  command
    .argument(
      '[subject...]',
      'topology name or file, or files of keepalived, HAProxy, kube-vip and k0s (default: reference)',
    )
    .option(CLUSTER_FLAG, 'check the running cluster with this name or run ID')
    .option('--context <name>', 'check the running cluster of this context of the kubeconfig')
    .option('--kubeconfig <file>', 'kubeconfig (default: as kubectl: KUBECONFIG, or ~/.kube/config)')
    .addOption(jsonFlag('print JSON: one list of findings for each subject'))
    .option('--junit <file>', 'file for the results as JUnit XML')
    .addHelpText('after', HELP)
    .action(async (subjects: readonly string[], flags: LintFlags) => {
      const running = await lintRunning(subjects, flags);
      const reports = running ? [running] : lint(subjects.length > 0 ? subjects : ['reference']);
      print(flags.output, reports, renderLint(reports));
      if (flags.junit !== undefined) writeJunit(flags.junit, reports);
      if (reports.some(hasFailed)) {
        process.exitCode = EXIT_CODES.fail;
      } else if (running ? running.notChecked.length > 0 : reports.some(({ unrelated }) => unrelated)) {
        process.exitCode = EXIT_CODES.inconclusive;
      }
    });
}

/** Imports the Kubernetes client on demand, because it is slow to load. */
async function lintRunning(
  subjects: readonly string[],
  { cluster, context, kubeconfig, quiet }: LintFlags,
): Promise<LintReport | undefined> {
  const hasKubeconfig = context !== undefined || kubeconfig !== undefined;
  if (cluster === undefined && !hasKubeconfig) return undefined;
  if (subjects.length > 0 || (cluster !== undefined && hasKubeconfig)) {
    throw new UsageError('a running cluster is checked by itself', {
      hint: 'pass either files, or --cluster, or --context and --kubeconfig',
    });
  }
  if (cluster === undefined) {
    const { lintKubeconfig } = await import('../../advise/lint-kubeconfig.ts');
    return lintKubeconfig({ context, kubeconfig });
  }
  const found = pickCluster(await findTestbeds(noteUnless(quiet)), cluster);
  const { lintCluster } = await import('../../advise/lint-cluster.ts');
  return withTestbed(found, lintCluster);
}

function hasFailed({ findings, hosts = [] }: LintReport): boolean {
  return (
    findings.some(({ severity }) => severity !== 'note') || hosts.some(({ survives }) => survives === false)
  );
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
