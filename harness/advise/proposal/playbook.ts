// Finds the playbooks that install the cluster, and the commands that run them.
import { basename, dirname, join, relative } from 'node:path';
import { FILL_IN } from '../../config/open-values.ts';
import { isMapping } from '../../config/yaml-documents.ts';
import { shellQuote } from '../../hosts/host.ts';
import { CREATES_CLUSTER_PATTERN, findMachineMaker, SERVES_ENDPOINT_PATTERN } from './installer.ts';
import type { AnsiblePlace, Inventory } from './inventory.ts';
import type { ProposedCommand } from './render.ts';
import type { SourceTree } from './source-tree.ts';

export interface Playbook {
  readonly path: string;
  /** The playbook, and the files and roles that it names, directly or not. */
  readonly files: readonly string[];
}

export interface PlaybookChoice {
  /** In their order. Empty unless the choice is evident. */
  readonly chosen: readonly Playbook[];
  /** The playbooks that no other one imports. */
  readonly candidates: readonly Playbook[];
}

const OTHER_JOB_PATTERN =
  /(^|[^a-z])(reset|uninstall|destroy|teardown|clean(up)?|remove|delete|upgrade|update|renew|rotate|backup|restore|recover(y)?|rejoin|replace|add|scale|only|test)([^a-z]|$)/i;
const ENTRY_NAME_PATTERN = /^(site|main|playbook|cluster)\.ya?ml$/;
const USUAL_VARIABLES = ['HOME', 'USER', 'PWD', 'PATH', 'LANG', 'KUBECONFIG'];

