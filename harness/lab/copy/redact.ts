// Removes secrets from the files of a cluster, so that the files can be committed and still work in a lab. Each word is harmless by a list,
// or gets a placeholder, or is reported as unverified (docs/your-files.md).
import { isIP } from 'node:net';
import { HAPROXY, NGINX } from './secrets/balancers.ts';
import { SHELL } from './secrets/commands.ts';
import { DOCUMENTS } from './secrets/documents.ts';
import { Inspection, type RedactedText, type Syntax } from './secrets/inspection.ts';
import { KEEPALIVED } from './secrets/keepalived.ts';
import { Placeholders } from './secrets/placeholders.ts';
import { ENVIRONMENT_FILE, UNIT } from './secrets/units.ts';
import { linesOf, looksRandom } from './secrets/words.ts';

/** holdfast has no parser for Python, Perl or Lua, so every line is unverified. */
const OTHER_LANGUAGE: Syntax = {
  inspect: (text, inspection) => {
    for (const line of linesOf(text)) inspection.unverified(line, looksRandom(line.value));
  },
  quote: String,
};

/** A file of values, such as the addresses of an ACL. */
const LIST: Syntax = {
  inspect: (text, inspection) => {
    for (const word of linesOf(text, /#[^\n]*|\S+/g)) {
      if (word.value.startsWith('#')) inspection.comment(word);
      else if (isIP(word.value.replace(/\/\d+$/, '')) === 0 && !/^-?\d{1,3}$/.test(word.value))
        inspection.unverified(word, !/^(?:[a-z*][a-z\d.-]*\.[a-z]+|\d{4})$/.test(word.value));
    }
  },
  quote: String,
};

const SYNTAXES = {
  keepalived: KEEPALIVED,
  haproxy: HAPROXY,
  nginx: NGINX,
  unit: UNIT,
  environment: ENVIRONMENT_FILE,
  script: SHELL,
  lua: OTHER_LANGUAGE,
  list: LIST,
  yaml: DOCUMENTS,
  pod: DOCUMENTS,
} as const;

export type FileKind = keyof typeof SYNTAXES;

interface TextOfKind {
  readonly kind: FileKind;
  readonly text: string;
}

/** Returns what kind of secret a whole file is, if it is one. */
export function secretFileKind(text: string): string | undefined {
  // The second form is the beginning of a PEM block in base64.
  if (/-----BEGIN [A-Z\d ]+-----|LS0tLS1CRUdJTi/.test(text)) return 'contains a key or a certificate';
  if (/^\W*kind\W+(?:Encryption\w*|Secret)\b/m.test(text)) return 'holds keys';
  return /^\W*clusters\W*:/m.test(text) && /^\W*users\W*:/m.test(text) ? 'is a kubeconfig' : undefined;
}

export class Redactor {
  readonly #placeholders = new Placeholders();

  /**
   * @param files all files that will be redacted, because one file can set a variable that another file uses as a password
   * @param hosts the names of the cluster's hosts
   */
  constructor(files: readonly TextOfKind[], hosts: readonly string[] = []) {
    for (const host of hosts) this.#placeholders.names.add(host);
    const distinct = [...new Map(files.map((file) => [`${file.kind} ${file.text}`, file])).values()];
    // A variable can pass its value to another, so the files are read until they reveal nothing new.
    for (let known = -1; known < this.#placeholders.knowledge;) {
      known = this.#placeholders.knowledge;
      for (const file of distinct) this.#inspect(file);
    }
    this.#placeholders.restartNumbers();
  }

  /** YAML must have been formatted by holdfast, so that it has neither comments nor aliases. */
  redact(file: TextOfKind): RedactedText {
    return this.#inspect(file).result();
  }

  #inspect({ kind, text }: TextOfKind): Inspection {
    const isOtherLanguage = kind === 'script' && /^#!(?!.*\b(?:ba|da|k|z|a)?sh\b)/.test(text);
    return new Inspection(text, isOtherLanguage ? OTHER_LANGUAGE : SYNTAXES[kind], this.#placeholders);
  }
}
