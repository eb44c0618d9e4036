// Asks Ansible about the files that may be inventories, and chooses the one of the cluster if that is evident.
import { dirname, posix, relative } from 'node:path';
import { z } from 'zod';
import { UsageError } from '../../util/errors.ts';
import { partOfHost } from './parts.ts';
import { FOLDER_IN_READER, MAX_HOSTS, type Reader, tooManyHostsError } from './reader.ts';
import type { SourceTree } from './source-tree.ts';

const answerSchema = z.array(
  z.object({
    isTooLarge: z.boolean().optional(),
    sources: z.array(z.string()).default([]),
    hosts: z
      .array(
        z.object({
          name: z.string(),
          groups: z.array(z.string()),
          variables: z.record(z.string(), z.unknown()),
        }),
      )
      .default([]),
    files: z.array(z.string()).default([]),
    warnings: z.array(z.string()).default([]),
  }),
);

export type InventoryHost = z.infer<typeof answerSchema>[number]['hosts'][number];

export interface Inventory {
  /** The files or folders, from the root of the repository. */
  readonly sources: readonly string[];
  /** Set if ansible.cfg names the sources. */
  readonly isConfigured: boolean;
  readonly hosts: readonly InventoryHost[];
  /** The files that Ansible has read for it, with those of variables. */
  readonly files: readonly string[];
  readonly warnings: readonly string[];
}

export interface InventoryChoice {
  readonly chosen?: Inventory | undefined;
  readonly candidates: readonly Inventory[];
  /** Why files that look like inventories are none. */
  readonly problems: readonly string[];
}

export interface AnsiblePlace {
  /** The folder in which Ansible runs. */
  readonly folder: string;
  readonly playbookFolder: string;
}

const INVENTORY_PATH_PATTERN =
  /inventor(y|ies)|(^|\/|[._-])hosts?([._-][^/]*)?$|(^|\/)hosts\/|\.(ini|inv)$|(^|\/)(prod(uction)?|staging)(\.ya?ml)?$/i;
const NO_INVENTORY_PATTERN =
  /(^|\/)(roles|group_vars|host_vars|molecule|tests?|docs?|files|templates|\.[^/]+)\/|(^|\/)(tox|pytest)\.ini$|\.(j2|tm?pl|tftpl|toml|tf|md|bak|orig|cfg|conf|png|rb)$/;
const INVENTORY_ENDING_PATTERN =
  /(^|\/)[^./]+(\.[\w-]+)*\.(ini|inv|txt|ya?ml|json|py|sh|example|sample|dist|prod\w*|dev|local)$|(^|\/)[^./]+$/;
const SAMPLE_PATTERN = /example|sample|\.dist\b|template/i;
const MAX_CANDIDATES = 40;

export const nameOfInventory = ({ sources }: Inventory): string => sources.join(',');
export const isSample = (inventory: Inventory): boolean => SAMPLE_PATTERN.test(nameOfInventory(inventory));
const mastersOf = ({ hosts }: Inventory): readonly InventoryHost[] =>
  hosts.filter((host) => partOfHost(host).includes('master'));

