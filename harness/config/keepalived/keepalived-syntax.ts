// Parses the syntax of keepalived.conf: lines with a keyword and arguments, and blocks in braces.
import { UsageError } from '../../util/errors.ts';
import { RENDER_IT } from '../placeholders.ts';
import { tooLarge } from '../user-file.ts';
import { type ConfLine, type ConfPlace, type ExpandOptions, expandConf } from './keepalived-lines.ts';

export interface ConfNode extends ConfPlace {
  readonly keyword: string;
  /** The arguments after the keyword, without quotes. */
  readonly words: readonly string[];
  /** The settings inside the node's braces, if it has any. */
  readonly children: readonly ConfNode[];
}

interface OpenNode extends ConfNode {
  readonly words: string[];
  readonly children: OpenNode[];
}

export interface ConfBlocks {
  readonly nodes: readonly ConfNode[];
  /** Braces without a counterpart, which keepalived ignores. */
  readonly strayBraces: readonly ConfPlace[];
  /** The includes that matched no file. */
  readonly unread: readonly ConfLine[];
}

/** A generous limit: keepalived's own blocks nest at most five levels deep. */
const DEEPEST = 100;
const MOST_TOKENS = 200_000;

/** Matches the next token: a quoted string, an unclosed quote, a template placeholder, a brace or a word. */
const TOKEN = /"([^"]*)"|(")|(\$\{\w*\}|\{\{.*?\}\}|\{%.*?%\})|[{}]|(?:[^\s"{}$]|\$(?!\{))+|\$/g;

/** @throws UsageError "<file>:<line>: …" for an unclosed quote or a template placeholder */
export function parseBlocks(
  text: string,
  file: string,
  options: ExpandOptions,
  prepare = (line: string) => line,
): ConfBlocks {
  const { lines, unread } = expandConf(text, file, options);
  const roots: OpenNode[] = [];
  const open: OpenNode[] = [];
  const strayBraces: ConfPlace[] = [];
  let tokens = 0;
  for (const line of lines) {
    const place = { file: line.file, line: line.line };
    const fail = (problem: string, more = {}): UsageError =>
      new UsageError(`${line.file}:${line.line}: ${problem}`, more);
    let node: OpenNode | undefined;
    for (const [token, string, openQuote, placeholder] of prepare(line.text).matchAll(TOKEN)) {
      tokens += 1;
      if (tokens > MOST_TOKENS)
        throw tooLarge(`${line.file}:${line.line}`, `more than ${MOST_TOKENS} words and braces`);
      if (openQuote !== undefined) throw fail('expected a closing quote');
      if (placeholder !== undefined)
        throw fail(`expected a value, found the placeholder ${placeholder}`, { hint: RENDER_IT });
      const siblings = open.at(-1)?.children ?? roots;
      if (token === '{') {
        // The brace may be on the line after its keyword.
        const owner = node ?? siblings.at(-1);
        if (owner) open.push(owner);
        else strayBraces.push(place);
        if (open.length > DEEPEST)
          throw tooLarge(`${line.file}:${line.line}`, `blocks nested more than ${DEEPEST} levels deep`);
        node = undefined;
      } else if (token === '}') {
        if (!open.pop()) strayBraces.push(place);
        node = undefined;
      } else if (node) node.words.push(string ?? token);
      else {
        node = { keyword: string ?? token, words: [], children: [], ...place };
        siblings.push(node);
      }
    }
  }
  return { nodes: roots, strayBraces: [...strayBraces, ...open], unread };
}
