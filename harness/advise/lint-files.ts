// Lints topologies and the configuration files of a cluster's hosts, and reports which files were checked.
import { resolve } from 'node:path';
import { type ClusterFiles, readClusterFiles, type TextFile } from '../config/cluster-files.ts';
import { hasMovingVip } from '../domain/endpoint.ts';
import { isFolder } from '../config/folders.ts';
import { isGoTrue } from '../config/kube-vip/settings.ts';
import { isKubeVipModeKnown } from '../lint/kube-vip/start.ts';
import { parseKeepalivedConf } from '../config/keepalived/keepalived-conf.ts';
import {
  type KeepalivedConfFile,
  splitConfByHost,
  readKeepalivedConfFiles,
} from '../config/keepalived/keepalived-files.ts';
import {
  isStandardToolCommand,
  programOfCommand,
  findLocalCheckScript,
} from '../config/keepalived/keepalived-scripts.ts';
import { userFilesOn } from '../config/lab-files/host-files.ts';
import { userKeepalivedConfs } from '../config/lab-files/programs.ts';
import { sectionsOnlyInUserFiles, userApiBalancers } from '../config/lab-files/snapshot.ts';
import { applyRules } from '../lint/index.ts';
import { isAnonymousCheck } from '../lint/keepalived/requests.ts';
import { lintNamedEtcdServers } from '../lint/user-files/etcd-servers.ts';
import { findingsOfUser } from '../lint/user-files/findings.ts';
import { clusterFactsOfTopology, HEALTH_ACCESS_UNKNOWN_TEXT } from '../lint/cluster-facts.ts';
import { mergeRuleSetResults, type RuleSetResult } from '../lint/rule.ts';
import { plannedKeepalivedConfs } from '../lab/build/keepalived.ts';
import { DEFAULT_PROFILE } from '../lab/images/profiles/index.ts';
import { type AcceptedFinding, atLocations } from '../domain/finding.ts';
import type { KnownClusterFacts, Snapshot } from '../domain/snapshot.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import { readableUserFiles } from '../config/lab-files/readable.ts';
import { pluralize } from '../util/text.ts';
import { awaitsProvision } from '../domain/topology/provision.ts';
import { UNBUILT_HINT, UNBUILT_TEXT } from './built-lab.ts';
import { keepalivedConfsIn, snapshotOfFiles } from './from-files.ts';
import { type LintReport, type LintSettings, toReportedFindings } from './lint-report.ts';
import { separateClusters } from './separate-clusters.ts';

const MAX_NAMES_IN_SUBJECT = 8;

/**
 * Lints each topology separately, and the other files in four groups: keepalived with its load balancers, kube-vip, k0s, and other
 * installers. Each group also uses the facts about the cluster that the other groups provide.
 * @param names files, folders and built-in topologies
 * @param limits such as "api-access outage 15s"; without one on api-access, the default applies
 * @throws UsageError if a named file or topology cannot be read, or if no file is relevant
 */
export function lint(
  names: readonly string[],
  accept: readonly AcceptedFinding[] = [],
  limits: readonly string[] = [],
): LintReport[] {
  const settings = { accept, limits };
  const files = readClusterFiles(names);
  const [folder = ''] = names;
  const clusters = names.length === 1 && isFolder(folder) ? separateClusters(files, folder) : [files];
  const reports = [
    ...files.topologies.map(({ name, topology }) =>
      awaitsProvision(topology)
        ? reportOfUnbuilt(name)
        : buildLintReport([name], [{ files: [name] }, lintTopologyAndFiles(topology)], settings),
    ),
    ...clusters.flatMap((one) => lintFilesOfCluster(one, names, settings)),
    ...reportsOfUnreadFiles(files, names),
  ];
  return reports.map((one, index) =>
    index === reports.length - 1 ? withOtherFiles(one, files, clusters.length) : one,
  );
}

function reportOfUnbuilt(name: string): LintReport {
  const notChecked = [`${name}: ${UNBUILT_TEXT}; ${UNBUILT_HINT}`];
  return { subject: name, findings: [], checked: [], notChecked, unrelated: [name] };
}

