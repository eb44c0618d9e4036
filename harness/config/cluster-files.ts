// Reads the input files of `lint` and `predict`, which may be a whole repository, and sorts them by the program that they configure.
import { basename, resolve } from 'node:path';
import type { BalancerFile } from '../domain/balancer.ts';
import type { InstallerFile } from '../domain/installer.ts';
import type { K0sConfig } from '../domain/k0s.ts';
import type { KubeVipManifest } from '../domain/kube-vip.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import { UsageError } from '../util/errors.ts';
import { pluralize } from '../util/text.ts';
import { yamlInHereDocuments } from './embedded-files.ts';
import { findApiBalancer } from './haproxy/balancer.ts';
import { parseEtcdStartScript, parseInstallerFile } from './installers.ts';
import { parseK0sConfigs } from './k0s-config.ts';
import { stripTemplateExtension } from './keepalived/keepalived-scripts.ts';
import { findKubeVipManifests, type YamlFile } from './kube-vip/manifests.ts';
import { SUPPORTED_FILES_HINT, type UnsupportedFile, identifyUnsupportedFile } from './other-files.ts';
import { loadTopology, parseTopology } from './read-topology.ts';
import { type ConfiguredProgram, outlinesOfYaml, programsInText } from './recognition/evidence.ts';
import { type InputFile, InputFiles, type UnreadFile } from './recognition/input-files.ts';
import { requireKnownTalosType } from './recognition/installer-evidence.ts';
import {
  findBalancers,
  findKeepalivedConfs,
  type LoadedFiles,
  type TextFile,
} from './recognition/vip-and-balancers.ts';
import {
  documentValues,
  hasTopologyKeys,
  hasTopologyValues,
  parseYamlFile,
} from './recognition/yaml-files.ts';

export type { TextFile };

export interface ClusterFiles {
  /** The given names, with each folder replaced by the files in it. */
  readonly names: readonly string[];
  readonly topologies: readonly { readonly name: string; readonly topology: DescribedTopology }[];
  readonly keepalived: readonly TextFile[];
  /** The scripts that keepalived may run as checks. */
  readonly scripts: readonly TextFile[];
  readonly balancers: readonly BalancerFile[];
  readonly kubeVip: readonly KubeVipManifest[];
  readonly k0s: readonly K0sConfig[];
  readonly installers: readonly InstallerFile[];
  /** The files that the user named, but that are of no kind that holdfast checks. */
  readonly others: readonly (UnsupportedFile & { readonly file: string })[];
  readonly unread: readonly UnreadFile[];
  /** The scripts in folders that neither write a known configuration nor are checks of keepalived. */
  readonly unreadScripts: readonly string[];
  /** The number of files in folders that have nothing to do with the control plane. */
  readonly ignored: number;
}

const UNRECOGNIZED_FILE: UnsupportedFile = {
  what: 'neither a topology nor another file that holdfast knows',
  hint: `${SUPPORTED_FILES_HINT}; for a running cluster: holdfast lint --context <name>`,
};
const UNRELATED_SCRIPT: UnsupportedFile = {
  what: 'a script that neither writes a configuration nor belongs to a keepalived.conf among the files',
  hint: 'pass the files that it writes; or, if it is a check, pass it together with the keepalived.conf that runs it',
};
/** YAML without other evidence is parsed only if it has one of these words. Parsing takes most of the time in a repository. */
const WORTH_PARSING_PATTERN =
  /kube-?vip|\bvip_\w+"?:|(svc|bgp|cp)_enable|(keepalived|nginx)\.conf|haproxy\.cfg|encoding"?: *"?b(ase)?64|kubeadm\.k8s\.io|kind: *ClusterConfig\b|^spec:\s+(api|network|storage):|^(machine|cluster): *\{|^disable:|^cni:\s+-|"(machine|cluster|tls-san|cluster-init)":/m;

/**
 * @param given the names of files, folders and built-in topologies
 * @throws UsageError if a named file is invalid, or if no file is relevant
 */
