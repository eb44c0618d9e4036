// Asks Vagrant's loader about a Vagrantfile, and replaces each value that may be secret by the mark of a variable.
import { basename, dirname } from 'node:path';
import { z } from 'zod';
import { isMapping } from '../../config/yaml-documents.ts';
import { MAX_HOSTS, type Reader, tooManyHostsError } from './reader.ts';
import { hasMark, isSecretName, markOf, SecretValues, withoutMarks } from './secret-values.ts';
import type { SourceTree } from './source-tree.ts';

const machinesSchema = z.array(
  z.object({
    name: z.string(),
    starts: z.boolean(),
    hostname: z.string().nullable(),
    box: z.string().nullable(),
    addresses: z.array(z.string()),
    folders: z.array(z.object({ hostpath: z.string(), guestpath: z.string() })),
    provisioners: z.array(
      z.object({
        type: z.string(),
        place: z.string().nullable(),
        isMoved: z.boolean(),
        options: z.record(z.string(), z.unknown()),
      }),
    ),
    triggers: z.array(z.string().nullable()),
  }),
);

const answerSchema = z.object({
  isTooLarge: z.boolean().optional(),
  error: z.string().optional(),
  machines: machinesSchema.default([]),
  constants: z.record(z.string(), z.unknown()).default({}),
  /** The machines once more for each variable of the environment, with its mark as its value. */
  variants: z.array(z.unknown()).default([]),
});

export type VagrantMachine = z.infer<typeof machinesSchema>[number];
export type Provisioner = VagrantMachine['provisioners'][number];

export interface Vagrantfile {
  readonly path: string;
  /** Those that `vagrant up` starts. */
  readonly machines: readonly VagrantMachine[];
  readonly notStarted: readonly string[];
  readonly error?: string | undefined;
}

/** A variable takes its place where it has no default. A default stays, unless it is the default of a secret. */
function withVariables(value: unknown, variant: unknown): unknown {
  if (Array.isArray(value))
    return Array.isArray(variant) && variant.length === value.length
      ? value.map((one, index) => withVariables(one, variant[index]))
      : value;
  if (isMapping(value))
    return isMapping(variant)
      ? Object.fromEntries(Object.entries(value).map(([key, one]) => [key, withVariables(one, variant[key])]))
      : value;
  if (typeof variant !== 'string' || !hasMark(variant)) return value;
  const isSame = withoutMarks(variant) === (typeof value === 'string' ? withoutMarks(value) : (value ?? ''));
  return isSame || isSecretName(variant.replace(/^[^\uE000]*\uE000|\uE001.*/gs, ''))
    ? mergeMarks(value, variant)
    : value;
}

/** Both texts may have marks of their own. */
function mergeMarks(value: unknown, variant: string): string {
  if (typeof value !== 'string' || !hasMark(value) || withoutMarks(value) !== withoutMarks(variant))
    return variant;
  const [one = [], other = []] = [value, variant].map(
    (text) => text.match(/(?:\uE000[^\uE001]*\uE001)*(?:[^]|$)/g) ?? [],
  );
  return one.map((part, index) => (hasMark(part) ? part : (other[index] ?? part))).join('');
}

function withoutSecrets({ options, ...provisioner }: Provisioner, secrets: SecretValues): Provisioner {
  const { sensitive, env, args } = options;
  const hidden = sensitive === true && {
    env: isMapping(env) ? Object.fromEntries(Object.keys(env).map((name) => [name, markOf(name)])) : env,
    args: args && [args].flat().map((_, index) => markOf(`ARGUMENT_${index + 1}`)),
  };
  return { ...provisioner, options: secrets.hideIn({ ...options, ...hidden }) as Provisioner['options'] };
}

/** @throws UsageError if the Vagrantfile does not end, or has too many machines */
export async function loadVagrantfile(tree: SourceTree, reader: Reader, path: string): Promise<Vagrantfile> {
  const argv = ['ruby', '/opt/holdfast/load-vagrantfile.rb', basename(path), String(MAX_HOSTS)];
  const { value, errors, files } = await reader({ folder: dirname(path), argv, subject: path });
  const {
    isTooLarge,
    error,
    machines: plain,
    constants,
    variants,
  } = answerSchema.parse(value ?? { error: errors });
  if (isTooLarge) throw tooManyHostsError(path);
  const secrets = new SecretValues(plain.flatMap(({ name, hostname }) => [name, hostname ?? name]));
  for (const file of files.filter((one) => tree.entry(one).isIgnored))
    secrets.addFile(file, tree.text(file) ?? '', tree.yaml(file));
  secrets.addNamed(constants);
  const machines = plain.map((machine, index) => ({
    ...machine,
    provisioners: (
      variants.reduce(
        (merged, variant) =>
          withVariables(merged, machinesSchema.safeParse(variant).data?.[index]?.provisioners),
        machine.provisioners,
      ) as Provisioner[]
    ).map((one) => withoutSecrets(one, secrets)),
  }));
  return {
    path,
    machines: machines.filter(({ starts }) => starts),
    notStarted: machines.flatMap(({ starts, name }) => (starts ? [] : name)),
    // A message of Ruby may quote the data that it failed on.
    error: error && withoutMarks(secrets.hideIn(error.replace(/ for [{["#].*/, '')) as string).slice(0, 200),
  };
}
