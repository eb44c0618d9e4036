// holdfast lint: checks a topology, files of keepalived and HAProxy, or a running cluster. Changes nothing.
import { basename } from 'node:path';
import type { Command } from 'commander';
import type { ClusterReport } from '../../advise/lint-cluster.ts';
import { includesOf } from '../../config/keepalived/keepalived-includes.ts';
import { lintHaproxyFiles } from '../../judge/lint/lint-haproxy.ts';
import { lintK0s } from '../../judge/lint/lint-k0s.ts';
import { type ConfFile, lintConfFiles } from '../../judge/lint/lint-keepalived.ts';
import { lintKubeVip, lintLease } from '../../judge/lint/lint-kube-vip.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import { plannedConfs } from '../../lab/build/keepalived.ts';
import { DEFAULT_PROFILE } from '../../lab/images/profiles/index.ts';
import { vipLease } from '../../model/facts.ts';
import { bySeverity, type LintFinding, lintTopology, type Severity } from '../../model/lint.ts';
import type { Plan } from '../../model/topology/topology.ts';
import { findLabs, pickCluster, withLab } from '../../run/labs/labs.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { count } from '../../util/text.ts';
import { CLUSTER_FLAG, jsonFlag } from '../flags/options.ts';
import { noteUnless, print, type ProgressFlags } from '../terminal/outputs.ts';
import { readK0s, readKubeVip, readSubject, type Subject } from './lint-subject.ts';

const HELP = `
Files are recognised by their content. Pass the files of all hosts together to check them against each other.

With --cluster, holdfast reads certificates, etcd, admission webhooks and keepalived on the hosts of a lab or an attached cluster. With
--kubeconfig or --context, it reads what the API shows of them. Neither changes anything.

Exit code: 0 without findings or with notes only, 1 for weaknesses or mistakes, 2 if a part of a cluster could not be checked, 3 if a
subject is something else or cannot be read.

Examples:
  holdfast lint                                          check the default topology
  holdfast lint three-etcd --json
  holdfast lint master1/keepalived.conf master2/keepalived.conf master3/keepalived.conf
  holdfast lint keepalived.conf haproxy.cfg
  holdfast lint /etc/kubernetes/manifests/kube-vip.yaml
  holdfast lint k0sctl.yaml
  holdfast lint --cluster prod                           check a running cluster, see holdfast attach
  holdfast lint --context prod                           the same with a kubeconfig alone, as far as it goes`;

/** `subject`: a topology, or all files together. */
export interface LintReport {
  readonly subject: string;
  readonly findings: readonly LintFinding[];
  /** HAProxy files in which nothing was checked, because no backend serves the Kubernetes API. */
  readonly unrelated?: readonly string[];
  /** Of a running cluster: what was checked, with its most important figures. */
  readonly checked?: readonly string[];
  /** Parts of a running cluster that could not be checked, and why. */
  readonly notChecked?: readonly string[];
}

interface LintFlags extends ProgressFlags, KubeconfigChoice {
  readonly cluster?: string;
}

export function defineCommand(command: Command): void {
  command
    .argument(
      '[subject...]',
      'topology name or file, keepalived.conf and haproxy.cfg files, the manifest of kube-vip, or k0s.yaml files (default: reference)',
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
      } else if (running && running.notChecked.length > 0) {
        process.exitCode = EXIT_CODES.inconclusive;
      }
    });
}

/** Imports the Kubernetes client on demand, because it is slow to load. */
async function lintRunning(
  subjects: readonly string[],
  { cluster, context, kubeconfig, quiet }: LintFlags,
): Promise<ClusterReport | undefined> {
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

/**
 * Checks each topology by itself, and all files of keepalived and HAProxy together, and all of k0s.
 * @throws UsageError for a subject that cannot be read
 */
export function lint(names: readonly string[]): LintReport[] {
  const manifests = names.flatMap((name) => readKubeVip(name) ?? []);
  const k0s = names.flatMap((name) => readK0s(name) ?? []);
  const known = [...manifests, ...k0s].map(({ file }) => file);
  const subjects = names.filter((name) => !known.includes(name)).map(readSubject);
  const files = subjects.filter((subject) => subject.kind !== 'topology');
  return [
    ...subjects.flatMap((subject) =>
      subject.kind === 'topology' ? [{ subject: subject.name, findings: lintPlan(subject.topology) }] : [],
    ),
    ...(files.length > 0 ? [lintFiles(files)] : []),
    ...manifests.map((manifest) => ({ subject: manifest.file, findings: lintKubeVip(manifest) })),
    ...(k0s.length > 0 ? [{ subject: k0s.map(({ file }) => file).join(' '), findings: lintK0s(k0s) }] : []),
  ];
}

/** Checks the topology and the keepalived.conf files generated from it. */
function lintPlan(topology: Plan): LintFinding[] {
  return bySeverity([
    ...lintTopology(topology),
    ...lintLease(vipLease(topology), 'vip'),
    ...lintConfFiles(plannedConfs(topology, DEFAULT_PROFILE)),
  ]);
}

function lintFiles(files: readonly Exclude<Subject, { kind: 'topology' }>[]): LintReport {
  const names = files.map(({ file }) => basename(file));
  const confs = files
    .filter(({ kind }) => kind === 'keepalived')
    .map(({ file, text }): ConfFile => {
      // Files of several hosts usually have the same name, so the path identifies the host.
      const isAlone = names.filter((name) => name === basename(file)).length === 1;
      const host = isAlone ? basename(file) : file;
      return { text, host, address: UNKNOWN_ADDRESS, file, readInclude: includesOf(file) };
    });
  const balancers = files.filter(({ kind }) => kind === 'haproxy');
  const { findings, unrelated } = lintHaproxyFiles(balancers, confs);
  return {
    subject: files.map(({ file }) => file).join(' '),
    findings: bySeverity([...lintConfFiles(confs), ...findings]),
    ...(unrelated.length > 0 && { unrelated }),
  };
}

/** keepalived.conf does not contain the host's address; it only matters for equal priorities. */
const UNKNOWN_ADDRESS = '0.0.0.0';

const HEADINGS: Readonly<Record<Severity, string>> = {
  mistake: 'Mistakes (do not work as intended)',
  weakness: 'Weaknesses (can cost availability when something fails)',
  note: 'Notes',
};

export function renderLint(reports: readonly LintReport[]): string {
  return reports.map(renderReport).join('\n');
}

function renderReport({
  subject,
  findings,
  unrelated = [],
  checked = [],
  notChecked = [],
}: LintReport): string {
  const skipped = [
    ...checked.map((text) => `Checked: ${text}\n`),
    ...notChecked.map((text) => `Not checked: ${text}\n`),
    ...unrelated.map((file) => `Not checked: no backend in ${file} serves the Kubernetes API.\n`),
  ].join('');
  if (findings.length === 0) return `${subject}: no findings\n${skipped}`;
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
