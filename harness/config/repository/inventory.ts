// Reads a static Ansible inventory in INI or YAML, with its group_vars and host_vars.
import { dirname, join } from 'node:path';
import { isMapping } from '../yaml-documents.ts';
import type { SourceTree } from './source-tree.ts';

type Variables = Readonly<Record<string, unknown>>;

export interface InventoryHost {
  readonly name: string;
  /** The groups that list the host itself, followed by their parents. */
  readonly groups: readonly { readonly name: string; readonly children: readonly string[] }[];
  readonly variables: Variables;
}

export interface AnsibleInventory {
  readonly path: string;
  readonly hosts: readonly InventoryHost[];
  /** The files of group_vars and host_vars that Ansible reads for these hosts. */
  readonly variableFiles: readonly string[];
}

interface Group {
  readonly hosts: Set<string>;
  readonly children: Set<string>;
  variables: Variables;
}

const MAX_HOSTS_OF_PATTERN = 5000;
const HOST_PATTERN = /^(?:[\w.-]|\[(?:\d+:\d+|[a-z]:[a-z])(?::\d+)?\])+(?::\d+)?$/i;

class Groups {
  readonly all = new Map<string, Group>();
  readonly hosts = new Map<string, Variables>();

  get(name: string): Group {
    const group = this.all.get(name) ?? { hosts: new Set(), children: new Set(), variables: {} };
    this.all.set(name, group);
    return group;
  }

  /** Returns false if the pattern is no host. */
  add(group: string, pattern: string, variables: Variables): boolean {
    const names = HOST_PATTERN.test(pattern) ? expandRanges(pattern.replace(/:\d+$/, '')) : [];
    for (const name of names) {
      this.get(group).hosts.add(name);
      this.hosts.set(name, { ...this.hosts.get(name), ...variables });
    }
    return names.length > 0;
  }

  parentsOf(child: string): readonly string[] {
    return [...this.all].flatMap(([name, { children }]) => (children.has(child) ? name : []));
  }

  /** The length of the longest way from `all`. Deeper groups override the variables of their parents. */
  depthOf(name: string, below: readonly string[] = []): number {
    if (name === 'all' || below.includes(name) || below.length > 8) return 0;
    return 1 + Math.max(0, ...this.parentsOf(name).map((parent) => this.depthOf(parent, [...below, name])));
  }
}

/** Expands cp[01:03], cp-[a:c] and cp[1:5:2]. */
function expandRanges(pattern: string): readonly string[] {
  const [, before, from = '', to = '', step = '1', after = ''] =
    /^(.*?)\[(\w+):(\w+)(?::(\d+))?\](.*)$/.exec(pattern) ?? [];
  if (before === undefined) return [pattern];
  const isNumber = /^\d/.test(from);
  const [first = 0, last = 0] = [from, to].map((one) => (isNumber ? Number(one) : (one.codePointAt(0) ?? 0)));
  const length = Math.floor((last - first) / Number(step)) + 1;
  const endings = expandRanges(after);
  if (!(length > 0 && length * endings.length <= MAX_HOSTS_OF_PATTERN)) return [];
  return Array.from({ length }, (_, index) => first + index * Number(step))
    .map((at) =>
      isNumber ? String(at).padStart(from.startsWith('0') ? from.length : 1, '0') : String.fromCodePoint(at),
    )
    .flatMap((middle) => endings.map((ending) => `${before}${middle}${ending}`));
}

