// Keeps secrets out of lab.yaml, which users commit. A mark takes the place of each, and becomes a variable of the key `with`.
import { basename } from 'node:path';
import { isMapping } from '../../config/yaml-documents.ts';
import { ValueMasker } from '../../util/value-masker.ts';

/** The program that loads a Vagrantfile writes the same marks. */
export const MARK_PATTERN = /\uE000([^\uE001]*)\uE001/g;
const HARMLESS_PATTERN = /^(?:[\d./:]*|v\d+(?:\.\d+)+|true|false)$/;
const MIN_LENGTH = 4;

export const markOf = (name: string): string =>
  `\uE000${name
    .toUpperCase()
    .replaceAll(/[^A-Z\d]+/g, '_')
    .replace(/^_+/, '')
    .replace(/^(?=\d|$)/, 'VALUE_')}\uE001`;
export const hasMark = (text: string): boolean => text.includes('\uE000');
export const withoutMarks = (text: string): string => text.replaceAll(MARK_PATTERN, '');

export function isSecretName(name: string): boolean {
  return /pass(?:word|wd|phrase)?$|secret|token$|credentials?$|(?:api|access|private|cert(?:ificate)?|encryption|auth)_?key$/i.test(
    name,
  );
}

export class SecretValues {
  /** Each value has the name of its variable. */
  readonly #names = new Map<string, string>();
  readonly #encoded = new ValueMasker();
  readonly #hostNames: readonly string[];

  constructor(hostNames: readonly string[]) {
    this.#hostNames = hostNames;
  }

  /** Every value of a file that Git ignores counts, whatever its name. */
  addFile(path: string, text: string, data: unknown): void {
    const name = basename(path);
    this.#addAll(data, name, () => true);
    this.#add(text.trim(), name);
    if (typeof data === 'object' && data !== null) return;
    for (const line of text.split('\n')) {
      const [, key = name, value = line] =
        /^\s*(?:export\s+)?\$?([\w.-]+)\s*[=:]\s*["']?(.*?)["']?\s*$/.exec(line) ?? [];
      this.#add(value.trim(), key);
      for (const [, quoted = ''] of line.matchAll(/["']([^"']+)["']/g)) this.#add(quoted, key);
    }
  }

  addNamed(data: unknown): void {
    this.#addAll(data, '', isSecretName);
  }

  /** @param name the key under which the value stands */
  hideIn(value: unknown, name = ''): unknown {
    if (Array.isArray(value)) return value.map((one) => this.hideIn(one, name));
    if (isMapping(value))
      return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, this.hideIn(one, key)]));
    if (typeof value !== 'string' && typeof value !== 'number') return value;
    const text = String(value);
    if (isSecretName(name) && text !== '' && !hasMark(text)) return markOf(name);
    const hidden = [...this.#names]
      .sort(([one], [other]) => other.length - one.length)
      .reduce(
        (rest, [secret, variable]) =>
          rest === secret && /^[A-Z][A-Z_\d]*$/.test(name)
            ? markOf(name)
            : rest.replaceAll(secret, markOf(variable)),
        text,
      );
    if (this.#encoded.mask(hidden) !== hidden) return markOf(name);
    return hidden === text ? value : hidden;
  }

  #addAll(data: unknown, name: string, counts: (name: string) => boolean): void {
    if (Array.isArray(data)) for (const one of data) this.#addAll(one, name, counts);
    else if (isMapping(data)) for (const [key, one] of Object.entries(data)) this.#addAll(one, key, counts);
    else if ((typeof data === 'string' || typeof data === 'number') && counts(name))
      this.#add(String(data), name);
  }

  #add(value: string, name: string): void {
    const isHarmless =
      (HARMLESS_PATTERN.test(value) && !isSecretName(name)) || this.#hostNames.includes(value);
    if (value.length < MIN_LENGTH || isHarmless || hasMark(value) || this.#names.has(value)) return;
    this.#names.set(value, name);
    this.#encoded.add(value);
  }
}
