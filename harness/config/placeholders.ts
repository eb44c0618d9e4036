// Handles template placeholders such as {{ vip }} and ${VIP} in other programs' files. They are rewritten as «vip», because YAML would
// misread their braces.
import { UsageError } from '../util/errors.ts';

/** Matches a line with a condition or loop of Jinja, Go templates, Terraform, ERB or a shell's here-document. */
const TEMPLATE_CONTROL_PATTERN =
  /^\s*(\{%|%\{~?\s*(if|for|else|end)|<%[- ]|\$\(\s*(for|while|if)\s|\{\{-?\s*(if|else|end|range|with|define|include|toYaml)\b).*$/m;
const GENERATING_LINE_PATTERN = /^\s*(\{\{.*\}\}|\$\{.*\})\s*$/;
const PLACEHOLDER_PATTERN = /\$?\{\{[^{}\n]*\}\}|\$\{[^{}\n]*\}/g;

/** Rewrites each placeholder as «name». Line numbers are preserved. */
export function markPlaceholders(text: string): string {
  return text
    .split('\n')
    .map((line) =>
      TEMPLATE_CONTROL_PATTERN.test(line)
        ? line
        : line.replaceAll(PLACEHOLDER_PATTERN, (one) => placeholderMarker(/\w[\w.]*/.exec(one)?.[0] ?? '')),
    )
    .join('\n');
}

/** Returns the marker «name», which stands for a value that the given files do not contain. */
export function placeholderMarker(name: string): string {
  return `«${name}»`;
}

/** Recognises the marker «name», the forms $VIP and <vip> that guides use for values to fill in, and values that SOPS encrypted. */
export function isPlaceholderValue(value: unknown): boolean {
  return typeof value === 'string' && /«|^\$\w|^<.+>$|^ENC\[/.test(value);
}

/** Returns the number of the first line with a template condition or loop, if there is one. */
export function findTemplateControlLine(text: string): number | undefined {
  return text.split('\n').findIndex((line) => TEMPLATE_CONTROL_PATTERN.test(line)) + 1 || undefined;
}

/** Explains why a file could not be read, if it is a template that needs more than values for its placeholders. */
export function templateError(file: string, text: string): UsageError | undefined {
  const control = findTemplateControlLine(text);
  const line = control ?? text.split('\n').findIndex((one) => GENERATING_LINE_PATTERN.test(one)) + 1;
  const what = control === undefined ? 'that generates whole lines' : 'with conditions or loops';
  return line === 0
    ? undefined
    : new UsageError(`${file}:${line}: this is a template ${what}`, { hint: RENDER_TEMPLATE_HINT });
}

export const RENDER_TEMPLATE_HINT =
  'pass what it renders, such as the output of helm template or the file on a host';
