// Placeholders in the files of other programs, such as {{ vip }} and ${VIP}. Their braces would be read as YAML, so they become «vip».

/** Of Jinja, Go, Terraform and ERB: a line that decides which others are there. */
const CONTROL =
  /^\s*(\{%|%\{~?\s*(if|for|else|end)|<%[- ]|\{\{-?\s*(if|else|end|range|with|define|include|toYaml)\b).*$/m;
const PLACEHOLDER = /\$?\{\{[^{}\n]*\}\}|\$\{[^{}\n]*\}/g;

/** Lines keep their numbers. */
export function withMarkedPlaceholders(text: string): string {
  return text
    .split('\n')
    .map((line) =>
      CONTROL.test(line)
        ? line
        : line.replaceAll(PLACEHOLDER, (one) => unknownValue(/\w[\w.]*/.exec(one)?.[0] ?? '')),
    )
    .join('\n');
}

/** A value that is not in the files. */
export function unknownValue(name: string): string {
  return `«${name}»`;
}

/** Also as people mark what the reader has to fill in: $VIP, <vip>. */
export function isUnknown(value: unknown): boolean {
  return typeof value === 'string' && /«|^\$\w|^<.+>$/.test(value);
}

/** The number of the first line that only a template engine can read. */
export function controlLineIn(text: string): number | undefined {
  return text.split('\n').findIndex((line) => CONTROL.test(line)) + 1 || undefined;
}

export const RENDER_IT = 'pass what it renders, such as the output of helm template or the file on a host';
