// Masks known values in a text, also where a program has escaped or encoded them.

const PLACEHOLDER = '***';
/** Values are found by their first characters, so that the time does not grow with their number. */
const INDEX_LENGTH = 4;
const MIN_DECODED_PART = 6;
const HTML_ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

const hexOf = (character: string, digits: number): string =>
  character.charCodeAt(0).toString(16).padStart(digits, '0');
const asJson = (value: string): string => JSON.stringify(value).slice(1, -1);
const asUrl = (value: string): string => encodeURIComponent(Buffer.from(value).toString());
const asStrictUrl = (value: string): string =>
  asUrl(value).replaceAll(/[!'()*]/g, (one) => `%${hexOf(one, 2).toUpperCase()}`);

/** The ways in which JSON, shells, Python, YAML, URLs and HTML write a value. */
const ESCAPES: readonly ((value: string) => string)[] = [
  String,
  asJson,
  (value) => asJson(value).replaceAll(/[^ -~]/g, (one) => `\\u${hexOf(one, 4)}`),
  (value) => asJson(value).replaceAll(/[<>&]/g, (one) => `\\u${hexOf(one, 4)}`),
  (value) => asJson(value).replaceAll('/', '\\/'),
  ...[String.raw`'\''`, `'"'"'`, "''"].map((quote) => (value: string) => value.replaceAll("'", quote)),
  ...[/[\\']/g, /\\/g, /[\\"$`]/g, /[^\w%+./:=@#~\u0080-\uffff-]/g].map(
    (special) => (value: string) => value.replaceAll(special, '\\$&'),
  ),
  asUrl,
  asStrictUrl,
  (value) => asStrictUrl(value).replaceAll('%2F', '/'),
  (value) => asStrictUrl(value).replaceAll('%20', '+'),
  (value) => asStrictUrl(value).replaceAll(/%../g, (one) => one.toLowerCase()),
  (value) => value.replaceAll(/[&<>"']/g, (one) => HTML_ENTITIES[one] ?? one),
];

const isWordCharacter = (character = ''): boolean => /[a-z\d]/i.test(character);

export class ValueMasker {
  readonly #values = new Set<string>();
  readonly #byStart = new Map<string, string[]>();
  /** These forms are masked only as whole words. */
  readonly #words = new Set<string>();

  /** @param value one line of at least four characters */
  add(value: string, isWord = false): void {
    if (value.length < INDEX_LENGTH || this.#values.has(value)) return;
    this.#values.add(value);
    // Ansible puts the output of a task into JSON once more.
    const forms = /^\w*$/.test(value)
      ? [value]
      : ESCAPES.flatMap((escape) => [escape(value), asJson(escape(value))]);
    for (const form of new Set(forms)) {
      const same = this.#byStart.get(form.slice(0, INDEX_LENGTH)) ?? [];
      this.#byStart.set(form.slice(0, INDEX_LENGTH), same);
      same.push(form);
      if (isWord) this.#words.add(form);
    }
  }

  mask(text: string): string {
    if (this.#values.size === 0) return text;
    return this.#maskForms(text).replaceAll(/[\w+/-]{6,}={0,2}/g, (run) =>
      this.#isEncoded(run) ? PLACEHOLDER : run,
    );
  }

  #maskForms(text: string): string {
    let [masked, doneAt] = ['', 0];
    for (let at = 0; at + INDEX_LENGTH <= text.length; at += 1) {
      for (const form of this.#byStart.get(text.slice(at, at + INDEX_LENGTH)) ?? []) {
        const end = at + form.length;
        if (end <= doneAt || !text.startsWith(form, at)) continue;
        if (this.#words.has(form) && (isWordCharacter(text[at - 1]) || isWordCharacter(text[end]))) continue;
        if (at >= doneAt) masked += `${text.slice(doneAt, at)}${PLACEHOLDER}`;
        doneAt = end;
      }
    }
    return `${masked}${text.slice(doneAt)}`;
  }

  /** Whether the run is base64 or hex of a text with a value, or of a part of one, as the last line of a wrapped text is. */
  #isEncoded(run: string): boolean {
    const decoded = [0, 1, 2, 3].map((skipped) => Buffer.from(run.slice(skipped), 'base64').toString());
    if (/^[\da-f]+$/i.test(run)) decoded.push(Buffer.from(run, 'hex').toString());
    if (decoded.some((text) => this.#maskForms(text) !== text)) return true;
    const parts = decoded
      .filter((text) => /^[ -~\r\n]+$/.test(text))
      .flatMap((text) => text.split(/\r?\n/))
      .filter(({ length }) => length >= MIN_DECODED_PART);
    return parts.some((part) => [...this.#values].some((value) => value.includes(part)));
  }
}
