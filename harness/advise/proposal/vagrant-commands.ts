// Turns the provisioners of a Vagrantfile into commands of a topology.
import { dirname, join } from 'node:path';
import { FILL_IN } from '../../config/open-values.ts';
import { toText, UNKNOWN, type Value } from '../../config/repository/ruby/values.ts';
import type { SourceTree } from '../../config/repository/source-tree.ts';
import type { Provisioner, Vagrantfile, VagrantMachine } from '../../config/repository/vagrantfile.ts';
import { shellQuote } from '../../hosts/host.ts';
import type { ProposedHost } from './hosts.ts';
import type { ProposedCommand } from './render.ts';

interface Step {
  readonly run: string;
  readonly isOnControlMachine?: true;
  readonly comments: readonly string[];
}

interface Context {
  readonly tree: SourceTree;
  readonly file: Vagrantfile;
  /** The host of each machine, in the same order. */
  readonly hosts: readonly ProposedHost[];
}

const GROUP_BY_ROLE = { master: 'masters', node: 'nodes', balancer: 'balancers', etcd: 'etcd' } as const;
const INLINE_SCRIPT = '/tmp/vagrant-shell';
const GENERATED_INVENTORY = '/tmp/vagrant.ini';

function textOf(value: Value): string {
  const text = toText(value);
  return text === UNKNOWN ? FILL_IN : text;
}

const quoted = (value: Value): string => shellQuote([textOf(value)]);

function pathOf({ file }: Context, value: Value | undefined): string {
  return typeof value === 'string' && !/^[~/]|:\/\//.test(value) ? join(dirname(file.path), value) : FILL_IN;
}

function shellStep(context: Context, { options }: Provisioner): string {
  const {
    env = new Map<Value, Value>(),
    args = null,
    inline,
    path,
  } = Object.fromEntries(options) as Record<string, Value>;
  const variables =
    env instanceof Map ? [...env].map(([name, value]) => `${textOf(name)}=${quoted(value)}`) : [FILL_IN];
  const words = Array.isArray(args) ? args.map(quoted) : [textOf(args)].filter(Boolean);
  const user = options.get('privileged') === false ? ['sudo -Hu vagrant env'] : [];
  const script = inline === undefined ? (context.tree.text(pathOf(context, path)) ?? '') : textOf(inline);
  // Vagrant makes a script executable, which the file in the repository need not be.
  const [, program = 'bash'] = /^#! *(?:\/usr)?(?:\/bin\/)?(?:env +)?(.*\S)/.exec(script) ?? [];
  const start = [...user, ...variables, program];
  if (inline === undefined) return [...start, quoted(pathOf(context, path)), ...words].join(' ');
  if (start.join(' ') === 'bash' && words.length === 0 && !script.trim().includes('\n')) return script.trim();
  const write = [`cat > ${INLINE_SCRIPT} <<'END_OF_SCRIPT'`, script.trimEnd(), 'END_OF_SCRIPT'];
  return [...write, [...start, INLINE_SCRIPT, ...words].join(' ')].join('\n');
}

function copyStep(context: Context, { type, options }: Provisioner): string | undefined {
  const source = pathOf(context, options.get('source'));
  const given = textOf(options.get('destination') ?? UNKNOWN).replace(/^~\/?/, '');
  const target = given.startsWith('/') ? given.replace(/(?<=.)\/$/, '') : join('/home/vagrant', given);
  if (type !== 'file' && target === '/vagrant' && join(source, '.').replace(/\/$/, '') === '.')
    return undefined;
  if (type !== 'file' && target === '/vagrant')
    return `${FILL_IN} # a lab has the folder of lab.yaml as /vagrant`;
  // Vagrant creates such a folder, and a Git repository has no empty one.
  if (type !== 'file' && target === join('/vagrant', source, '.')) return shellQuote(['mkdir', '-p', target]);
  const copy = type === 'file' ? ['cp', '-rT', source] : ['ln', '-sT', join('/vagrant', source)];
  return `${shellQuote(['mkdir', '-p', dirname(target)])} && ${shellQuote([...copy, target])}`;
}

function toJson(value: Value): unknown {
  if (value instanceof Map)
    return Object.fromEntries([...value].map(([key, one]) => [textOf(key), toJson(one)]));
  return Array.isArray(value)
    ? value.map(toJson)
    : value === UNKNOWN || typeof value === 'function'
      ? FILL_IN
      : value;
}