function lintFilesOfCluster(
  files: ClusterFiles,
  given: readonly string[],
  settings: LintSettings,
): LintReport[] {
  const { known, vrrp, keepalivedFiles, balancers, kubeVip, k0s, installers } = snapshotOfFiles(files);
  const report = (
    own: readonly { readonly file: string }[],
    snapshot: Snapshot,
    more: readonly Partial<RuleSetResult>[] = [],
  ): LintReport[] => {
    const paths = new Set(own.map(({ file }) => file));
    const names = files.names.filter((name) => paths.has(name));
    return names.length === 0 ? [] : [buildLintReport(names, [...more, applyRules(snapshot)], settings)];
  };
  const coverage = keepalivedConfsIn(files).map((conf) => keepalivedConfCoverage(conf, files.scripts, known));
  const read = coverage.flatMap((one) => one.files ?? []).map((file) => resolve(file));
  const scripts = files.scripts.filter(({ file }) => given.includes(file) || read.includes(resolve(file)));
  // In a folder, a kube-vip that is only for Services does not prevent a pass.
  const forServices = kubeVip
    .filter(
      (one) => !given.includes(one.file) && isKubeVipModeKnown(one) && !isGoTrue(one.settings['cp_enable']),
    )
    .map(({ file }) => file);
  return [
    ...report(
      [...files.keepalived, ...scripts, ...balancers],
      { known, vrrp, keepalivedFiles, balancers },
      coverage,
    ),
    ...report(kubeVip, { known, kubeVip }, [{ files: forServices }]),
    ...report(
      k0s.flatMap((one) => one.files.map((file) => ({ file }))),
      { known, k0s },
    ),
    ...report(installers, { known, installers }),
  ];
}

function reportsOfUnreadFiles({ unread }: ClusterFiles, given: readonly string[]): LintReport[] {
  if (unread.length === 0) return [];
  const subject = `${pluralize(unread.length, 'relevant file')} in ${formatSubject(given)}`;
  const notChecked = unread.map(({ problem }) => problem);
  return [{ subject, findings: [], checked: [], notChecked, unrelated: unread.map(({ file }) => file) }];
}

function formatSubject(names: readonly string[]): string {
  if (names.length <= MAX_NAMES_IN_SUBJECT) return names.join(' ');
  return `${names.slice(0, 3).join(' ')} and ${names.length - 3} more`;
}

/** Checks a topology with the files that its hosts would get: those of the user, and otherwise holdfast's keepalived.conf. */
export function lintTopologyAndFiles(design: DescribedTopology): RuleSetResult {
  const summary = `a topology of ${pluralize(design.hosts.length, 'host')} ${hasMovingVip(design) ? `with ${design.cluster.vip.by}` : 'without a VIP'}`;
  if (!design.userFiles) {
    const applied = applyRules({
      design,
      ...readKeepalivedConfFiles(plannedKeepalivedConfs(design, DEFAULT_PROFILE)),
    });
    return { ...applied, checked: [summary, ...applied.checked] };
  }
  const confs = userKeepalivedConfs(design).map((conf) => ({
    ...conf,
    configId: conf.host.split('.')[0] ?? '',
  }));
  const keepalived = readKeepalivedConfFiles(confs);
  const { findings, checked, notChecked } = applyRules({
    design,
    known: clusterFactsOfTopology(design, keepalived.vrrp),
    ...(confs.length > 0 && keepalived),
    balancers: userApiBalancers(design),
    ...sectionsOnlyInUserFiles(design),
  });
  const unread = keepalived.vrrp
    .flatMap(({ trackScripts }) => trackScripts)
    .filter(({ command, content }) => content === undefined && !isStandardToolCommand(command));
  return {
    findings: findingsOfUser(
      [...findings, ...lintNamedEtcdServers(design)],
      design,
      readableUserFiles(design.userFiles),
    ).map((one) => ({
      ...one,
      ...(one.files && { locations: one.files, ...atLocations(one.files) }),
    })),
    checked: [summary, ...new Set(confs.map(({ file }) => `${file}: keepalived`)), ...checked],
    notChecked: [
      ...notChecked,
      ...unread.map(
        ({ command }) => `what ${programOfCommand(command)} checks; it is not a script among your files`,
      ),
      ...new Set(
        design.hosts
          .flatMap(({ name }) => userFilesOn(design, name)['/etc/fstab']?.source ?? [])
          .map(
            (file) =>
              `${file}: swap and mounts, which a lab leaves out; holdfast lint --cluster checks them on real hosts`,
          ),
      ),
      'units, flags and the paths between the hosts; a run checks them in the lab',
    ],
  };
}

