// Recognises the files that lint and predict are given by their content, because their names differ between installations.
import { existsSync, statSync } from 'node:fs';
import { topologySchema } from '../model/topology/schema.ts';
import { UsageError } from '../util/errors.ts';
import { groupedBy } from '../util/grouped.ts';
import { nearestName } from '../util/suggest.ts';
import { isSectionKeyword, parseSections, splitWords } from './haproxy/haproxy-syntax.ts';
import { type K0sConfig, k0sConfigsIn } from './k0s-config.ts';
import { type KubeVipManifest, kubeVipManifestsIn, type YamlFile } from './kube-vip/manifests.ts';
import { LocatedYaml } from './located-yaml.ts';
import { JUDGED_FILES, type OtherFile, otherFile } from './other-files.ts';
import type { Plan } from '../model/topology/topology.ts';
import { controlLineIn, RENDER_IT, withMarkedPlaceholders } from './placeholders.ts';
import { listTopologies, loadTopology, parseTopology } from './read-topology.ts';
import { readUserFile } from './user-file.ts';
import { isMapping } from './yaml-documents.ts';

export interface TextFile {
  readonly file: string;
  readonly text: string;
}

export interface ClusterFiles {
  readonly topologies: readonly { readonly name: string; readonly topology: Plan }[];
  readonly keepalived: readonly TextFile[];
  /** For keepalived's checks. */
  readonly scripts: readonly TextFile[];
  readonly haproxy: readonly TextFile[];
  readonly kubeVip: readonly KubeVipManifest[];
  readonly k0s: readonly K0sConfig[];
  /** They tell the distribution, or lie beside a manifest of kube-vip. */
  readonly others: readonly (OtherFile & { readonly file: string })[];
}

/** Keywords outside of all blocks (keepalived.conf(5)). A line for one host only starts with @; nginx ends an include with a semicolon. */
const KEEPALIVED =
  /^\s*(@\S+\s+)?((global_defs|vrrp_(instance|script|sync_group|track_process|track_file)|virtual_server(_group)?|static_(ipaddress|routes|rules)|bfd_instance|track_(process|file))\b(?!:)|include[rmwba]?\s[^;]*$)/;

/** @param names of files and built-in topologies. @throws UsageError for a file that is invalid, or of no use */
export function readClusterFiles(names: readonly string[]): ClusterFiles {
  const files = [...new Set(names)].filter(isFile).map((file) => ({ file, text: readUserFile(file) }));
  const { scripts = [], yaml = [], ...plain } = Object.fromEntries(groupedBy(files, syntaxOf));
  const parsed = yaml.map((one) => ({ ...one, documents: documentsIn(one) }));
  const embedded = (name: string): readonly TextFile[] =>
    parsed.flatMap(({ file, documents }) =>
      documents.flatMap((one) => embeddedFiles(one, name)).map((text) => ({ file, text })),
    );
  const keepalived = [...(plain['keepalived'] ?? []), ...embedded('keepalived.conf')];
  const haproxy = [...(plain['haproxy'] ?? []), ...embedded('haproxy.cfg')];
  // Refuses a file that is too large while its name is known.
  for (const { text, file } of haproxy) parseSections(text, file);
  const { manifests: kubeVip, used } = kubeVipManifestsIn(parsed);
  const k0s = k0sConfigsIn(parsed);
  const understood = [
    ...used,
    ...[...kubeVip, ...keepalived, ...haproxy].map(({ file }) => file),
    ...k0s.flatMap((one) => one.files),
  ];
  const rest = parsed.filter(({ file }) => !understood.includes(file));
  const others = rest.flatMap(({ file, text, documents }) => {
    const other = otherFile(
      file,
      text,
      documents.map(({ value }) => value),
    );
    return other ? [{ ...other, file }] : [];
  });
  const useless = others.find(
    ({ distribution }) => kubeVip.length + (distribution ? keepalived.length + haproxy.length : 0) === 0,
  );
  if (useless)
    throw new UsageError(`${useless.file} is ${useless.what}, which holdfast does not judge`, useless);
  if (scripts[0] && keepalived.length === 0)
    throw new UsageError(`${scripts[0].file} is a script`, {
      hint: 'pass it together with the keepalived.conf that runs it',
    });
  const topologies = names.flatMap((name) => {
    if (!isFile(name)) return [{ name, topology: loadTopology(name).topology }];
    const own = rest.find(({ file }) => file === name && !others.some((other) => other.file === name));
    return own ? [{ name, topology: topologyIn(own) }] : [];
  });
  return { topologies, keepalived, scripts, haproxy, kubeVip, k0s, others };
}