/** Writes the inventory that Vagrant would generate. */
function inventoryLines({ file, hosts }: Context, { options }: Provisioner): readonly string[] {
  const pairs = (value: Value | undefined): string[] =>
    value instanceof Map
      ? [...value].map(([key, one]) => `${textOf(key)}=${textOf(one)}`)
      : [value ?? []].flat().map(textOf);
  const { groups = new Map<Value, Value>(), host_vars: variables } = Object.fromEntries(options) as Record<
    string,
    Value
  >;
  return [
    ...file.machines.map(({ name }, at) =>
      [
        textOf(name),
        `ansible_host=${hosts[at]?.address ?? ''} ansible_user=vagrant`,
        ...pairs(variables instanceof Map ? variables.get(name) : variables),
      ].join(' '),
    ),
    ...(groups instanceof Map
      ? [...groups].flatMap(([name, members]) => [`[${textOf(name)}]`, ...pairs(members)])
      : [FILL_IN]),
  ];
}

function ansibleStep(context: Context, provisioner: Provisioner, machine: VagrantMachine): string {
  const option = (name: string): Value | undefined => provisioner.options.get(name) ?? undefined;
  const listOf = (value: Value): string => [value].flat().map(textOf).join(',');
  const [inventory, variables] = [option('inventory_path'), option('extra_vars')];
  const command = shellQuote([
    ...['ansible-playbook', '-i', inventory === undefined ? GENERATED_INVENTORY : pathOf(context, inventory)],
    ...['--limit', listOf(option('limit') ?? machine.name)],
    ...(option('become') === true ? ['--become'] : []),
    ...['tags', 'skip_tags'].flatMap((name) =>
      option(name) ? [`--${name.replace('_', '-')}`, listOf(option(name) ?? null)] : [],
    ),
    ...(variables
      ? [
          '-e',
          variables instanceof Map ? JSON.stringify(toJson(variables)) : `@${pathOf(context, variables)}`,
        ]
      : []),
    ...[option('raw_arguments') ?? []].flat().map(textOf),
    pathOf(context, option('playbook')),
  ]);
  if (inventory !== undefined) return command;
  return [
    `cat > ${GENERATED_INVENTORY} <<'END'`,
    ...inventoryLines(context, provisioner),
    'END',
    command,
  ].join('\n');
}

function stepsOf(context: Context, machine: VagrantMachine): readonly Step[] {
  return machine.provisioners.flatMap((provisioner): readonly Step[] => {
    const { type, options, line } = provisioner;
    const place = `${context.file.path}:${line}`;
    const step = (run: string | undefined): readonly Step[] =>
      run === undefined ? [] : [{ run, comments: run.includes(FILL_IN) ? [`see ${place}`] : [] }];
    if (options.get('run') === 'never') return [];
    if (options.has(UNKNOWN)) return step(FILL_IN);
    if (type === 'shell') return step(shellStep(context, provisioner));
    if (type === 'file' || type === 'synced_folder') return step(copyStep(context, provisioner));
    if (type === 'ansible' || type === 'ansible_local')
      return step(ansibleStep(context, provisioner, machine)).map((one) => ({
        ...one,
        isOnControlMachine: true,
      }));
    return [
      {
        run: FILL_IN,
        comments: [`${place} has the provisioner ${textOf(type)}: write its command, or remove this entry`],
      },
    ];
  });
}

function selectorOf(selected: readonly ProposedHost[], all: readonly ProposedHost[]): string {
  if (selected.length === all.length) return 'all';
  const group = Object.entries(GROUP_BY_ROLE).find(([role]) =>
    all.every((host) => selected.includes(host) === (host.roles as readonly string[]).includes(role)),
  );
  return group?.[1] ?? selected.map(({ name }) => name).join(', ');
}

/** Keeps Vagrant's order of the machines, except that the steps with which all machines start come first. */
export function vagrantCommands(context: Context): readonly ProposedCommand[] {
  const lists = context.file.machines.map((machine) => stepsOf(context, machine));
  const [first = []] = lists;
  const differing = first.findIndex(({ run }, at) => lists.some((list) => list[at]?.run !== run));
  const shared = differing < 0 ? first.length : differing;
  const batches = [{ steps: first.slice(0, shared), hosts: [...context.hosts] }];
  for (const [index, host] of context.hosts.entries()) {
    const steps = lists[index]?.slice(shared) ?? [];
    const last = batches.at(-1);
    if (index > 0 && JSON.stringify(last?.steps) === JSON.stringify(steps)) last?.hosts.push(host);
    else batches.push({ steps, hosts: [host] });
  }
  return batches.flatMap(({ steps, hosts }) =>
    steps.map(({ isOnControlMachine, ...step }) =>
      isOnControlMachine ? step : { ...step, hosts: selectorOf(hosts, context.hosts) },
    ),
  );
}