export function readClusterFiles(given: readonly string[]): ClusterFiles {
  const loaded = loadFiles(new InputFiles(given));
  const { inputs, files, yaml } = loaded;
  const { confs: keepalived, included } = findKeepalivedConfs(loaded);
  const balancers = findBalancers(loaded, keepalived);
  const { manifests: kubeVip, used } = findKubeVipManifests(yaml);
  const parsed = new Map(yaml.map((one) => [one.file, one]));
  const scripts = files.filter(({ syntax }) => syntax === 'script');
  const read = { keepalived, balancers, kubeVip, ...readInstallers(loaded, scripts) };
  const programsRead = programsByFile(read);
  const isReferredTo = (file: string): boolean => used.has(file) || included.has(resolve(file));
  const isRead = (file: string): boolean => programsRead.has(file) || isReferredTo(file);
  const checks = scripts.filter((one) => !isRead(one.file) && mayBeCheckScript(one, keepalived));
  const topologies = inputs.names.flatMap((name) =>
    inputs.isBuiltInTopology(name)
      ? { name, topology: loadTopology(name).topology }
      : readTopology(inputs, isRead(name) ? undefined : parsed.get(name), balancers),
  );
  const known = new Set([...checks.map(({ file }) => file), ...topologies.map(({ name }) => name)]);
  const rest = new Set(inputs.names.filter((file) => !isRead(file) && !known.has(file)));
  // A named file that has nothing readable is listed in `others` instead.
  const isOther = ({ file, isNamed }: InputFile): boolean => isNamed && rest.has(file);
  for (const one of files.filter((input) => !isOther(input) && !isReferredTo(input.file))) {
    const missed = one.programs.filter((program) => !programsRead.get(one.file)?.has(program));
    inputs.reportUnreadSettings(one, missed, (parsed.get(one.file)?.documents.length ?? 0) > 0);
  }
  const { names, unread } = inputs;
  for (const { file } of unread) rest.delete(file);
  const others = files.filter(isOther).map((one) => describeOther(one, yaml));
  const unreadScripts = scripts.flatMap((one) => (rest.has(one.file) && !one.isNamed ? one.file : []));
  const ignored = rest.size - others.length - unreadScripts.length;
  if (programsRead.size + topologies.length + unread.length === 0)
    throw noUsableFileError(given, others, rest.size - others.length);
  return { ...read, names, topologies, scripts: checks, others, unread, unreadScripts, ignored };
}

function loadFiles(inputs: InputFiles): LoadedFiles {
  const files = inputs.names.flatMap((name) => inputs.load(name) ?? []);
  // kube-vip can take its settings from a ConfigMap or Secret in any file.
  const needsData = files.some(
    ({ text }) => /kube-?vip/.test(text) && /(configMap|secret)(Key)?Ref/.test(text),
  );
  const yaml = files.flatMap(({ file, text, syntax, isNamed, programs }) => {
    if (syntax === 'script') return programs.length > 0 ? yamlOfScript(file, text) : [];
    if (syntax !== 'yaml') return [];
    const outline = outlinesOfYaml(text);
    const mayBeTopology = hasTopologyKeys(outline);
    const isData = needsData && /\bkind"?: *"?(ConfigMap|Secret)\b/.test(text);
    if (!isNamed && programs.length === 0 && !mayBeTopology && !isData && !WORTH_PARSING_PATTERN.test(text))
      return [];
    const isTopology = mayBeTopology && hasTopologyValues(outline);
    return inputs.attempt(file, isTopology ? ['holdfast'] : programs, () => parseYamlFile(file, text));
  });
  return { inputs, files, yaml };
}

/** A here-document that is not valid YAML is skipped here, and its settings are then reported as unread. */
function yamlOfScript(file: string, script: string): readonly YamlFile[] {
  return yamlInHereDocuments(script).flatMap((text) => {
    try {
      // The text of the whole script is kept, because its commands may fill in values.
      return programsInText(file, text).length > 0 ? { ...parseYamlFile(file, text), text: script } : [];
    } catch (thrown) {
      if (thrown instanceof UsageError) return [];
      throw thrown;
    }
  });
}

