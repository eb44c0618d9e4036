// Lints topologies and the configuration files of a cluster's hosts, and reports which files were checked.
import { resolve } from 'node:path';
import { readClusterFiles, type TextFile } from '../config/cluster-files.ts';
import { parseKeepalivedConf } from '../config/keepalived/keepalived-conf.ts';
import { type ConfFile, confsByHost, readConfFiles } from '../config/keepalived/keepalived-files.ts';
import { isPlainCommand, programOf, scriptFileOf } from '../config/keepalived/keepalived-scripts.ts';
import { applyRules } from '../lint/index.ts';
import { isAnonymousCheck } from '../lint/keepalived/requests.ts';
import { IS_HEALTH_PUBLIC } from '../lint/known.ts';
import { joined, type Reading } from '../lint/rule.ts';
import { plannedConfs } from '../lab/build/keepalived.ts';
import { DEFAULT_PROFILE } from '../lab/images/profiles/index.ts';
import type { Acceptance } from '../domain/finding.ts';
import type { Known, Snapshot } from '../domain/snapshot.ts';
import { count } from '../util/text.ts';
import { confsOf, snapshotOfFiles } from './from-files.ts';
import { type LintReport, reported } from './lint-report.ts';

/**
 * Lints each topology separately, and the other files in four groups: keepalived with its load balancers, kube-vip, k0s, and other
 * installers. Each group also uses the facts about the cluster that the other groups provide.
 * @param names files, folders and built-in topologies
 * @throws UsageError if a file or topology cannot be read
 */
export function lint(names: readonly string[], accept: readonly Acceptance[] = []): LintReport[] {
  const files = readClusterFiles(names);
  const { topologies, keepalived, scripts, others } = files;
  const { known, vrrp, keepalivedFiles, balancers, kubeVip, k0s, installers } = snapshotOfFiles(files);
  const report = (
    own: readonly { readonly file: string }[],
    snapshot: Snapshot,
    more: readonly Partial<Reading>[] = [],
  ): LintReport[] => {
    const given = files.names.filter((name) => own.some(({ file }) => file === name));
    return given.length === 0 ? [] : [reportOf(given, [...more, applyRules(snapshot)], accept)];
  };
  const reports = [
    ...topologies.flatMap(({ name, topology: design }) =>
      // The keepalived.conf files that holdfast would write for the topology are checked too.
      report([{ file: name }], { design, ...readConfFiles(plannedConfs(design, DEFAULT_PROFILE)) }, [
        {
          files: [name],
          checked: [`a topology of ${count(design.hosts.length, 'host')} with ${design.cluster.vip.by}`],
        },
      ]),
    ),
    ...report(
      [...keepalived, ...scripts, ...balancers],
      { known, vrrp, keepalivedFiles, balancers },
      confsOf(files).map((conf) => readingOf(conf, scripts, known)),
    ),
    ...report(kubeVip, { known, kubeVip }),
    ...report(
      k0s.flatMap((one) => one.files.map((file) => ({ file }))),
      { known, k0s },
    ),
    ...report(installers, { known, installers }),
  ];
  return reports.map((one, index) => (index === reports.length - 1 ? withOthers(one, others) : one));
}

/**
 * Lists unrecognised files as not checked. A file that the user named directly, rather than through its folder, also counts as unrelated.
 */
function withOthers(report: LintReport, others: ReturnType<typeof readClusterFiles>['others']): LintReport {
  const unrelated = [
    ...(report.unrelated ?? []),
    ...others.flatMap(({ file, isNamed }) => (isNamed ? file : [])),
  ];
  return {
    ...report,
    notChecked: [...report.notChecked, ...others.map(({ file, what }) => `${file}: ${what}`)],
    ...(unrelated.length > 0 && { unrelated }),
  };
}

function reportOf(
  names: readonly string[],
  readings: readonly Partial<Reading>[],
  accept: readonly Acceptance[],
): LintReport {
  const { files, findings, checked, notChecked } = joined(readings.map((one) => ({ findings: [], ...one })));
  const read = files.map((file) => resolve(file));
  const unrelated = names.filter((name) => !read.includes(resolve(name)));
  const gaps = [...new Set(notChecked)];
  const unused = unrelated.filter((name) => !gaps.some((gap) => gap.includes(name)));
  return {
    subject: names.join(' '),
    findings: reported(findings, accept),
    checked,
    notChecked: [...gaps, ...unused.map((name) => `${name}: no other file uses it`)],
    ...(unrelated.length > 0 && { unrelated }),
  };
}

function readingOf(conf: ConfFile, scripts: readonly TextFile[], known: Known): Partial<Reading> {
  const { file } = conf;
  const instances = confsByHost(conf, true).flatMap((one) => parseKeepalivedConf(one.text, one));
  if (instances.length === 0) return { notChecked: [`${file}: it has no vrrp_instance`] };
  const checks = instances.flatMap(({ trackScripts }) => trackScripts);
  const given = scripts.map((one) => one.file);
  const read = [...new Set(checks.flatMap(({ command }) => scriptFileOf(command, file, given) ?? []))];
  const missing = checks.filter(({ command, content }) => content === undefined && !isPlainCommand(command));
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
      ...missing.map(({ command }) => `what ${programOf(command)} checks; put it beside ${file}`),
      ...(isOpen ? [IS_HEALTH_PUBLIC] : []),
    ],
  };
}
