// Classifies the input files of `lint` and `predict` by their content, because file names differ between installations.
import { existsSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import type { BalancerFile } from '../domain/balancer.ts';
import type { InstallerFile } from '../domain/installer.ts';
import type { K0sConfig } from '../domain/k0s.ts';
import type { KubeVipManifest } from '../domain/kube-vip.ts';
import { topologySchema } from '../domain/topology/schema.ts';
import { UsageError } from '../util/errors.ts';
import { groupBy } from '../util/grouped.ts';
import { nearestName } from '../util/suggest.ts';
import { filesEmbeddedInYaml, filesInHereDocuments } from './embedded-files.ts';
import { listFilesRecursively, isFolder } from './folders.ts';
import { readHaproxyFile } from './haproxy/haproxy-file.ts';
import { isSectionKeyword, tokenizeHaproxyLine } from './haproxy/haproxy-syntax.ts';
import { parseEtcdStartScript, parseInstallerFile } from './installers.ts';
import { parseK0sConfigs } from './k0s-config.ts';
import { stripTemplateExtension } from './keepalived/keepalived-scripts.ts';
import { findKubeVipManifests, type YamlFile } from './kube-vip/manifests.ts';
import { LocatedYaml } from './located-yaml.ts';
import { isNginxConf, readNginxFile } from './nginx/nginx-file.ts';
import { SUPPORTED_FILES_HINT, type UnsupportedFile, identifyUnsupportedFile } from './other-files.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import { findTemplateControlLine, RENDER_TEMPLATE_HINT, markPlaceholders } from './placeholders.ts';
import { listTopologies, loadTopology, parseTopology } from './read-topology.ts';
import { readUserFile, rejectUnusualSpaces, UNUSUAL_SPACE_PATTERN } from './user-file.ts';
import { isMapping } from './yaml-documents.ts';

export interface TextFile {
  readonly file: string;
  readonly text: string;
}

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
  /** The files that holdfast does not check. `isNamed` is true if the user named the file, and false if it was only found in a folder. */
  readonly others: readonly (UnsupportedFile & { readonly file: string; readonly isNamed: boolean })[];
}

const UNRECOGNIZED_FILE: UnsupportedFile = {
  what: 'neither a topology nor another file that holdfast knows',
  hint: `${SUPPORTED_FILES_HINT}; for a running cluster: holdfast lint --context <name>`,
};
const UNRELATED_SCRIPT: UnsupportedFile = {
  what: 'a script that neither writes a configuration nor belongs to a keepalived.conf among the files',
  hint: 'pass the files that it writes; or, if it is a check, pass it together with the keepalived.conf that runs it',
};

const DOCUMENTATION_FILE_PATTERN = /\.(md|rst|adoc|html?)$/i;
/**
 * Matches a top-level keyword of keepalived.conf(5), optionally after an "@host" prefix. An include that ends with a semicolon belongs to
 * nginx and does not match.
 */
const KEEPALIVED_KEYWORD_PATTERN =
  /^\s*(@\S+\s+)?((global_defs|vrrp_(instance|script|sync_group|track_process|track_file)|virtual_server(_group)?|static_(ipaddress|routes|rules)|bfd_instance|track_(process|file))\b(?!:)|include[rmwba]?\s[^;]*$)/;

/**
 * @param given the names of files, folders and built-in topologies
 * @throws UsageError if a named file is invalid, or if no file is usable
 */
