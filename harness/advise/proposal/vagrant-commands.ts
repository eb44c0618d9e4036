// Turns the provisioners and synced folders of a Vagrantfile into commands of a topology.
import { dirname, join, relative } from 'node:path';
import { FILL_IN } from '../../config/open-values.ts';
import { isMapping } from '../../config/yaml-documents.ts';
import { shellQuote } from '../../hosts/host.ts';
import type { ProposedHost } from './hosts.ts';
import { FOLDER_IN_READER } from './reader.ts';
import type { ProposedCommand } from './render.ts';
import { hasMark, MARK_PATTERN, markOf } from './secret-values.ts';
import type { SourceTree } from './source-tree.ts';
import type { Provisioner, Vagrantfile, VagrantMachine } from './vagrantfile.ts';

interface Step extends Omit<ProposedCommand, 'hosts'> {
  readonly isOnControlMachine?: true;
}

interface Context {
  readonly tree: SourceTree;
  readonly file: Vagrantfile;
  /** The host of each machine, in the same order. */
  readonly hosts: readonly ProposedHost[];
}

const INLINE_SCRIPT = '/tmp/vagrant-shell';
const GENERATED_INVENTORY = '/tmp/vagrant.ini';
/** These plugins write the names of the machines to /etc/hosts, which a lab resolves anyway. */
const NEEDLESS_PROVISIONERS = ['hosts', 'hostmanager'];

const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : value === null ? '' : JSON.stringify(value);
const entriesOf = (value: unknown): readonly [string, unknown][] =>
  Object.entries(isMapping(value) ? value : {});
const open = (comment: string): Step => ({ run: FILL_IN, comments: [comment] });
const forAnsible = (text: string): string => text.replaceAll(MARK_PATTERN, "{{ lookup('env', '$1') }}");

/** Returns one word for the shell, with a reference in place of each mark. */
function word(value: unknown): string {
  const parts = textOf(value).split(MARK_PATTERN);
  return (
    parts.map((part, index) => (index % 2 === 1 ? `"$${part}"` : part && shellQuote([part]))).join('') || "''"
  );
}

/** Returns the path from the root of the repository, or undefined if it leads elsewhere. */
function pathOf({ file }: Context, value: unknown): string | undefined {
  const text = textOf(value ?? null);
  const path = text.startsWith('/')
    ? relative(FOLDER_IN_READER, text) || '.'
    : join(dirname(file.path), text).replace(/(?<=.)\/$/, '');
  return /^(~|\.\.(\/|$))/.test(path) || text.startsWith('~') || hasMark(path) ? undefined : path;
}

function shellSteps(context: Context, { options, place }: Provisioner): readonly Step[] {
  const { env, args, inline, path, privileged, reboot } = options;
  const isRoot = privileged !== false;
  const variables = entriesOf(env).flatMap(([name, value]) =>
    isRoot && value === markOf(name) && markOf(name).includes(name) ? [] : `${name}=${word(value)}`,
  );
  // A single text of arguments is for the shell to split.
  const words = Array.isArray(args)
    ? args.map(word)
    : [textOf(args ?? null).replaceAll(MARK_PATTERN, '"$$$1"')].filter(Boolean);
  const local = pathOf(context, path);
  const script = typeof path === 'string' ? (context.tree.text(local ?? '') ?? '') : textOf(inline ?? null);
  // Vagrant makes a script executable, which the file in the repository need not be.
  const [, program = 'bash'] = /^#! *(?:\/usr)?(?:\/bin\/)?(?:env +)?(.*\S)/.exec(script) ?? [];
  const start = (file: string): string =>
    [
      'cd ~vagrant &&',
      ...(isRoot ? [] : ['sudo -Hu vagrant env']),
      ...variables,
      program,
      file,
      ...words,
    ].join(' ');
  const step = (run: string, files: readonly string[] = []): readonly Step[] => [
    { run, with: files, comments: [] },
    ...(reboot === true ? [{ run: 'reboot', comments: [] }] : []),
  ];
  if (typeof path === 'string' && /^https?:/.test(path))
    return step(`curl -fsSLo ${INLINE_SCRIPT} ${word(path)} && ${start(INLINE_SCRIPT)}`);
  if (typeof path === 'string')
    return local !== undefined && context.tree.has(local)
      ? step(start(`~-/${word(local)}`), [local])
      : [open(`${place} runs ${path}, which this folder lacks`)];
  if (script.trim() === '') return reboot === true ? step('').slice(1) : [];
  // Unlike a command of a lab, the script of Vagrant goes on after an error.
  if (start('') === 'cd ~vagrant && bash ' && !hasMark(script))
    return step(`cd ~vagrant && set +e${script.trim().includes('\n') ? '\n' : '; '}${script.trim()}`);
  const write = hasMark(script)
    ? `printf %s ${word(script)} > ${INLINE_SCRIPT}`
    : `cat > ${INLINE_SCRIPT} <<'END_OF_SCRIPT'\n${script.trimEnd()}\nEND_OF_SCRIPT`;
  return step(`${write}\n${start(INLINE_SCRIPT)}`);
}

