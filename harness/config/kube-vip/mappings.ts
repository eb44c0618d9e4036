// Collects every mapping in a YAML file, including the mappings in files and scripts that are embedded in it.
import { LocatedYaml } from '../located-yaml.ts';
import { markPlaceholders } from '../placeholders.ts';
import { isMapping, parseYaml } from '../yaml-documents.ts';
import type { KubeVipSettings } from './settings.ts';

/** The maximum depth of files that are embedded in other files. */
const MAX_EMBEDDING_DEPTH = 3;

export type YamlMapping = Readonly<Record<string, unknown>>;

export interface LocatedMapping {
  readonly value: YamlMapping;
  readonly path: readonly (string | number)[];
  /** The nearest Kubernetes object that contains this mapping. */
  readonly object: YamlMapping | undefined;
  readonly line: () => number;
}

export function collectMappings(
  document: LocatedYaml,
  file: string,
  depth: number,
  around?: YamlMapping,
): readonly LocatedMapping[] {
  const found: LocatedMapping[] = [];
  const visit = (value: unknown, path: LocatedMapping['path'], outer: YamlMapping | undefined): void => {
    const line = (): number => document.lineOf(path);
    if (Array.isArray(value)) value.forEach((one, index) => visit(one, [...path, index], outer));
    else if (isMapping(value)) {
      const object = 'kind' in value ? value : outer;
      found.push({ value, path, object, line });
      for (const [key, one] of Object.entries(value)) {
        const isEncoded = key === 'content' && /^b(ase)?64$/.test(scalarToString(value['encoding']));
        visit(isEncoded ? markPlaceholders(fromBase64(scalarToString(one))) : one, [...path, key], object);
      }
    } else if (
      typeof value === 'string' &&
      depth < MAX_EMBEDDING_DEPTH &&
      /kube-vip|cp_enable/.test(value) &&
      /\n/.test(value)
    ) {
      // Annotations are skipped, because `kubectl apply` stores a copy of the object there.
      if (path.includes('annotations')) return;
      // Leading empty lines keep the line numbers the same as in the outer file.
      for (const inner of parseYaml(`${'\n'.repeat(line())}${hereDocumentsAsYaml(value) ?? value}`, true)
        .documents)
        found.push(
          ...collectMappings(
            new LocatedYaml(inner, file, { what: 'file', hint: '' }),
            file,
            depth + 1,
            outer,
          ),
        );
    }
  };
  visit(document.value, [], around);
  return found;
}

/** Turns the here-documents of a shell script into YAML documents, keeping their line numbers. */
function hereDocumentsAsYaml(script: string): string | undefined {
  let end: string | undefined;
  const lines = script.split('\n').map((line) => {
    if (end !== undefined && line.trim() !== end) return line;
    end = /^(?:sudo )?(?:cat|tee|kubectl)\b.*<<-? ?['"]?(\w+)/.exec(line)?.[1];
    return end === undefined ? '' : '---';
  });
  return lines.includes('---') ? lines.join('\n') : undefined;
}

export function asMappingList(list: unknown): readonly YamlMapping[] {
  return Array.isArray(list) ? list.filter(isMapping) : [];
}

export function asStringRecord(mapping: unknown): KubeVipSettings {
  return Object.fromEntries(
    Object.entries(isMapping(mapping) ? mapping : {}).map(([key, one]) => [key, scalarToString(one)]),
  );
}

export function scalarToString(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? String(value)
    : '';
}

export function fromBase64(text: string): string {
  return Buffer.from(text, 'base64').toString();
}