/** Adds what concerns all the files: named files of unknown kinds, the number of ignored files, and the number of clusters. */
function withOtherFiles(
  report: LintReport,
  { others, unreadScripts, ignored }: ClusterFiles,
  clusters: number,
): LintReport {
  const scripts = `${formatSubject(unreadScripts)}: lint does not read scripts; a lab or a drill runs them`;
  const unrelated = [...(report.unrelated ?? []), ...others.map(({ file }) => file)];
  return {
    ...report,
    notChecked: [
      ...report.notChecked,
      ...others.map(({ file, what }) => `${file}: ${what}`),
      ...(unreadScripts.length > 0 ? [scripts] : []),
    ],
    ...(unrelated.length > 0 && { unrelated }),
    ...(ignored > 0 && { ignoredFiles: ignored }),
    ...(clusters > 1 && { separateGroups: clusters }),
  };
}

function buildLintReport(
  names: readonly string[],
  readings: readonly Partial<RuleSetResult>[],
  settings: LintSettings,
): LintReport {
  const { files, findings, checked, notChecked } = mergeRuleSetResults(
    readings.map((one) => ({ findings: [], ...one })),
  );
  const read = files.map((file) => resolve(file));
  const unrelated = names.filter((name) => !read.includes(resolve(name)));
  const gaps = [...new Set(notChecked)];
  const unused = unrelated.filter((name) => !gaps.some((gap) => gap.includes(name)));
  return {
    subject: formatSubject(names),
    findings: toReportedFindings(findings, settings),
    checked: [...new Set(checked)],
    notChecked: [...gaps, ...unused.map((name) => `${name}: no other file uses it`)],
    ...(unrelated.length > 0 && { unrelated }),
  };
}

function keepalivedConfCoverage(
  conf: KeepalivedConfFile,
  scripts: readonly TextFile[],
  known: KnownClusterFacts,
): Partial<RuleSetResult> {
  const { file } = conf;
  const instances = splitConfByHost(conf, true).flatMap((one) => parseKeepalivedConf(one.text, one));
  if (instances.length === 0) return { notChecked: [`${file}: it has no vrrp_instance`] };
  const checks = instances.flatMap(({ trackScripts }) => trackScripts);
  const given = scripts.map((one) => one.file);
  const read = [
    ...new Set(checks.flatMap(({ command }) => findLocalCheckScript(command, file, given) ?? [])),
  ];
  const missing = checks.filter(
    ({ command, content }) => content === undefined && !isStandardToolCommand(command),
  );
  const isOpen = known.isHealthPublic === undefined && checks.some(isAnonymousCheck);
  const open = instances[0]?.placeholders;
  const names = [...new Set(instances.map(({ name }) => name))].join(', ');
  return {
    files: [file, ...read],
    checked: [
      `${file}: keepalived with vrrp_instance ${names}${read.map((path) => `, and ${path}`).join('')}`,
    ],
    notChecked: [
      ...(open ? [`${file}: the placeholders for ${open.join(', ')}, and whether the hosts agree`] : []),
      ...missing.map(({ command }) => `what ${programOfCommand(command)} checks; put it beside ${file}`),
      ...(isOpen ? [HEALTH_ACCESS_UNKNOWN_TEXT] : []),
    ],
  };
}
