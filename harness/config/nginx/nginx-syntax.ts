// Splits an nginx.conf into its directives.
import type { RejectedConfigLine } from '../../domain/balancer.ts';
import { inputTooLargeError } from '../user-file.ts';

export interface NginxDirective {
  readonly words: readonly string[];
  readonly line: number;
  readonly inside: NginxDirective[];
}

export const NGINX_TOKEN_PATTERN = /#.*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[{};\n]|[^\s{};]+/g;
const MAX_BLOCK_NESTING = 100;
const MAX_TOKENS = 200_000;

export function directivesNamed(among: readonly NginxDirective[], name: string): NginxDirective[] {
  return among.filter(({ words }) => words[0] === name);
}

/** @throws UsageError if the file is too large */
export function parseNginxDirectives(
  text: string,
  file: string,
): { readonly directives: readonly NginxDirective[]; readonly refusals: RejectedConfigLine[] } {
  const open: NginxDirective[] = [{ words: [], line: 1, inside: [] }];
  const [root] = open;
  const refusals: RejectedConfigLine[] = [];
  let [line, tokens] = [1, 0];
  let pending: { words: string[]; line: number } | undefined;
  const unfinished = (at: number): number =>
    refusals.push({
      line: at,
      what: 'a directive does not end with a semicolon',
      remedy: 'add the semicolon',
    });
  for (const [token] of text.matchAll(NGINX_TOKEN_PATTERN)) {
    if ((tokens += 1) > MAX_TOKENS)
      throw inputTooLargeError(`${file}:${line}`, `more than ${MAX_TOKENS} words and lines`);
    if (token === '\n') line += 1;
    else if (token === ';' || token === '{') {
      const directive = { words: [], line, ...pending, inside: [] };
      open.at(-1)?.inside.push(directive);
      if (token === '{' && open.push(directive) > MAX_BLOCK_NESTING)
        throw inputTooLargeError(
          `${file}:${line}`,
          `blocks nested more than ${MAX_BLOCK_NESTING} levels deep`,
        );
      pending = undefined;
    } else if (token === '}') {
      if (pending) unfinished(pending.line);
      if (open.length > 1) open.pop();
      else refusals.push({ line, what: 'a brace has no counterpart', remedy: 'add or remove a brace' });
      pending = undefined;
    } else if (!token.startsWith('#')) {
      if (pending && pending.line < line && /^(server|listen|proxy_\w+)$/.test(token)) {
        unfinished(pending.line);
        open.at(-1)?.inside.push({ ...pending, inside: [] });
        pending = undefined;
      }
      pending ??= { words: [], line };
      pending.words.push(token.replace(/^(["'])(.*)\1$/s, '$2'));
    }
  }
  for (const { line: at } of open.slice(1, 2))
    refusals.push({ line: at, what: 'a brace has no counterpart', remedy: 'add or remove a brace' });
  return { directives: root?.inside ?? [], refusals };
}