function readInstallers(
  { inputs, yaml }: LoadedFiles,
  scripts: readonly TextFile[],
): Pick<ClusterFiles, 'k0s' | 'installers'> {
  const isValid = (one: YamlFile): boolean =>
    inputs.attempt(one.file, ['k0s'], () => parseK0sConfigs([one])).length > 0;
  return {
    k0s: parseK0sConfigs(yaml.filter(isValid)),
    installers: [
      ...yaml.flatMap((one) => {
        const installer = parseInstallerFile(one.file, one.text, documentValues(one));
        if (installer?.distribution !== 'Talos') return installer ?? [];
        return inputs.attempt(one.file, ['Talos'], () => {
          for (const document of one.documents) requireKnownTalosType(one.file, document);
          return installer;
        });
      }),
      ...scripts.flatMap(({ file, text }) => parseEtcdStartScript(file, text) ?? []),
    ],
  };
}

function programsByFile(
  read: Pick<ClusterFiles, 'keepalived' | 'balancers' | 'kubeVip' | 'k0s' | 'installers'>,
): ReadonlyMap<string, ReadonlySet<string>> {
  const byFile = new Map<string, Set<string>>();
  const add = (file: string, program: ConfiguredProgram | 'etcd'): void =>
    void byFile.set(file, (byFile.get(file) ?? new Set<string>()).add(program));
  for (const { file } of read.keepalived) add(file, 'keepalived');
  for (const { file, program } of read.balancers) add(file, program);
  for (const { file } of read.kubeVip) add(file, 'kube-vip');
  for (const file of read.k0s.flatMap(({ files }) => files)) add(file, 'k0s');
  for (const { file, distribution = 'etcd' } of read.installers)
    add(
      file,
      distribution === 'kubeadm' || distribution === 'Talos' || distribution === 'etcd'
        ? distribution
        : 'k3s or RKE2',
    );
  return byFile;
}

function readTopology(
  inputs: InputFiles,
  yaml: YamlFile | undefined,
  balancers: readonly BalancerFile[],
): ClusterFiles['topologies'] {
  if (!yaml) return [];
  const { file, text } = yaml;
  const values = documentValues(yaml);
  if (identifyUnsupportedFile(file, values) || !hasTopologyKeys(values)) return [];
  // Any file with nothing but a name would be a valid topology.
  if (!inputs.isNamed(file) && Object.keys(values[0] ?? {}).every((key) => key === 'name')) return [];
  return inputs.attempt(file, hasTopologyValues(values) ? ['holdfast'] : [], () => ({
    name: file,
    topology: parseTopology(
      text,
      file,
      'analysis',
      findApiBalancer(balancers.flatMap(({ backends }) => backends)),
    ).topology,
  }));
}

/** A script that was found in a folder counts only if a keepalived.conf mentions it. */
function mayBeCheckScript({ file, isNamed }: InputFile, keepalived: readonly TextFile[]): boolean {
  return keepalived.some(({ text }) => isNamed || text.includes(stripTemplateExtension(basename(file))));
}

function describeOther(
  { file, syntax }: InputFile,
  yaml: readonly YamlFile[],
): ClusterFiles['others'][number] {
  const values = yaml.filter((one) => one.file === file).flatMap(documentValues);
  const kind = syntax === 'script' ? UNRELATED_SCRIPT : identifyUnsupportedFile(file, values);
  return { ...(kind ?? UNRECOGNIZED_FILE), file };
}

function noUsableFileError(
  given: readonly string[],
  [named]: ClusterFiles['others'],
  ignored: number,
): UsageError {
  if (!named)
    return new UsageError(
      `${given.join(', ')}: found no file that holdfast knows among ${pluralize(ignored, 'file')}`,
      {
        hint: SUPPORTED_FILES_HINT,
      },
    );
  const isKnown = named.what !== UNRECOGNIZED_FILE.what && named.what !== UNRELATED_SCRIPT.what;
  return new UsageError(
    `${named.file} is ${named.what}${isKnown ? ', which holdfast does not judge' : ''}`,
    named,
  );
}
