// Checks topologies and the files of a cluster's hosts, and says what of them it has read.
import { basename, resolve } from 'node:path';
import { type ClusterFiles, readClusterFiles, type TextFile } from '../config/cluster-files.ts';
import { distributionBehind } from '../config/haproxy/api-backends.ts';
import { parseHaproxyCfg } from '../config/haproxy/haproxy-cfg.ts';
import { parseKeepalivedConf } from '../config/keepalived/keepalived-conf.ts';
import {
  filesAround,
  isPlainCommand,
  programOf,
  scriptFileOf,
} from '../config/keepalived/keepalived-scripts.ts';
import type { HostLoss } from '../judge/defects/losses.ts';
import { IS_HEALTH_PUBLIC, type Known, knownFrom, knownOf } from '../judge/lint/known.ts';
import { lintSyntax } from '../judge/lint/lint-haproxy-syntax.ts';
import { lintHaproxyFiles } from '../judge/lint/lint-haproxy.ts';
import { lintK0s } from '../judge/lint/lint-k0s.ts';
import { type ConfFile, confsByHost, lintConfFiles } from '../judge/lint/lint-keepalived.ts';
import { lintLease } from '../judge/lint/lint-kube-vip-lease.ts';
import { lintKubeVip, lintKubeVipPeers } from '../judge/lint/lint-kube-vip.ts';
import { isAnonymousCheck } from '../judge/lint/lint-requests.ts';
import { plannedConfs } from '../lab/build/keepalived.ts';
import { DEFAULT_PROFILE } from '../lab/images/profiles/index.ts';
import { bySeverity, type FileReading, lintTopology } from '../model/lint.ts';
import type { Plan } from '../model/topology/topology.ts';
import { count } from '../util/text.ts';

export interface LintReport extends Omit<FileReading, 'files'> {
  /** A cluster, a topology, or the files that were checked together. */
  readonly subject: string;
  /** Files in which nothing could be checked, such as an haproxy.cfg without a backend for the API. */
  readonly unrelated?: readonly string[];
  /** Of a running cluster: what the loss of each host would cost. */
  readonly hosts?: readonly HostLoss[];
  /** What could be checked with more access, and with which. */
  readonly needsAccess?: readonly string[];
}

/** keepalived.conf does not contain the host's address; it only matters for equal priorities. */
const UNKNOWN_ADDRESS = '0.0.0.0';

/**
 * Checks each topology by itself, all files of keepalived and HAProxy together, all of kube-vip, and all of k0s.
 * @throws UsageError for a subject that cannot be read
 */
export function lint(names: readonly string[]): LintReport[] {
  const files = readClusterFiles(names);
  const { topologies, keepalived, scripts, haproxy, kubeVip, k0s, others } = files;
  const ofBalancers = haproxy.map(({ text }) => distributionBehind(parseHaproxyCfg(text).backends));
  const known = knownOf(
    k0s.length > 0 ? 'k0s' : [...others.map((one) => one.distribution), ...ofBalancers].find(Boolean),
  );
  const beside = {
    notChecked: others.map(
      ({ file, what, distribution }) =>
        `${file}: ${what}${distribution ? ', which only tells the distribution' : ''}`,
    ),
  };
  const confs = confsOf(files);
  const report = (
    own: readonly { readonly file: string }[],
    readings: readonly Partial<FileReading>[],
  ): LintReport[] => {
    const given = names.filter((name) => own.some(({ file }) => file === name));
    return given.length === 0 ? [] : [reportOf(given, readings)];
  };
  return [
    ...topologies.map(({ name, topology }) => reportOf([name], [{ files: [name], ...lintPlan(topology) }])),
    ...report(
      [...keepalived, ...scripts, ...haproxy],
      [
        { findings: lintConfFiles(confs, known) },
        ...confs.map((conf) => readingOf(conf, scripts, known)),
        lintHaproxyFiles(haproxy, confs, known),
        { findings: haproxy.flatMap(lintSyntax) },
        beside,
      ],
    ),
    ...report(
      [...kubeVip, ...others.filter(({ distribution }) => !distribution)],
      [...kubeVip.map((one) => lintKubeVip(one, known)), { findings: lintKubeVipPeers(kubeVip) }, beside],
    ),
    ...report(
      k0s.flatMap((one) => one.files.map((file) => ({ file }))),
      [lintK0s(k0s)],
    ),
  ];
}

function reportOf(names: readonly string[], readings: readonly Partial<FileReading>[]): LintReport {
  const read = readings.flatMap(({ files = [] }) => files.map((file) => resolve(file)));
  const unrelated = names.filter((name) => !read.includes(resolve(name)));
  const gaps = [...new Set(readings.flatMap(({ notChecked = [] }) => notChecked))];
  const unused = unrelated.filter((name) => !gaps.some((gap) => gap.includes(name)));
  return {
    subject: names.join(' '),
    findings: bySeverity(readings.flatMap(({ findings = [] }) => findings)),
    checked: readings.flatMap(({ checked = [] }) => checked),
    notChecked: [...gaps, ...unused.map((name) => `${name}: no other file uses it`)],
    ...(unrelated.length > 0 && { unrelated }),
  };
}

/** Also the keepalived.conf files that holdfast would write for it. */
function lintPlan(topology: Plan): Partial<FileReading> {
  const ofKeepalived = lintConfFiles(plannedConfs(topology, DEFAULT_PROFILE), knownFrom(topology));
  return {
    findings: [...lintTopology(topology), ...lintLease(topology, 'vip'), ...ofKeepalived],
    checked: [`a topology of ${count(topology.hosts.length, 'host')} with ${topology.cluster.vip.by}`],
  };
}

function confsOf({ keepalived, scripts }: ClusterFiles): readonly ConfFile[] {
  return keepalived.map(({ file, text }) => {
    // Files of several hosts usually have the same name, so the path identifies the host.
    const isAlone = keepalived.filter((one) => basename(one.file) === basename(file)).length === 1;
    const isShared = keepalived.filter((one) => one.file === file).length > 1;
    return {
      text,
      file,
      host: isAlone ? basename(file) : `${file}${isShared ? `:${text.search(/[^\n]/) + 1}` : ''}`,
      address: UNKNOWN_ADDRESS,
      mayBeTemplate: true,
      ...filesAround(file, scripts),
    };
  });
}

function readingOf(conf: ConfFile, scripts: readonly TextFile[], known: Known): Partial<FileReading> {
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