export function readClusterFiles(given: readonly string[]): ClusterFiles {
  const names = [
    ...new Set(
      given.flatMap((name) => (refersToFile(name) && isFolder(name) ? listFilesRecursively(name) : name)),
    ),
  ];
  const { others, leaveOut, tolerant } = createSkippedFileTracker(given);
  const files = names.filter(refersToFile).flatMap((file) => tolerant(file, () => readFileWithSyntax(file)));
  const { scripts = [], yaml = [], ...plain } = Object.fromEntries(groupBy(files, ({ syntax }) => syntax));
  const parsed = yaml.flatMap((one) => tolerant(one.file, () => parseYamlFile(one)));
  const textsOf = (syntax: string, name: string): readonly TextFile[] => [
    ...(plain[syntax] ?? []),
    ...parsed.flatMap(({ file, documents }) =>
      documents.flatMap((one) => filesEmbeddedInYaml(one, name)).map((text) => ({ file, text })),
    ),
    ...scripts.flatMap(({ file, text }) =>
      filesInHereDocuments(text, name).map((inner) => ({ file, text: inner })),
    ),
  ];
  const keepalived = textsOf('keepalived', 'keepalived.conf');
  const balancers = [
    ...textsOf('haproxy', 'haproxy.cfg').map(readHaproxyFile),
    ...textsOf('nginx', 'nginx.conf').map(readNginxFile),
  ];
  const { manifests: kubeVip, used } = findKubeVipManifests(parsed);
  const k0s = parseK0sConfigs(parsed);
  const understood = new Set([
    ...used,
    ...[...kubeVip, ...keepalived, ...balancers].map(({ file }) => file),
    ...k0s.flatMap((one) => one.files),
  ]);
  const installers = [
    ...parsed.flatMap(({ file, text, documents }) =>
      understood.has(file) ? [] : (parseInstallerFile(file, text, documentValues(documents)) ?? []),
    ),
    ...scripts.flatMap(({ file, text }) => parseEtcdStartScript(file, text) ?? []),
  ];
  const isUnclassified = ({ file }: TextFile): boolean =>
    !understood.has(file) && installers.every((one) => one.file !== file);
  const checks = scripts
    .filter(isUnclassified)
    .flatMap((one) =>
      isKeepalivedCheckScript(one, keepalived, given) ? one : leaveOut(one.file, UNRELATED_SCRIPT),
    );
  const topologies = names.flatMap((name) => {
    if (!refersToFile(name)) return [{ name, topology: loadTopology(name).topology }];
    const own = parsed.find((one) => one.file === name && isUnclassified(one));
    if (!own) return [];
    const other =
      identifyUnsupportedFile(name, documentValues(own.documents)) ??
      (looksLikeTopology(own) ? undefined : UNRECOGNIZED_FILE);
    return other
      ? leaveOut(name, other)
      : tolerant(name, () => ({ name, topology: parseTopology(own.text, name).topology }));
  });
  if ([topologies, keepalived, balancers, kubeVip, k0s, installers].every(({ length }) => length === 0))
    throw noUsableFileError(given, others);
  return { names, topologies, keepalived, scripts: checks, balancers, kubeVip, k0s, installers, others };
}

function readFileWithSyntax(file: string): TextFile & { readonly syntax: string } {
  const text = readUserFile(file);
  const syntax = detectFileSyntax({ file, text });
  // holdfast's parsers would skip such a character, but keepalived, HAProxy and nginx read it as part of a word.
  if (syntax !== 'yaml' && syntax !== 'scripts') rejectUnusualSpaces(text, file);
  return { file, text, syntax };
}

function parseYamlFile({ file, text }: TextFile): TextFile & YamlFile {
  const documents = parseYamlDocumentsOfFile({ file, text });
  if (!DOCUMENTATION_FILE_PATTERN.test(file) && documents.some(hasUnusualSpaceAtTopLevel))
    rejectUnusualSpaces(text, file);
  return { file, text, documents };
}

interface SkippedFileTracker {
  readonly others: ClusterFiles['others'];
  readonly leaveOut: (file: string, other: UnsupportedFile) => [];
  /**
   * Runs `read`, and skips the file if that fails, because a folder may contain anything. The error is thrown only if the user named the
   * file.
   */
  readonly tolerant: <T>(file: string, read: () => T) => T[];
}

function createSkippedFileTracker(given: readonly string[]): SkippedFileTracker {
  const others: ClusterFiles['others'][number][] = [];
  const leaveOut: SkippedFileTracker['leaveOut'] = (file, other) => {
    others.push({ ...other, file, isNamed: given.includes(file) });
    return [];
  };
  const tolerant: SkippedFileTracker['tolerant'] = (file, read) => {
    try {
      return [read()];
    } catch (thrown) {
      if (given.includes(file) || !(thrown instanceof UsageError)) throw thrown;
      const [why = ''] = thrown.message.split('\n', 1);
      return leaveOut(file, { what: `it could not be read (${why})`, hint: SUPPORTED_FILES_HINT });
    }
  };
  return { others, leaveOut, tolerant };
}

