// Writes reference pages of the manual as file snapshots. To update them: npx vitest run --project unit reference -u
import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import { expect } from 'vitest';
import { ROOT } from './manual.ts';

const NOTICE = '<!-- Generated. To update this page: npx vitest run --project unit reference -u -->';

/** @param name relative to docs */
export async function expectPage(name: string, blocks: readonly string[]): Promise<void> {
  const filepath = join(ROOT, 'docs', name);
  const options = { ...(await resolveConfig(filepath)), filepath };
  await expect(await format([...blocks, NOTICE].join('\n\n'), options)).toMatchFileSnapshot(filepath);
}

/** Empty if there are no rows. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  return [head, head.map(() => '-'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n');
}

export function code(value: unknown): string {
  return `\`${String(value)}\``;
}

export function codeList(values: readonly unknown[]): string {
  return values.map(code).join(', ');
}

/** Turns a text for the terminal into Markdown. The website would read bare <placeholders> and {braces} as markup. */
export function prose(text: string): string {
  return text
    .replaceAll(/`[^`]*`|\{.*\}|[\w:/-]*<\w+>(?::<\w+>)?|(?<![\w-])--[a-z][\w-]*|\*/g, (found) =>
      found.startsWith('`') ? found : code(found),
    )
    .replaceAll(/\bdocs\/([\w.-]+\.md)/g, '[$1]($1)');
}
