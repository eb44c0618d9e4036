// Reads the machines and provisioners of a Vagrantfile without running Ruby.
import { basename, dirname, join } from 'node:path';
import { parseYaml } from '../yaml-documents.ts';
import { Evaluator } from './ruby/evaluator.ts';
import { parseRuby } from './ruby/parser.ts';
import { RubyError } from './ruby/tokens.ts';
import {
  type Callback,
  type Foreign,
  fromData,
  type Invocation,
  UNKNOWN,
  type Value,
} from './ruby/values.ts';
import type { SourceTree } from './source-tree.ts';

export interface Provisioner {
  /** Such as shell, file or ansible. A synced folder is a provisioner of the type `synced_folder`. */
  readonly type: Value;
  readonly options: ReadonlyMap<Value, Value>;
  readonly line: number;
}

interface Settings {
  hostname?: Value;
  readonly addresses: Value[];
  readonly provisioners: Provisioner[];
}

export interface VagrantMachine extends Readonly<Settings> {
  readonly name: Value;
}

export interface Vagrantfile {
  readonly path: string;
  readonly machines: readonly VagrantMachine[];
  /** The constants and variables of the top level. */
  readonly variables: ReadonlyMap<string, Value>;
  /** One sentence for each place that may add to the machines, or to their provisioners, in a way that holdfast cannot follow. */
  readonly gaps: Readonly<Record<'hosts' | 'provision', readonly string[]>>;
}

/** The calls that matter if they are skipped, and the part of the proposal that they may change. */
const PART_BY_CALL: ReadonlyMap<string, 'hosts' | 'provision'> = new Map([
  ...['define', 'hostname', 'load', 'require_relative', 'eval', 'instance_eval'].map(
    (name) => [name, 'hosts'] as const,
  ),
  ['provision', 'provision'],
]);

export function readVagrantfile(tree: SourceTree, path: string): Vagrantfile {
  const gaps = { hosts: new Set<string>(), provision: new Set<string>() };
  const common: Settings = { addresses: [], provisioners: [] };
  const defined = new Map<Value, Callback[]>();
  const define = ({ args: [name = UNKNOWN], block }: Invocation): void => {
    defined.set(name === UNKNOWN ? [] : name, [...(defined.get(name) ?? []), ...(block ? [block] : [])]);
  };
  const Vagrant: Foreign = ({ name, block }) =>
    name === 'configure' ? block?.(configOf(common, define)) : undefined;
  const evaluator = new Evaluator({ Vagrant, ...libraryOf(tree, path) }, (name, line) => {
    const part = PART_BY_CALL.get(name);
    if (part) gaps[part].add(`only Ruby can tell what ${path}:${line} does`);
  });
  try {
    const variables = evaluator.run(parseRuby(tree.text(path) ?? ''));
    const shared = [...common.provisioners];
    // Vagrant also runs the blocks of the machines last, so they see the final value of every outer variable.
    const machines = [...defined].map(([name, blocks]) => {
      const own = { ...common, addresses: [...common.addresses], provisioners: [...shared] };
      for (const block of blocks) block(configOf(own, define));
      return { name, ...own };
    });
    for (const { line } of common.provisioners.slice(shared.length))
      gaps.provision.add(
        `${path}:${line} provisions through the outer config, inside the block of a machine`,
      );
    return { path, machines, variables, gaps: { hosts: [...gaps.hosts], provision: [...gaps.provision] } };
  } catch (thrown) {
    // Deep nesting overflows the stack of the parser.
    if (!(thrown instanceof RubyError || thrown instanceof RangeError)) throw thrown;
    const place = thrown instanceof RubyError ? `${path}:${thrown.line}` : path;
    const gap = [`holdfast cannot follow ${place} (${thrown.message})`];
    return { path, machines: [], variables: new Map(), gaps: { hosts: gap, provision: gap } };
  }
}

/** Stands for providers and plugins, whose settings a lab does not need. */
const IGNORED: Foreign = () => IGNORED;

function configOf(settings: Settings, define: (invocation: Invocation) => void): Foreign {
  const vm: Foreign = (invocation) => {
    const { name, args, block, line } = invocation;
    const [first = null, second = null] = args;
    const last = args.at(-1);
    const options = new Map(
      last instanceof Map ? last : args.length > 1 && last === UNKNOWN ? [[UNKNOWN, UNKNOWN]] : [],
    );
    if (name === 'define') define(invocation);
    if (name === 'hostname=' || name === 'host_name=') settings.hostname = first;
    if (name === 'hostname') return settings.hostname ?? null;
    if (name === 'network' && first !== 'forwarded_port')
      settings.addresses.push(options.get('ip') ?? UNKNOWN);
    if (name === 'synced_folder' && options.get('disabled') !== true)
      settings.provisioners.push({
        type: name,
        line,
        options: new Map([
          ['source', first],
          ['destination', second],
        ]),
      });
    if (name === 'provision') {
      block?.(({ name: key, args: [value = null] }) => (options.set(key.replace(/=$/, ''), value), null));
      settings.provisioners.push({ type: options.get('type') ?? first, options, line });
    }
    return IGNORED;
  };
  return ({ name }) => (name === 'vm' ? vm : IGNORED);
}

/** Settings are often kept in a YAML or JSON file beside the Vagrantfile. No environment variable is set, so defaults apply. */
function libraryOf(tree: SourceTree, path: string): Readonly<Record<string, Value>> {
  const read = (file: Value | undefined): string | undefined =>
    typeof file === 'string' && !file.startsWith('/') ? tree.text(join(dirname(path), file)) : undefined;
  const parse = (text: Value | undefined): Value | undefined => {
    const [document] = typeof text === 'string' ? parseYaml(text, true).documents : [];
    return document && fromData(document.value);
  };
  const Data: Foreign = ({ name, args: [first] }) => parse(name.endsWith('_file') ? read(first) : first);
  const File: Foreign = ({ name, args }) => {
    if (!args.every((arg) => typeof arg === 'string')) return undefined;
    const [first = '', base = '.'] = args;
    if (name === 'join') return join(...args);
    if (name === 'dirname') return dirname(first);
    if (name === 'expand_path') return /^[~/]/.test(first) ? undefined : join(base, first);
    if (/^(exists?|file)\?$/.test(name)) return /^[~/]/.test(first) ? undefined : read(first) !== undefined;
    return name === 'read' ? read(first) : undefined;
  };
  return { ENV: new Map(), YAML: Data, JSON: Data, File, __FILE__: basename(path), __dir__: '.' };
}
