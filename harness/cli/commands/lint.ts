// holdfast lint: checks a topology, the files of hosts, or a running cluster. Changes nothing.
import type { Command } from 'commander';
import { lint, type LintReport } from '../../advise/lint-files.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import { type LintFinding, type Severity } from '../../model/lint.ts';
import { findLabs, pickCluster, withLab } from '../../run/labs/labs.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { count } from '../../util/text.ts';
import { CLUSTER_FLAG, jsonFlag } from '../flags/options.ts';
import { noteUnless, print, type ProgressFlags } from '../terminal/outputs.ts';

const HELP = `
Files are recognised by their content. Pass the files of all hosts together to check them against each other. The output says
what was read, and what was not (docs/lint.md).

With --cluster, holdfast reads certificates, etcd, admission webhooks and keepalived on the hosts of a lab or an attached cluster. With
--kubeconfig or --context, it reads what the API shows of them. Neither changes anything.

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
    .addHelpText('after', HELP)
    .action(async (subjects: readonly string[], flags: LintFlags) => {
      const running = await lintRunning(subjects, flags);
      const reports = running ? [running] : lint(subjects.length > 0 ? subjects : ['reference']);
      print(flags.output, reports, renderLint(reports));
      if (reports.some(({ findings }) => findings.some(({ severity }) => severity !== 'note'))) {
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
  const found = pickCluster(await findLabs(noteUnless(quiet)), cluster);
  const { lintCluster } = await import('../../advise/lint-cluster.ts');
  return withLab(found, lintCluster);
}

const HEADINGS: Readonly<Record<Severity, string>> = {
  mistake: 'Mistakes (do not work as intended)',
  weakness: 'Weaknesses (can cost availability when something fails)',
  note: 'Notes',
};

export function renderLint(reports: readonly LintReport[]): string {
  return reports.map(renderReport).join('\n');
}

function renderReport({ subject, findings, checked, notChecked }: LintReport): string {
  const skipped = [
    ...checked.map((text) => `Checked: ${text}\n`),
    ...notChecked.map((text) => `Not checked: ${text}\n`),
  ].join('');
  if (findings.length === 0)
    return `${subject}: ${checked.length === 0 ? 'nothing could be checked' : 'no findings'}\n${skipped}`;
  const groups = Object.entries(HEADINGS).map(([severity, heading]) => {
    const own = findings.filter((finding) => finding.severity === severity).map(renderFinding);
    return own.length === 0 ? '' : `\n${heading}\n${own.join('')}`;
  });
  return `${subject}: ${count(findings.length, 'finding')}\n${skipped}${groups.join('')}`;
}

function renderFinding({ id, where, what, consequence, remedy, seenIn = [] }: LintFinding): string {
  const seen = seenIn.length === 0 ? '' : `    seen in ${seenIn.join(' ')}\n`;
  return `  ${id}  (${where})\n    ${what}:\n    ${consequence}\n    → ${remedy}\n${seen}`;
}
