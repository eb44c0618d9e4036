// Extracts configuration files that are embedded in other files. Each result is padded with leading empty lines, so that its line numbers
// match the outer file.
import type { LocatedYaml } from './located-yaml.ts';
import { isMapping } from './yaml-documents.ts';

const APPEND_PATTERN = />>|tee +(-a|--append)/;
const WORD_SEPARATOR_PATTERN = /[\s"'>]+/;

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

interface HereDocument {
  /** The words of the command, which include the path that it writes to. */
  readonly words: readonly string[];
  readonly text: string;
}

/** Finds the here-documents of a shell script. Appended text is left out, because it is only part of a file. */
function hereDocumentsOf(script: string): readonly HereDocument[] {
  const lines = script.split('\n');
  const found: HereDocument[] = [];
  for (let at = 0; at < lines.length; at += 1) {
    const line = lines[at] ?? '';
    const [, quote, word] = /(?<!<)<<-? *(["'\\]?)([A-Za-z_]\w*)/.exec(line) ?? [];
    if (word === undefined || /^\s*#/.test(line)) continue;
    const from = at + 1;
    do at += 1;
    while (at < lines.length && lines[at]?.trim() !== word);
    const text = `${'\n'.repeat(from)}${lines.slice(from, at).join('\n')}\n`;
    if (!APPEND_PATTERN.test(line))
      found.push({
        words: line.split(WORD_SEPARATOR_PATTERN),
        text: quote ? text : text.replaceAll('\\$', '$'),
      });
  }
  return found;
}

/** Finds the here-documents that a shell script writes to a file with this name. */
export function filesInHereDocuments(script: string, name: string): readonly string[] {
  return hereDocumentsOf(script).flatMap(({ words, text }) =>
    words.some((one) => one === name || one.endsWith(`/${name}`)) ? text : [],
  );
}

/** Finds the here-documents that are whole YAML files: the script appends nothing to their files later. */
export function yamlInHereDocuments(script: string): readonly string[] {
  const appended = new Set(
    script
      .split('\n')
      .filter((line) => APPEND_PATTERN.test(line))
      .flatMap((line) => line.split(WORD_SEPARATOR_PATTERN).filter((word) => /[./$]/.test(word))),
  );
  return hereDocumentsOf(script).flatMap(({ words, text }) =>
    words.some((word) => appended.has(word)) || !/^[\w-]+:(\s|$)/m.test(text) ? [] : text,
  );
}