function isPlaybook(tree: SourceTree, path: string): boolean {
  if (!/\.ya?ml$/.test(path) || !/^[- {]*(hosts|include|[\w.]*import_playbook) ?:/m.test(tree.code(path)))
    return false;
  const plays = tree.yaml(path);
  return (
    Array.isArray(plays) &&
    plays.some(
      (play) =>
        isMapping(play) && Object.keys(play).some((key) => /^(hosts|include)$|import_playbook$/.test(key)),
    )
  );
}

/** Returns the roles and the files that plays, tasks or the dependencies of a role name. The text of a message names none. */
function namesIn(value: unknown, key = ''): readonly (readonly ['role' | 'file', string])[] {
  if (/^(name|msg|fail_msg|success_msg|prompt)$|(^|\.)(debug|fail|pause)$/.test(key)) return [];
  if (/^(roles|dependencies)$|(include|import)_role$/.test(key))
    return [value].flat().flatMap((role) => {
      const name = isMapping(role) ? (role['role'] ?? role['name']) : role;
      return typeof name === 'string' ? [['role', name.replace(/^name=|\s.*/g, '')] as const] : [];
    });
  if (typeof value === 'string')
    return [...value.matchAll(/(?<![\w./-])[\w./-]+\.(ya?ml|j2|sh|cfg|conf)\b/g)].map(([name]) => [
      'file',
      name,
    ]);
  if (Array.isArray(value)) return value.flatMap((one) => namesIn(one));
  return Object.entries(isMapping(value) ? value : {}).flatMap(([name, one]) => namesIn(one, name));
}

export function readPlaybook(tree: SourceTree, path: string): Playbook {
  const [files, roles] = [new Set([path]), new Set<string>()];
  for (const file of files) {
    if (!/\.ya?ml$/.test(file) || /(^|\/)(files|templates)\//.test(file)) continue;
    // In a role, only another role leads to further files.
    const isInRole = /(^|\/)roles\//.test(file);
    if (isInRole && !/_role\b|^dependencies:/m.test(tree.code(file))) continue;
    for (const [kind, name] of namesIn(tree.yaml(file))) {
      if (kind === 'file')
        for (const folder of [file, path].flatMap((one) =>
          ['', 'templates', 'files'].map((below) => join(dirname(one), below)),
        )) {
          if (tree.has(join(folder, name))) files.add(join(folder, name));
        }
      else if (!roles.has(name)) {
        roles.add(name);
        for (const one of tree.paths)
          if (`/${one}`.includes(`/roles/${name}/`) || one.startsWith(`${join(dirname(file), name)}/`))
            files.add(one);
      }
    }
  }
  return { path, files: [...files] };
}

/** Chooses only if no other playbook is as likely to be the whole installer. */
export function choosePlaybooks(tree: SourceTree): PlaybookChoice {
  // All playbooks may share one role with the defaults of every other role.
  const has = ({ files }: Playbook, pattern: RegExp): boolean =>
    files.some((file) => !/(^|\/)(defaults|vars)\//.test(file) && pattern.test(tree.code(file)));
  const all = tree.paths
    .filter(
      (path) =>
        !OTHER_JOB_PATTERN.test(basename(path)) &&
        !/(^|\/)(roles|tasks)\//.test(path) &&
        isPlaybook(tree, path),
    )
    .map((path) => readPlaybook(tree, path));
  const depth = ({ path }: Playbook): number => path.split('/').length;
  // A playbook in a subfolder that imports the top one with a usual name is a runbook.
  const hides = (other: Playbook, one: Playbook): boolean =>
    other.files.length > one.files.length &&
    other.files.includes(one.path) &&
    !(depth(other) > depth(one) && ENTRY_NAME_PATTERN.test(basename(one.path)));
  const roots = all.filter((one) => !all.some((other) => hides(other, one)));
  const creating = roots.filter((one) => has(one, CREATES_CLUSTER_PATTERN));
  const serving = roots.filter((one) => has(one, SERVES_ENDPOINT_PATTERN));
  const whole = (creating.length > 0 ? creating : serving).filter(
    (one) => serving.length === 0 || serving.includes(one),
  );
  const usual = whole.filter(
    (one) =>
      ENTRY_NAME_PATTERN.test(basename(one.path)) &&
      roots.every(
        (other) => depth(other) > depth(one) || basename(other.path) !== basename(one.path) || other === one,
      ),
  );
  const top = usual.filter((one) => depth(one) === Math.min(...usual.map(depth)));
  // Only a playbook that imports the others, or has a usual name, is known to need no other one before it.
  const importing = whole.filter(({ files }) => all.filter(({ path }) => files.includes(path)).length > 2);
  const chosen = [roots, top, importing].find(({ length }) => length === 1) ?? [];
  const relevant = [...chosen, ...creating, ...serving];
  return {
    chosen,
    candidates: roots.filter(
      (one) => relevant.length === 0 || relevant.some(({ path }) => dirname(path) === dirname(one.path)),
    ),
  };
}

/** Ansible reads ansible.cfg only from the current folder. */
export function placeOf(tree: SourceTree, { chosen, candidates }: PlaybookChoice): AnsiblePlace {
  const playbooks = chosen.length > 0 ? chosen : candidates;
  const config = tree.paths.findLast(
    (path) =>
      basename(path) === 'ansible.cfg' &&
      playbooks.every((one) => !relative(dirname(path), one.path).startsWith('..')),
  );
  return { folder: dirname(config ?? '.'), playbookFolder: dirname(playbooks[0]?.path ?? '.') };
}

/** Installs the Ansible, roles and collections that the repository asks for. */
export function requirementCommands(
  tree: SourceTree,
  { folder, playbookFolder }: AnsiblePlace,
): readonly ProposedCommand[] {
  const folders = [...new Set([playbookFolder, folder, '.'])];
  const existing = (names: readonly string[]): readonly string[] =>
    folders
      .flatMap((one) => names.map((name) => join(one, name)))
      .filter((path) => tree.has(path) && /\w/.test(tree.code(path)));
  const ofGalaxy = ['', 'roles/', 'collections/'].flatMap((below) => [
    `${below}requirements.yml`,
    `${below}requirements.yaml`,
  ]);
  return [
    ...existing(['requirements.txt'])
      .slice(0, 1)
      .map((path) => `pip install -r ${shellQuote([path])}`),
    ...existing(ofGalaxy).map((path) =>
      inFolder(folder, `ansible-galaxy install -r ${shellQuote([relative(folder, path)])}`),
    ),
  ].map((run) => ({ run, comments: [] }));
}

const inFolder = (folder: string, run: string): string =>
  folder === '.' ? run : `cd ${shellQuote([folder])} && ${run}`;

/** Returns the variables that the files take from the environment without a default, and the files that Git ignores. */
export function passedToAnsible(tree: SourceTree, files: readonly string[]): readonly string[] {
  const lookups = files.flatMap((file) => [
    ...tree
      .code(file)
      .matchAll(
        /lookup\(\s*["'](?:ansible\.builtin\.)?env["']\s*,\s*["']([A-Z_][A-Z\d_]*)["']\s*\)(?!\s*(?:\|\s*d|or\b))/g,
      ),
  ]);
  return [
    ...new Set([
      ...lookups.flatMap(([, name = '']) =>
        USUAL_VARIABLES.includes(name) || /PROXY$/.test(name) ? [] : name,
      ),
      ...files.filter((file) => tree.entry(file).isIgnored),
    ]),
  ];
}

/** The instructions of a repository tell whether its playbook needs --become. */
function isRunWithBecome(tree: SourceTree, { path }: Playbook): boolean {
  return tree.allPaths
    .filter((one) => /(README[^/]*|Makefile|\.md|\.sh)$/i.test(one) && !tree.entry(one).isIgnored)
    .flatMap(
      (one) =>
        tree
          .text(one)
          ?.replaceAll('\\\n', ' ')
          .match(/ansible-playbook .*/g) ?? [],
    )
    .some((line) => line.includes(basename(path)) && /\s(-b|--become)(\s|$)/.test(line));
}

/**
 * @param inventory the inventory, or else the reason why none was chosen
 * @param leftOut the hosts of the inventory that the lab lacks
 */
export function playbookCommand(
  tree: SourceTree,
  choice: PlaybookChoice,
  inventory: Inventory | string,
  leftOut: readonly string[] = [],
): ProposedCommand {
  const { chosen, candidates } = choice;
  const { folder } = placeOf(tree, choice);
  const word = (path: string): string => shellQuote([relative(folder, path) || '.']);
  const own = typeof inventory === 'string' ? undefined : inventory;
  const files = [
    ...(chosen.length > 0 ? chosen : candidates).flatMap((one) => one.files),
    ...(own?.files ?? []),
    ...(own?.sources.filter((path) => tree.has(path)) ?? []),
  ];
  const encrypted = files.find((file) => tree.code(file).includes('$ANSIBLE_VAULT;'));
  const password = configuredPasswordFile(tree, folder);
  const needsPassword = encrypted !== undefined && password === undefined;
  const maker = findMachineMaker(
    tree,
    chosen.flatMap((one) => one.files),
  );
  const isOpen = chosen.length === 0 || maker !== undefined;
  const others = candidates
    .filter((one) => isOpen || !chosen.includes(one))
    .map(({ path }) => relative(folder, path));
  const words = [
    'ansible-playbook',
    ...(own?.isConfigured ? [] : ['-i', own?.sources.map(word).join(' -i ') ?? FILL_IN]),
    ...(chosen.some((one) => isRunWithBecome(tree, one)) ? ['--become'] : []),
    ...(leftOut.length > 0
      ? ['--limit', shellQuote([['all', 'localhost', ...leftOut.map((name) => `!${name}`)].join()])]
      : []),
    ...(needsPassword ? ['--vault-password-file', FILL_IN] : []),
    ...(isOpen ? [FILL_IN] : chosen.map(({ path }) => word(path))),
  ];
  const isThere = password?.startsWith('~') === true || tree.has(password ?? '');
  return {
    run: inFolder(folder, words.join(' ')),
    with: [
      ...passedToAnsible(tree, files),
      ...(needsPassword ? [FILL_IN] : password === undefined ? [] : [isThere ? password : FILL_IN]),
    ],
    comments: [
      ...(typeof inventory === 'string' ? [inventory] : []),
      ...(needsPassword ? [`${encrypted} is encrypted: name the file with its password`] : []),
      ...(password !== undefined && !isThere
        ? [`ansible.cfg names the password file ${password}: create it, and name it here`]
        : []),
      ...(maker === undefined
        ? []
        : [`${maker} creates machines, and a lab brings its own: name only what installs on them`]),
      ...(isOpen
        ? [`name the playbooks in their order${others.length > 0 ? `; found ${others.join(', ')}` : ''}`]
        : []),
      ...(!isOpen && others.length > 0 ? [`not run: ${others.join(', ')}`] : []),
    ],
  };
}

function configuredPasswordFile(tree: SourceTree, folder: string): string | undefined {
  const [, path] =
    /^vault_password_file\s*[=:]\s*([^\s;]+)/m.exec(tree.code(join(folder, 'ansible.cfg'))) ?? [];
  return path === undefined || path.startsWith('~') ? path : join(folder, path);
}
