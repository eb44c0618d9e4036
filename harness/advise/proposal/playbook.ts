// Finds the playbook that installs the cluster, and the command that runs it.
import { basename, dirname, join, relative } from 'node:path';
import { FILL_IN } from '../../config/open-values.ts';
import type { SourceTree } from '../../config/repository/source-tree.ts';
import { isMapping } from '../../config/yaml-documents.ts';
import { shellQuote } from '../../hosts/host.ts';
import type { ProposedCommand } from './render.ts';

export interface Playbook {
  readonly path: string;
  /** The playbook, and the files and roles that it names, directly or not. */
  readonly files: readonly string[];
}

export interface PlaybookChoice {
  readonly chosen?: Playbook | undefined;
  /** The playbooks that no other one imports. Empty if none of them runs kubeadm, or sets up a VIP or a balancer. */
  readonly candidates: readonly Playbook[];
}

const OTHER_JOB_PATTERN =
  /(^|[^a-z])(reset|uninstall|destroy|teardown|clean(up)?|remove|delete|upgrade|update|renew|rotate|backup|restore|recover(y)?|rejoin|add|scale|only|test)([^a-z]|$)/i;
const ENTRY_NAMES = [/^site\./, /^(main|playbook)\./, /cluster|install|deploy|setup/];
const KUBEADM_PATTERN = /kubeadm\b[^\n]{0,40}\s+init\b/;
const VIP_PATTERN = /keepalived|kube-vip|haproxy/;

export function runsKubeadm(text: string): boolean {
  return KUBEADM_PATTERN.test(text);
}

function isPlaybook(tree: SourceTree, path: string): boolean {
  if (!/\.ya?ml$/.test(path) || !/^[- ]*(hosts|[\w.]*import_playbook):/m.test(tree.code(path))) return false;
  const plays = tree.yaml(path);
  return (
    Array.isArray(plays) &&
    plays.some(
      (play) => isMapping(play) && Object.keys(play).some((key) => /^hosts$|import_playbook$/.test(key)),
    )
  );
}

/** Returns the roles that plays, tasks or the dependencies of a role name. */
function rolesNamedIn(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value.flatMap(rolesNamedIn);
  return Object.entries(isMapping(value) ? value : {}).flatMap(([key, one]) =>
    /^(roles|dependencies)$|(include|import)_role$/.test(key)
      ? [one].flat().map((role) => (isMapping(role) ? (role['role'] ?? role['name']) : role))
      : rolesNamedIn(one),
  );
}

export function readPlaybook(tree: SourceTree, path: string): Playbook {
  const known = new Set(tree.paths);
  const files = new Set([path]);
  for (const file of files) {
    if (!/\.ya?ml$/.test(file) || /(^|\/)(files|templates)\//.test(file)) continue;
    for (const [named] of tree.code(file).matchAll(/(?<![\w./-])[\w./-]+\.(ya?ml|j2|sh|cfg|conf)\b/g))
      for (const folder of [file, path].flatMap((one) =>
        ['', 'templates', 'files'].map((below) => join(dirname(one), below)),
      ))
        if (known.has(join(folder, named))) files.add(join(folder, named));
    for (const role of rolesNamedIn(tree.yaml(file)).filter((one) => typeof one === 'string'))
      for (const one of tree.paths)
        if (`/${one}`.includes(`/roles/${role}/`) || one.startsWith(`${join(dirname(path), role)}/`))
          files.add(one);
  }
  return { path, files: [...files] };
}

/** Chooses a playbook only if no other one is as likely to be the whole installer. */
export function choosePlaybook(tree: SourceTree): PlaybookChoice {
  // All playbooks may share one role with the defaults of every other role.
  const has = ({ files }: Playbook, pattern: RegExp): boolean =>
    files.some((file) => !/(^|\/)(defaults|vars)\//.test(file) && pattern.test(tree.code(file)));
  const all = tree.paths
    .filter(
      (path) =>
        !OTHER_JOB_PATTERN.test(basename(path)) && !/(^|\/)roles\//.test(path) && isPlaybook(tree, path),
    )
    .map((path) => readPlaybook(tree, path));
  const candidates = all.filter(
    (one) => !all.some((other) => other.files.length > one.files.length && other.files.includes(one.path)),
  );
  const relevant = candidates.filter((one) => has(one, KUBEADM_PATTERN) || has(one, VIP_PATTERN));
  if (relevant.length === 0) return { candidates: [] };
  const complete = relevant.filter((one) => has(one, KUBEADM_PATTERN) && has(one, VIP_PATTERN));
  // Several playbooks with one name, each in a folder of its own, are steps.
  const isUnique = ({ path }: Playbook): boolean =>
    candidates.filter((one) => basename(one.path) === basename(path)).length === 1;
  const usual = ENTRY_NAMES.map((name) =>
    complete.filter((one) => name.test(basename(one.path)) && isUnique(one)),
  );
  const [chosen] = [...usual, candidates].find(({ length }) => length === 1) ?? [];
  return { chosen, candidates };
}

/** Returns a setting of this ansible.cfg that is a path, relative to the repository. */
export function pathInAnsibleConfig(tree: SourceTree, config: string, key: string): string | undefined {
  const [, value] = new RegExp(String.raw`^${key}\s*[=:]\s*([^\s;]+)`, 'm').exec(tree.code(config)) ?? [];
  return value === undefined || /^[~/]/.test(value) ? value : join(dirname(config), value).replace(/\/$/, '');
}

/** @param variableFiles the files of the inventory's variables, which may be encrypted too */
export function playbookCommand(
  tree: SourceTree,
  { chosen, candidates }: PlaybookChoice,
  inventory: string | undefined,
  variableFiles: readonly string[] = [],
): ProposedCommand {
  const playbooks = chosen ? [chosen] : candidates;
  // Ansible reads ansible.cfg only from the current folder.
  const config = tree.paths.findLast(
    (path) =>
      basename(path) === 'ansible.cfg' &&
      playbooks.every((one) => !relative(dirname(path), one.path).startsWith('..')),
  );
  const folder = dirname(config ?? '.');
  const word = (path: string | undefined): string =>
    path === undefined ? FILL_IN : shellQuote([relative(folder, path) || '.']);
  const encrypted = [...playbooks.flatMap(({ files }) => files), ...variableFiles].find((file) =>
    tree.code(file).includes('$ANSIBLE_VAULT;'),
  );
  const password = config && pathInAnsibleConfig(tree, config, 'vault_password_file');
  const vault = encrypted && !password ? ` --vault-password-file ${FILL_IN}` : '';
  const others = candidates.filter((one) => one !== chosen).map(({ path }) => relative(folder, path));
  return {
    run: `${folder === '.' ? '' : `cd ${shellQuote([folder])} && `}ansible-playbook -i ${word(inventory)}${vault} ${word(chosen?.path)}`,
    ...((password ?? encrypted) && { with: [password ?? FILL_IN] }),
    comments: [
      ...(inventory === undefined
        ? ['the repository has no static inventory with hosts: add one with the hosts above']
        : []),
      ...(vault ? [`${encrypted ?? ''} is encrypted: name the file with its password`] : []),
      ...(chosen
        ? []
        : [`name the playbooks in their order${others.length > 0 ? `; found ${others.join(', ')}` : ''}`]),
      ...(chosen && others.length > 0 ? [`left out: ${others.join(', ')}`] : []),
    ],
  };
}