function unquote(text: string): string {
  return text.trim().replace(/^(["'])(.*)\1$/, '$2');
}

function readIni(text: string, groups: Groups): boolean {
  let [group, kind] = ['ungrouped', 'hosts'];
  for (const line of text.split('\n').map((one) => one.trim())) {
    if (/^([#;]|$)/.test(line)) continue;
    const header = /^\[([^\s:\]]+)(?::(vars|children))?\]\s*([#;].*)?$/.exec(line);
    const words = line.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
    const comment = words.findIndex((word) => word.startsWith('#'));
    const [first = '', ...rest] = comment < 0 ? words : words.slice(0, comment);
    const pairs = (texts: readonly string[]): Variables =>
      Object.fromEntries(
        texts.map((one) => [one.split('=', 1)[0]?.trim() ?? '', unquote(one.slice(one.indexOf('=') + 1))]),
      );
    if (header) [group, kind] = [header[1] ?? '', header[2] ?? 'hosts'];
    else if (kind === 'children') groups.get(group).children.add(first);
    else if (kind === 'vars')
      groups.get(group).variables = { ...groups.get(group).variables, ...pairs([line]) };
    else if (!rest.every((word) => word.includes('=')) || !groups.add(group, first, pairs(rest)))
      return false;
  }
  return true;
}

function readYaml(value: unknown, groups: Groups): boolean {
  if (!isMapping(value)) return value === null || value === undefined;
  return Object.entries(value).every(([name, group]) => {
    if (!isMapping(group)) return group === null;
    const { hosts, children, vars, ...others } = group;
    const own = groups.get(name);
    if (isMapping(vars)) own.variables = { ...own.variables, ...vars };
    for (const child of isMapping(children) ? Object.keys(children) : []) own.children.add(child);
    const listed = typeof hosts === 'string' ? { [hosts]: null } : (hosts ?? {});
    return (
      Object.keys(others).length === 0 &&
      isMapping(listed) &&
      Object.entries(listed).every(([pattern, one]) =>
        groups.add(name, pattern, isMapping(one) ? one : {}),
      ) &&
      readYaml(children, groups)
    );
  });
}

/**
 * Returns undefined unless the path is a static inventory with hosts. Scripts and plugins are never run.
 * @param path a file, or a folder whose files are merged
 * @param playbookFolder Ansible also reads the group_vars and host_vars beside the playbook
 */
export function readInventory(
  tree: SourceTree,
  path: string,
  playbookFolder?: string,
): AnsibleInventory | undefined {
  const isFile = tree.text(path) !== undefined;
  const files = isFile ? [path] : tree.below(path).filter((one) => !/(^|\/)(group|host)_vars\//.test(one));
  const read = (file: string, into: Groups): boolean =>
    !tree.text(file)?.startsWith('#!') &&
    (isMapping(tree.yaml(file)) ? readYaml(tree.yaml(file), into) : readIni(tree.text(file) ?? '', into));
  const groups = new Groups();
  for (const file of files.toSorted()) if (read(file, new Groups())) read(file, groups);
  if (groups.hosts.size === 0) return undefined;
  const folders = [...new Set([isFile ? dirname(path) : path, playbookFolder ?? []].flat())];
  const candidates = tree.paths.filter((one) => /(^|\/)(group|host)_vars\//.test(one)).toSorted();
  const variableFiles = new Set<string>();
  const fromFiles = (kind: string, names: readonly string[]): readonly unknown[] =>
    folders
      .flatMap((folder) => names.map((name) => join(folder, kind, name)))
      .flatMap((base) =>
        candidates.filter(
          (one) => one.startsWith(base) && /^(\.ya?ml|\.json|\/.*)?$/.test(one.slice(base.length)),
        ),
      )
      .map((file) => (variableFiles.add(file), tree.yaml(file)));
  const hosts = [...groups.hosts].map(([name, own]) => {
    const member = new Set([...groups.all].flatMap(([group, one]) => (one.hosts.has(name) ? group : [])));
    for (const group of member) for (const parent of groups.parentsOf(group)) member.add(parent);
    member.delete('all');
    const ordered = [...member].sort().sort((one, other) => groups.depthOf(one) - groups.depthOf(other));
    const layers = [
      ...['all', ...ordered].map((group) => groups.get(group).variables),
      ...fromFiles('group_vars', ['all']),
      ...fromFiles('group_vars', ordered),
      own,
      ...fromFiles('host_vars', [name]),
    ];
    return {
      name,
      groups: [...member].map((group) => ({ name: group, children: [...groups.get(group).children] })),
      variables: Object.fromEntries(layers.filter(isMapping).flatMap((one) => Object.entries(one))),
    };
  });
  return { path, hosts, variableFiles: [...variableFiles] };
}