/** Only an executable script is an inventory, and a list in YAML is a playbook. A large executable is a program, such as terraform-inventory. */
export function findInventoryPaths(tree: SourceTree): readonly string[] {
  const looksRight = (path: string): boolean => {
    const { isOversized, isExecutable = false } = tree.entry(path);
    if (isOversized) return !isExecutable;
    return /\.(py|sh)$/.test(path)
      ? isExecutable && tree.code(path).includes('--list')
      : !/^- /m.test(tree.code(path)) &&
          !/^\s*(127\.0\.0\.1|[\d.]+)\s+[a-z][\w.-]*(\s+[a-z][\w.-]*)*\s*$/im.test(tree.code(path));
  };
  const hasHosts = (path: string): boolean =>
    /^[^#\n]*\bansible_(ssh_)?host\s*[=:]/m.test(tree.code(path)) && !/\.(sh|py)$|Vagrantfile/.test(path);
  return tree.allPaths
    .filter(
      (path) =>
        !NO_INVENTORY_PATTERN.test(path) &&
        INVENTORY_ENDING_PATTERN.test(path) &&
        tree.entry(path).link === undefined &&
        (INVENTORY_PATH_PATTERN.test(path) || hasHosts(path)) &&
        looksRight(path),
    )
    .slice(0, MAX_CANDIDATES);
}

/** @param paths the empty path stands for the inventory of ansible.cfg */
async function listInventories(
  reader: Reader,
  paths: readonly string[],
  { folder, playbookFolder }: AnsiblePlace,
): Promise<readonly Inventory[]> {
  const inReader = (path: string): string => posix.join(FOLDER_IN_READER, path);
  const inRepository = (all: readonly string[]): string[] =>
    all.flatMap((path) => (path.startsWith(FOLDER_IN_READER) ? posix.relative(FOLDER_IN_READER, path) : []));
  const { value, errors } = await reader({
    folder,
    argv: ['python3', '/opt/holdfast/list-inventories.py'],
    stdin: JSON.stringify({
      sources: paths.map((path) => path && inReader(path)),
      playbookFolder: inReader(playbookFolder),
      maxHosts: MAX_HOSTS,
    }),
    subject: `Ansible's listing of ${paths.filter(Boolean).join(', ') || 'the inventory'}`,
  });
  const answers = answerSchema.parse(value ?? paths.map(() => ({ warnings: [errors] })));
  return answers.map(({ isTooLarge, sources, hosts, files, warnings }, index) => {
    const path = paths[index] ?? '';
    if (isTooLarge) throw tooManyHostsError(path || `the inventory of ${posix.join(folder, 'ansible.cfg')}`);
    // Each parser that does not fit complains. The last complaint with a line, or else the last one, is about the file's own format.
    const texts = warnings.filter(
      (text) => !/Unable to parse|No inventory was parsed|Invalid characters were found/.test(text),
    );
    const telling =
      hosts.length > 0
        ? texts
        : [
            texts.find((text) =>
              text.includes(/\.ya?ml$/.test(path) ? 'with yaml plugin' : 'with ini plugin'),
            ) ??
              texts.at(-1) ??
              [],
          ].flat();
    return {
      sources: path === '' ? inRepository(sources) : [path],
      isConfigured: path === '',
      hosts,
      files: inRepository(files),
      warnings: telling
        .map(withoutQuotedValues)
        .map((text) => (text.startsWith(path) && path !== '' ? text : `${path || 'the inventory'}: ${text}`)),
    };
  });
}

/** Ansible quotes the line that it cannot read, which may hold a password. */
function withoutQuotedValues(text: string): string {
  return text
    .replaceAll(`${FOLDER_IN_READER}/`, '')
    .replace(/^\s*\* Failed to parse \S+ with \w+ plugin: /, '')
    .replace(/\s*(got:|definition '|The offending line|, but got)[^]*/, '')
    .replace(/,$/, '')
    .replaceAll(/\s+/g, ' ')
    .slice(0, 200);
}

/** Files of one folder are parts of one inventory if they share no host, and only one has control-plane nodes. */
function foldersOfParts(all: readonly Inventory[]): readonly string[] {
  const folderOf = ({ sources: [path = ''] }: Inventory): string => dirname(path);
  return [...new Set(all.map(folderOf))].filter((folder) => {
    const parts = all.filter((one) => folderOf(one) === folder);
    const names = parts.flatMap(({ hosts }) => hosts.map(({ name }) => name));
    return (
      /inventor|hosts/i.test(folder) &&
      parts.length > 1 &&
      new Set(names).size === names.length &&
      parts.filter((one) => mastersOf(one).length > 0).length === 1
    );
  });
}

function evidentAmong(candidates: readonly Inventory[]): Inventory | undefined {
  const tests: readonly ((one: Inventory) => boolean)[] = [
    (one) => !isSample(one),
    (one) => mastersOf(one).length > 0,
    // holdfast tests control planes of several nodes.
    (one) => mastersOf(one).length > 1,
    (one) => /prod/i.test(nameOfInventory(one)),
    (one) => one.isConfigured,
  ];
  const [only, another] = tests.reduce(
    (left, test) => (left.some(test) ? left.filter(test) : left),
    candidates,
  );
  return another ? undefined : only;
}

/** @throws UsageError if the inventory that the user named has no hosts, or if one is too large */
export async function chooseInventory(
  tree: SourceTree,
  reader: Reader,
  place: AnsiblePlace,
  named?: string,
): Promise<InventoryChoice> {
  const hasConfig = /^inventory\s*[=:]/m.test(tree.code(posix.join(place.folder, 'ansible.cfg')));
  const paths = named === undefined ? [...(hasConfig ? [''] : []), ...findInventoryPaths(tree)] : [named];
  const oversized = paths.find((path) => tree.entry(path).isOversized);
  if (oversized !== undefined) throw tooManyHostsError(oversized);
  const listed = paths.length === 0 ? [] : await listInventories(reader, paths, place);
  const hasHosts = ({ hosts }: Inventory): boolean =>
    hosts.some((host) => !partOfHost(host).includes('control machine'));
  const problems = listed.flatMap((one) => (hasHosts(one) ? [] : one.warnings));
  if (named !== undefined && !listed.some(hasHosts))
    throw new UsageError([`--inventory: Ansible finds no hosts in ${named}`, ...problems].join('\n'), {
      hint: 'name an inventory or a Vagrantfile in this folder; save one that needs the network with ansible-inventory --list --yaml',
    });
  const configured = listed.find((one) => one.isConfigured && hasHosts(one));
  const isWithin = (one: Inventory, sources: readonly string[] = []): boolean =>
    !one.isConfigured && sources.some((source) => !relative(source, one.sources[0] ?? '').startsWith('..'));
  const single = listed.filter((one) => hasHosts(one) && !isWithin(one, configured?.sources));
  const folders = named === undefined ? foldersOfParts(single.filter((one) => !one.isConfigured)) : [];
  const merged = folders.length === 0 ? [] : await listInventories(reader, folders, place);
  const candidates = [...single.filter((one) => !isWithin(one, folders)), ...merged.filter(hasHosts)];
  return { chosen: evidentAmong(candidates), candidates, problems };
}
