// Extracts configuration files that are embedded in other files. Each result is padded with leading empty lines, so that its line numbers
// match the outer file.
import type { LocatedYaml } from './located-yaml.ts';
import { isMapping } from './yaml-documents.ts';

/** Finds a file that is embedded in YAML: under a ConfigMap key, or as a path with content, as in cloud-init and Ansible. */
export function filesEmbeddedInYaml(document: LocatedYaml, name: string): readonly string[] {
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

/**
 * Finds the here-documents that a shell script writes to a file with this name. Appended text is ignored, because it is only part of a
 * file.
 */
export function filesInHereDocuments(script: string, name: string): readonly string[] {
  const lines = script.split('\n');
  const found: string[] = [];
  for (let at = 0; at < lines.length; at += 1) {
    const line = lines[at] ?? '';
    const [, quote, word] = /<<-? *(["'\\]?)(\w+)/.exec(line) ?? [];
    if (word === undefined || /^\s*#/.test(line)) continue;
    const from = at + 1;
    do at += 1;
    while (at < lines.length && lines[at]?.trim() !== word);
    const isWritten =
      line.split(/[\s"'>]+/).some((one) => one === name || one.endsWith(`/${name}`)) &&
      !/>>|tee +-a/.test(line);
    const text = `${'\n'.repeat(from)}${lines.slice(from, at).join('\n')}\n`;
    if (isWritten) found.push(quote ? text : text.replaceAll('\\$', '$'));
  }
  return found;
}
