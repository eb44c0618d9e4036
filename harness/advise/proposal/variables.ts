// Looks up the variables of a repository by name, wherever they are set.
import type { SourceTree } from './source-tree.ts';
import { isMapping } from '../../config/yaml-documents.ts';

export interface Variable {
  /** The keys of a nested value are joined by dots. */
  readonly name: string;
  readonly value: string;
  readonly file: string;
}

/** Matches {{ name }}, also with a default, ${name} and $name. Any other filter may change the value. */
const REFERENCE_PATTERN = /\{\{-?\s*([\w.]+)\s*(?:\|\s*default\([^|]*?)?\}\}|\$\{(\w+)\}|\$(\w+)/g;
const ASSIGNMENT_PATTERN =
  /^[ \t]*(?:export +|readonly +)?(\w+)=["']?(?:\$\{\w+:?[-=])?([^\s"';]+?)\}?["']?(?:\s|$)/gm;
const MAX_REFERENCE_DEPTH = 4;

export class Variables {
  readonly #layers: readonly (readonly Variable[])[];

  /** @param layers a variable of an earlier layer hides those with its name in later layers */
  constructor(...layers: readonly (readonly Variable[])[]) {
    this.#layers = layers;
  }

  /** Returns several values if the repository sets the variable in several ways. */
  #get(name: string): readonly Variable[] {
    return (
      this.#layers
        .map((layer) => layer.filter((one) => one.name === name))
        .find(({ length }) => length > 0) ?? []
    );
  }

  /** Returns what the text may become. References to unknown variables stay. */
  resolve(text: string, depth = 0): readonly string[] {
    for (const found of depth < MAX_REFERENCE_DEPTH ? text.matchAll(REFERENCE_PATTERN) : []) {
      const values = new Set(this.#get(found.slice(1).find(Boolean) ?? '').map(({ value }) => value));
      values.delete(found[0]);
      if (values.size > 0)
        return [...values].slice(0, 5).flatMap((value) =>
          this.resolve(
            text.replace(found[0], () => value),
            depth + 1,
          ),
        );
    }
    return [text];
  }
}

export function flatten(value: unknown, file: string, name = ''): readonly Variable[] {
  if (typeof value === 'string' || typeof value === 'number') return [{ name, value: String(value), file }];
  return Object.entries(isMapping(value) ? value : {}).flatMap(([key, one]) =>
    flatten(one, file, name === '' ? key : `${name}.${key}`),
  );
}

/** Returns the `vars` of plays, roles and tasks. */
function variablesOfPlays(value: unknown, file: string): readonly Variable[] {
  if (!Array.isArray(value)) return [];
  return value
    .filter(isMapping)
    .flatMap(({ vars, roles, tasks }) => [
      ...flatten(vars, file),
      ...variablesOfPlays(roles, file),
      ...variablesOfPlays(tasks, file),
    ]);
}

/** Returns what the files set, and separately the defaults of roles, which everything else overrides. */
export function variablesOfFiles(
  tree: SourceTree,
  paths: readonly string[],
): Record<'set' | 'defaults', readonly Variable[]> {
  const all = paths.flatMap((file) => {
    if (/(^|\/)(tasks|handlers|files|templates|meta)\/.*\.ya?ml$/.test(file)) return [];
    if (/\.ya?ml$|_vars\//.test(file))
      return [...flatten(tree.yaml(file), file), ...variablesOfPlays(tree.yaml(file), file)];
    if (!/\.(sh|bash|env|conf)$|(^|\/)\.env/.test(file)) return [];
    return [...tree.code(file).matchAll(ASSIGNMENT_PATTERN)].map(([, name = '', value = '']) => ({
      name,
      value: value.includes('${') && !value.includes('}') ? `${value}}` : value,
      file,
    }));
  });
  const isDefault = ({ file }: Variable): boolean => /(^|\/)defaults\//.test(file);
  return { set: all.filter((one) => !isDefault(one)), defaults: all.filter(isDefault) };
}