function fileStep(context: Context, { options, place }: Provisioner): Step {
  const source = pathOf(context, options['source']);
  if (source === undefined || context.tree.below(source).length === 0)
    return open(`${place} copies ${textOf(options['source'])}, which this folder lacks`);
  const given = textOf(options['destination']).replace(/^(~|\$HOME)\/?/, '');
  const folderOrFile = given.startsWith('/') ? given : join('/home/vagrant', given);
  // As with scp, a source that ends with "/." gives its content, and a target that is a folder gets the source inside it.
  const from = textOf(options['source']).endsWith('/.') ? `${source}/.` : source;
  const parent = folderOrFile.endsWith('/') ? folderOrFile : dirname(folderOrFile);
  const run = `sudo -u vagrant mkdir -p ${word(parent)} && sudo -u vagrant cp -r ${word(from)} ${word(folderOrFile)}`;
  return { run, with: [source], comments: [] };
}

/** A lab has the folder of lab.yaml as /vagrant, on all hosts. */
function folderSteps(context: Context, { folders }: VagrantMachine): readonly Step[] {
  const root =
    pathOf(context, folders.find(({ guestpath }) => join(guestpath, '.') === '/vagrant')?.hostpath ?? '.') ??
    '.';
  return folders.flatMap(({ hostpath, guestpath }): Step | Step[] => {
    const [source, target] = [pathOf(context, hostpath), join(guestpath, '.').replace(/\/$/, '')];
    if (source === undefined)
      return open(`${context.file.path} shares ${hostpath} as ${target}, from outside this folder`);
    if (source === '.' && target === '/vagrant') return [];
    // Git keeps no empty folder.
    const create = `sudo -u vagrant mkdir -p ${word(source)}`;
    const isInPlace = target !== '/vagrant' && target === join('/vagrant', relative(root, source));
    const link = `mkdir -p ${word(dirname(target))} && ln -sfnT "$PWD"/${word(source)} ${word(target)}`;
    return { run: isInPlace ? create : `${create} && ${link}`, comments: ['a synced folder'] };
  });
}

/** Returns the inventory that Vagrant would generate. */
function generatedInventory({ file, hosts }: Context, { options }: Provisioner): string {
  const pairs = (value: unknown): readonly string[] =>
    isMapping(value)
      ? entriesOf(value).map(
          ([key, one]) => `${key}=${hasMark(textOf(one)) ? `"${textOf(one)}"` : textOf(one)}`,
        )
      : [value ?? []].flat().map(textOf);
  const ofHosts = Object.fromEntries(entriesOf(options['host_vars']));
  const names = file.machines.map(({ name }) => name);
  return forAnsible(
    [
      ...names.map((name, at) =>
        [name, `ansible_host=${hosts[at]?.name} ansible_user=vagrant`, ...pairs(ofHosts[name])].join(' '),
      ),
      ...entriesOf(options['groups']).flatMap(([group, members]) => [
        `[${group}]`,
        ...pairs(members).filter(
          (one) => /:(vars|children)$/.test(group) || names.includes(one) || one.includes('['),
        ),
      ]),
    ].join('\n'),
  );
}