function noUsableFileError(given: readonly string[], others: ClusterFiles['others']): UsageError {
  const named = others.find(({ isNamed }) => isNamed);
  if (!named)
    return new UsageError(`${given.join(', ')}: found no file that holdfast knows`, {
      hint: SUPPORTED_FILES_HINT,
    });
  const isKnown = named.what !== UNRECOGNIZED_FILE.what && named.what !== UNRELATED_SCRIPT.what;
  return new UsageError(
    `${named.file} is ${named.what}${isKnown ? ', which holdfast does not judge' : ''}`,
    named,
  );
}

/**
 * Returns true if the script may be a keepalived check. A script that was found in a folder counts only if a keepalived.conf mentions it.
 */
function isKeepalivedCheckScript(
  { file }: TextFile,
  keepalived: readonly TextFile[],
  given: readonly string[],
): boolean {
  return keepalived.some(
    ({ text }) => given.includes(file) || text.includes(stripTemplateExtension(basename(file))),
  );
}

/** A line that is indented with no-break spaces is valid YAML, but becomes a top-level key, so its setting would be missed. */
function hasUnusualSpaceAtTopLevel({ value }: LocatedYaml): boolean {
  return isMapping(value) && Object.keys(value).some((key) => UNUSUAL_SPACE_PATTERN.test(key));
}

function documentValues(documents: readonly LocatedYaml[]): readonly unknown[] {
  return documents.map(({ value }) => value);
}

/**
 * Returns true if the name refers to a file and not to a built-in topology. A file with a topology's name wins, unless it is too large for
 * a manifest, like the kube-vip binary.
 */
function refersToFile(name: string): boolean {
  if (!listTopologies().includes(name)) return existsSync(name) || /\.(conf|cfg|sh)$/i.test(name);
  const found = statSync(name, { throwIfNoEntry: false });
  return found?.isFile() === true && found.size < 1_000_000;
}

function detectFileSyntax({ file, text }: TextFile): 'keepalived' | 'haproxy' | 'nginx' | 'scripts' | 'yaml' {
  const lines = text.split('\n').filter((line) => /^\s*[^\s#!]/.test(line));
  if (lines.length === 0) throw new UsageError(`${file} is empty`, { hint: SUPPORTED_FILES_HINT });
  if (/^#! ?\/\S*bin\//.test(text) || /\.sh$/i.test(file)) return 'scripts';
  // Documentation quotes configurations, so it must not be classified by its content.
  if (DOCUMENTATION_FILE_PATTERN.test(file)) return 'yaml';
  // The first statement of an haproxy.cfg starts a section, apart from directives such as ".if".
  const first = lines.find((line) => !/^\s*\./.test(line)) ?? '';
  if (/^(---|(- )?[\w-]+:(\s|$))/.test(first)) return 'yaml';
  if (lines.some((line) => KEEPALIVED_KEYWORD_PATTERN.test(line))) return 'keepalived';
  if (isSectionKeyword(tokenizeHaproxyLine(first).words[0] ?? '')) return 'haproxy';
  return isNginxConf(text) ? 'nginx' : 'yaml';
}

/** Parses a file's YAML documents. Returns an empty list for an invalid file that does not look like YAML. */
function parseYamlDocumentsOfFile({ file, text }: TextFile): readonly LocatedYaml[] {
  try {
    return LocatedYaml.documents(markPlaceholders(text), file, {
      what: 'file',
      hint: 'correct these lines',
    });
  } catch (thrown) {
    if (DOCUMENTATION_FILE_PATTERN.test(file)) return [];
    const line = findTemplateControlLine(text);
    if (line !== undefined)
      throw new UsageError(`${file}:${line}: this is a template with conditions or loops`, {
        hint: RENDER_TEMPLATE_HINT,
      });
    if (/\.(ya?ml|json)$/i.test(file) || /^(apiVersion|kind):/m.test(text)) throw thrown;
    return [];
  }
}

/**
 * A file counts as a topology only if at least half of its keys are topology keys or near misses. Other files must not get a topology's
 * validation errors.
 */
function looksLikeTopology({ documents }: YamlFile): boolean {
  const known = Object.keys(topologySchema.shape);
  const keys = documents.flatMap(({ value }) => (isMapping(value) ? Object.keys(value) : []));
  const own = keys.filter((key) => known.includes(key) || nearestName(key, known) !== undefined);
  return own.length > 0 && 2 * own.length >= keys.length;
}
