// Builds the lint report of a snapshot: the findings, which findings are accepted, and whether a running cluster would survive the loss of
// a host.
import {
  type HostLossAnswer,
  isLossExplainedBy,
  type SurvivalAnswer,
  assessSurvival,
} from '../lint/losses.ts';
import { WORKLOAD_ON_ONE_NODE_ID, workloadsReadyOnOneNode } from '../lint/cluster/applications.ts';
import { applyRules, LINT_RULES } from '../lint/index.ts';
import { ADMISSION_NOT_CHECKED_ID, FAILOVER_NOT_CHECKED_ID } from '../lint/removal/obstacle.ts';
import { downHosts } from '../domain/down-hosts.ts';
import {
  type AcceptedFinding,
  markAcceptedFindings,
  isOpenFinding,
  isAcceptedBy,
  judgedByLimit,
  type LintFinding,
  locationsOf,
} from '../domain/finding.ts';
import type { ClusterPods } from '../domain/workloads/pods.ts';
import { type SnapshotWithDesign, valueIfRead } from '../domain/snapshot.ts';
import { singleFailureLimitMs } from '../judge/promise/limits.ts';

export interface LintReport extends Partial<SurvivalAnswer> {
  /** What was linted: a cluster, a topology, or the files that were checked together. */
  readonly subject: string;
  /** The findings, in this order: what is broken now, other findings by severity, accepted findings. */
  readonly findings: readonly ReportedFinding[];
  /** One line for each component that lint recognised, with its most important figures. */
  readonly checked: readonly string[];
  /** What could not be checked, and why. */
  readonly notChecked: readonly string[];
  /** Named or relevant files that could not be checked, such as a template, or an haproxy.cfg without a backend for the API. */
  readonly unrelated?: readonly string[];
  /** The number of files in folders that have nothing to do with the control plane. Only the last report has it. */
  readonly ignoredFiles?: number;
  /** Set if a folder seems to hold several clusters: the number of groups that were checked separately. Only the last report has it. */
  readonly separateGroups?: number;
  /** The checks that need more access, each with the permission or login that it needs. */
  readonly needsAccess?: readonly string[];
  /** The ids of the rules that did not run because their input was unreadable or needs more access. */
  readonly skippedRules?: readonly string[];
  /**
   * For each node, the workloads that have no ready pod on another node. The node with the most such workloads comes first. Absent if the
   * pods were not read.
   */
  readonly workloads?: readonly { readonly host: string; readonly stops: readonly string[] }[];
  /** Entries of `accept` in holdfast.yaml that match no finding of any subject. */
  readonly unmatchedAcceptances?: readonly AcceptedFinding[];
}

export interface ReportedFinding extends LintFinding {
  /** The reason that holdfast.yaml gives for accepting the finding. Absent if the finding is not accepted. */
  readonly accepted?: string;
}

export function lintSnapshot(
  snapshot: SnapshotWithDesign,
  accept: readonly AcceptedFinding[] = [],
  limits: readonly string[] = [],
): LintReport {
  const applied = applyRules(snapshot);
  const down = downHosts(snapshot);
  const pods = valueIfRead(snapshot.pods);
  // A host that is down is already reported, so the failures to read that host are left out.
  const gaps = applied.gaps.filter(({ host = '' }) => !down.includes(host));
  const texts = (needsAccess: boolean): string[] =>
    gaps.filter((gap) => gap.needsAccess === needsAccess).map(({ text }) => text);
  return {
    subject: snapshot.design.name,
    ...assessSurvival(snapshot, applied),
    ...(pods && { workloads: singleNodeWorkloadsByHost(pods) }),
    findings: toReportedFindings(applied.findings, { accept, limits }),
    checked: applied.checked.toSorted(),
    notChecked: [...new Set(texts(false))].sort(),
    needsAccess: [...new Set([...texts(true), ...applied.notChecked])].sort(),
    skippedRules: applied.skipped,
  };
}

function singleNodeWorkloadsByHost(pods: ClusterPods): NonNullable<LintReport['workloads']> {
  return [...Map.groupBy(workloadsReadyOnOneNode(pods), ({ node }) => node)]
    .map(([host, own]) => ({
      host,
      stops: own.toSorted((one, other) => other.ready - one.ready).map(({ workload }) => workload.name),
    }))
    .sort((one, other) => other.stops.length - one.stops.length || one.host.localeCompare(other.host));
}

/** What holdfast.yaml says about findings. */
export interface LintSettings {
  readonly accept: readonly AcceptedFinding[];
  readonly limits: readonly string[];
}

/** Applies the limit, marks the findings that holdfast.yaml accepts, and lists what is broken now first. */
export function toReportedFindings(
  findings: readonly LintFinding[],
  { accept, limits }: LintSettings,
): readonly ReportedFinding[] {
  const all = markAcceptedFindings(judgedByLimit(findings, singleFailureLimitMs(limits)), accept);
  const isUrgent = (one: ReportedFinding): boolean => one.accepted === undefined && isBrokenNow(one);
  return [...all.filter(isUrgent), ...all.filter((one) => !isUrgent(one))];
}

export function isBrokenNow({ id }: LintFinding): boolean {
  return LINT_RULES.get(id)?.isBrokenNow === true;
}

export function withUnmatchedAcceptances(
  reports: readonly LintReport[],
  accept: readonly AcceptedFinding[],
): readonly LintReport[] {
  const accepted = reports.flatMap(({ findings }) => findings.filter((one) => one.accepted !== undefined));
  // These acceptances always count as used, because they depend on where pods run today and on the hosts that --without names.
  const isMatched = (entry: AcceptedFinding): boolean =>
    [WORKLOAD_ON_ONE_NODE_ID, FAILOVER_NOT_CHECKED_ID, ADMISSION_NOT_CHECKED_ID].includes(entry.id) ||
    // A skipped rule might have reported the accepted finding.
    reports.some(({ skippedRules }) => skippedRules?.includes(entry.id)) ||
    accepted.some((one) =>
      [one.where, ...locationsOf(one), ...(one.files ?? [])].some((where) =>
        isAcceptedBy({ id: one.id, where }, entry),
      ),
    );
  const unmatchedAcceptances = accept.filter((entry) => !isMatched(entry));
  return reports.map((one, index) =>
    index === 0 && unmatchedAcceptances.length > 0 ? { ...one, unmatchedAcceptances } : one,
  );
}

/** Whether losing this host breaks the cluster for a reason that the accepted findings do not explain. */
export function isUnacceptedHostLoss(loss: HostLossAnswer, { findings }: LintReport): boolean {
  const [accepted, open] = [true, false].map((is) =>
    findings.filter((one) => (one.accepted !== undefined) === is),
  );
  const hasDefect = (open ?? []).some((one) => 'shows' in one && one.shows && one.severity !== 'note');
  const isOfDefects = loss.comesBack === false || loss.loses.includes('hidden-defects');
  return (isOfDefects && hasDefect) || !isLossExplainedBy(loss, accepted ?? []);
}

export function hasLintFailed(report: LintReport): boolean {
  const { findings, hosts = [] } = report;
  return findings.some(isOpenFinding) || hosts.some((loss) => isUnacceptedHostLoss(loss, report));
}

/** Whether nothing was checked at all, or a relevant file or a part of a running cluster could not be read. */
export function isLintIncomplete(reports: readonly LintReport[]): boolean {
  return (
    reports.every(({ checked }) => checked.length === 0) ||
    reports.some(({ hosts, notChecked, unrelated }) => (hosts ? notChecked.length > 0 : unrelated))
  );
}