function ansibleSteps(context: Context, provisioner: Provisioner, machine: VagrantMachine): readonly Step[] {
  const { options, place, type } = provisioner;
  const keys = ['playbook', 'inventory_path', 'config_file', 'vault_password_file', 'galaxy_role_file'];
  const given = [...keys, ...(typeof options['extra_vars'] === 'string' ? ['extra_vars'] : [])].filter(
    (key) => options[key],
  );
  const pathFor = (key: string): string | undefined =>
    options[key]
      ? pathOf(
          context,
          textOf(options[key])
            .replace(/^@/, '')
            .replace(type === 'ansible_local' ? /^\/vagrant\// : /^$/, ''),
        )
      : undefined;
  const missing = given.find((key) => context.tree.below(pathFor(key) ?? '..').length === 0);
  if (missing !== undefined)
    return [open(`${place} names ${textOf(options[missing])}, which this folder lacks`)];
  const flag = (name: string, value: unknown): readonly string[] =>
    value ? [name, word([value].flat().map(textOf).join(','))] : [];
  const { extra_vars: variables, limit, tags, skip_tags: skipped, become, raw_arguments: raw } = options;
  const config =
    pathFor('config_file') ??
    [join(dirname(context.file.path), 'ansible.cfg')].find(
      (path) => path.includes('/') && context.tree.has(path),
    );
  const command = [
    ...(config === undefined ? [] : [`ANSIBLE_CONFIG=${word(config)}`]),
    'ansible-playbook',
    ...flag('-i', pathFor('inventory_path') ?? GENERATED_INVENTORY),
    ...flag('--limit', limit ?? machine.name),
    ...(become === true ? ['--become'] : []),
    ...flag('--tags', tags),
    ...flag('--skip-tags', skipped),
    ...flag('--vault-password-file', pathFor('vault_password_file')),
    ...flag(
      '-e',
      isMapping(variables) ? forAnsible(JSON.stringify(variables)) : variables && `@${pathFor('extra_vars')}`,
    ),
    ...[raw ?? []].flat().map(word),
    word(pathFor('playbook')),
  ].join(' ');
  const runs = [
    ...(options['galaxy_role_file']
      ? [`ansible-galaxy install -r ${word(pathFor('galaxy_role_file'))}`]
      : []),
    ...(options['inventory_path']
      ? []
      : [`cat > ${GENERATED_INVENTORY} <<'END'\n${generatedInventory(context, provisioner)}\nEND`]),
    command,
  ];
  return runs.map((run) => ({
    run,
    with: run === command ? given.flatMap((key) => pathFor(key) ?? []) : [],
    comments: [],
    isOnControlMachine: true,
  }));
}

function translate(context: Context, provisioner: Provisioner, machine: VagrantMachine): readonly Step[] {
  const { type, place, isMoved } = provisioner;
  if (isMoved)
    return [open(`${place} runs before or after other provisioners: write its command where it belongs`)];
  if (type === 'shell') return shellSteps(context, provisioner);
  if (type === 'file') return [fileStep(context, provisioner)];
  if (type === 'ansible' || type === 'ansible_local') return ansibleSteps(context, provisioner, machine);
  if (type === 'reload') return [{ run: 'reboot', comments: [] }];
  return NEEDLESS_PROVISIONERS.includes(type)
    ? []
    : [open(`${place} has the provisioner ${type}: write its command, or remove this entry`)];
}

function stepsOf(context: Context, machine: VagrantMachine): readonly Step[] {
  const provisioning = machine.provisioners.flatMap((provisioner) => {
    const variables = [...JSON.stringify(provisioner.options).matchAll(MARK_PATTERN)].map(
      ([, name = '']) => name,
    );
    const steps = translate(context, provisioner, machine);
    const main = steps.findLast(({ run }) => run !== 'reboot' && run !== FILL_IN);
    return steps.map((step) => ({
      ...step,
      with: [
        ...new Set([
          ...(step === main ? variables : []),
          ...(step.with ?? []).filter((path) =>
            context.tree.below(path).some((one) => context.tree.entry(one).isIgnored),
          ),
        ]),
      ],
    }));
  });
  const triggers = machine.triggers.map((place) =>
    open(`${place ?? context.file.path} has a trigger: write its command, or remove this entry`),
  );
  return [...folderSteps(context, machine), ...provisioning, ...triggers];
}

/** What differs only in its line of the Vagrantfile is asked once, for all its hosts. */
function withoutRepeatedQuestions(all: readonly ProposedCommand[]): readonly ProposedCommand[] {
  const questionOf = ({ run, comments }: ProposedCommand): string | undefined =>
    run === FILL_IN ? comments.join().replace(/:\d+ /, ' ') : undefined;
  return all.flatMap((command) => {
    const same =
      questionOf(command) === undefined
        ? [command]
        : all.filter((one) => questionOf(one) === questionOf(command));
    if (same[0] !== command) return [];
    const hosts = [...new Set(same.flatMap((one) => one.hosts?.split(', ') ?? []))];
    return same.length === 1
      ? command
      : { ...command, hosts: hosts.includes('all') ? 'all' : hosts.join(', ') };
  });
}

/** Keeps Vagrant's order of the machines, except that the steps with which all machines start come first. */
export function vagrantCommands(context: Context): readonly ProposedCommand[] {
  const lists = context.file.machines.map((machine) => stepsOf(context, machine));
  const [first = []] = lists;
  const differing = first.findIndex((step, at) =>
    lists.some((list) => JSON.stringify(list[at]) !== JSON.stringify(step)),
  );
  const shared = differing < 0 ? first.length : differing;
  const batches = [{ steps: first.slice(0, shared), hosts: [...context.hosts] }];
  for (const [index, host] of context.hosts.entries()) {
    const steps = lists[index]?.slice(shared) ?? [];
    const last = batches.at(-1);
    if (index > 0 && JSON.stringify(last?.steps) === JSON.stringify(steps)) last?.hosts.push(host);
    else batches.push({ steps, hosts: [host] });
  }
  const all = batches.flatMap(({ steps, hosts }) => {
    const names = hosts.length === context.hosts.length ? 'all' : hosts.map(({ name }) => name).join(', ');
    return steps.map(({ isOnControlMachine, ...step }): ProposedCommand =>
      isOnControlMachine ? step : { ...step, hosts: names },
    );
  });
  // The generated inventory stays on the control machine until another one replaces it.
  const isInventory = ({ run }: ProposedCommand): boolean => run.startsWith(`cat > ${GENERATED_INVENTORY}`);
  return withoutRepeatedQuestions(all).filter(
    (one, index) => !isInventory(one) || all.slice(0, index).findLast(isInventory)?.run !== one.run,
  );
}