/** A file with the name of a built-in topology wins, unless it is too large for a manifest, as the program kube-vip is. */
function isFile(name: string): boolean {
  if (!listTopologies().includes(name)) return existsSync(name) || /\.(conf|cfg|sh)$/.test(name);
  const found = statSync(name, { throwIfNoEntry: false });
  return found?.isFile() === true && found.size < 1_000_000;
}

function syntaxOf({ file, text }: TextFile): 'keepalived' | 'haproxy' | 'scripts' | 'yaml' {
  const lines = text.split('\n').filter((line) => /^\s*[^\s#!]/.test(line));
  if (lines.length === 0) throw new UsageError(`${file} is empty`, { hint: JUDGED_FILES });
  if (/^#! ?\/\S*bin\//.test(text) || file.endsWith('.sh')) return 'scripts';
  // The first statement of an haproxy.cfg starts a section, except for conditions.
  const first = lines.find((line) => !/^\s*\./.test(line)) ?? '';
  if (/^(---|(- )?[\w-]+:(\s|$))/.test(first)) return 'yaml';
  if (lines.some((line) => KEEPALIVED.test(line))) return 'keepalived';
  return isSectionKeyword(splitWords(first).words[0] ?? '') ? 'haproxy' : 'yaml';
}

/** None if it was not meant to be YAML. */
function documentsIn({ file, text }: TextFile): readonly LocatedYaml[] {
  try {
    return LocatedYaml.documents(withMarkedPlaceholders(text), file, {
      what: 'file',
      hint: 'correct these lines',
    });
  } catch (thrown) {
    const line = controlLineIn(text);
    if (line !== undefined)
      throw new UsageError(`${file}:${line}: this is a template with conditions or loops`, {
        hint: RENDER_IT,
      });
    if (/\.(ya?ml|json)$/.test(file) || /^(apiVersion|kind):/m.test(text)) throw thrown;
    return [];
  }
}

/** Only a file whose keys are mostly those of a topology, or nearly so, gets the errors of one. */
function topologyIn({ file, text, documents }: YamlFile): Plan {
  const known = Object.keys(topologySchema.shape);
  const keys = documents.flatMap(({ value }) => (isMapping(value) ? Object.keys(value) : []));
  const own = keys.filter((key) => known.includes(key) || nearestName(key, known) !== undefined);
  if (own.length > 0 && 2 * own.length >= keys.length) return parseTopology(text, file).topology;
  throw new UsageError(`${file} is neither a topology nor another file that holdfast knows`, {
    hint: `${JUDGED_FILES}; for a running cluster: holdfast lint --context <name>`,
  });
}

/**
 * The files in a YAML file: keys of a ConfigMap, or path and content as in cloud-init and Ansible. Each has empty lines in front, so that
 * its lines keep their numbers.
 */
function embeddedFiles(document: LocatedYaml, name: string): readonly string[] {
  const visit = (value: unknown, path: readonly (string | number)[]): readonly string[] => {
    if (Array.isArray(value)) return value.flatMap((one, index) => visit(one, [...path, index]));
    if (!isMapping(value)) return [];
    const key = String(value['path'] ?? value['dest']).endsWith(`/${name}`) ? 'content' : name;
    const text = value[key];
    if (typeof text === 'string' && text.includes('\n') && !value['encoding'])
      return [`${'\n'.repeat(document.lineOf([...path, key]))}${text}`];
    return Object.entries(value).flatMap(([inner, one]) => visit(one, [...path, inner]));
  };
  return visit(document.value, []);
}
