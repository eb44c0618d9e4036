// Finds the files that a YAML file contains: as keys of a ConfigMap, or with path and content as in cloud-init and Ansible.
import type { LocatedYaml } from './located-yaml.ts';
import { isMapping } from './yaml-documents.ts';

/** Each has empty lines in front, so that its lines keep their numbers. */
export function embeddedFiles(document: LocatedYaml, name: string): readonly string[] {
  const visit = (value: unknown, path: readonly (string | number)[]): readonly string[] => {
    if (Array.isArray(value)) return value.flatMap((one, index) => visit(one, [...path, index]));
    if (!isMapping(value)) return [];
    const key = String(value['path'] ?? value['dest']).endsWith(`/${name}`) ? 'content' : name;
    const text = value[key];
    if (typeof text === 'string' && text.includes('\n') && !value['encoding'])
      return [`${'\n'.repeat(document.lineOf([...path, key]))}${text}`];
    return Object.entries(value).flatMap(([inner, one]) => visit(one, [...path, inner]));
  };
  return visit(document.value, []);
}
