// Parses the syntax of keepalived.conf: lines with a keyword and arguments, and blocks in braces.
import { UsageError } from '../../util/errors.ts';
import { RENDER_TEMPLATE_HINT } from '../placeholders.ts';
import { inputTooLargeError } from '../user-file.ts';
import {
  type ConfLine,
  type ConfLocation,
  type ExpandOptions,
  expandKeepalivedConf,
} from './keepalived-lines.ts';

export interface KeepalivedConfNode extends ConfLocation {
  readonly keyword: string;
  /** The arguments after the keyword, without quotes. */
  readonly words: readonly string[];
  /** The settings inside the node's braces, if it has any. */
  readonly children: readonly KeepalivedConfNode[];
}

interface MutableConfNode extends KeepalivedConfNode {
  readonly words: string[];
  readonly children: MutableConfNode[];
}

export interface ParsedKeepalivedBlocks {
  readonly nodes: readonly KeepalivedConfNode[];
  /** Braces without a counterpart, which keepalived ignores. */
  readonly strayBraces: readonly ConfLocation[];
  /** The includes that matched no file. */
  readonly unread: readonly ConfLine[];
}

/** A generous limit: keepalived's own blocks nest at most five levels deep. */
const MAX_BLOCK_NESTING = 100;
const MAX_TOKENS = 200_000;

/** Matches the next token: a quoted string, an unclosed quote, a template placeholder, a brace or a word. */
const CONF_TOKEN_PATTERN = /"([^"]*)"|(")|(\$\{\w*\}|\{\{.*?\}\}|\{%.*?%\})|[{}]|(?:[^\s"{}$]|\$(?!\{))+|\$/g;

/** @throws UsageError "<file>:<line>: …" for an unclosed quote or a template placeholder */
export function parseKeepalivedBlocks(
  text: string,
  file: string,
  options: ExpandOptions,
  prepare = (line: string) => line,
): ParsedKeepalivedBlocks {
  const { lines, unread } = expandKeepalivedConf(text, file, options);
  const roots: MutableConfNode[] = [];
  const open: MutableConfNode[] = [];
  const strayBraces: ConfLocation[] = [];
  let tokens = 0;
  for (const line of lines) {
    const place = { file: line.file, line: line.line };
    const fail = (problem: string, more = {}): UsageError =>
      new UsageError(`${line.file}:${line.line}: ${problem}`, more);
    let node: MutableConfNode | undefined;
    for (const [token, string, openQuote, placeholder] of prepare(line.text).matchAll(CONF_TOKEN_PATTERN)) {
      tokens += 1;
      if (tokens > MAX_TOKENS)
        throw inputTooLargeError(`${line.file}:${line.line}`, `more than ${MAX_TOKENS} words and braces`);
      if (openQuote !== undefined) throw fail('expected a closing quote');
      if (placeholder !== undefined)
        throw fail(`expected a value, found the placeholder ${placeholder}`, { hint: RENDER_TEMPLATE_HINT });
      const siblings = open.at(-1)?.children ?? roots;
      if (token === '{') {
        // The brace may be on the line after its keyword.
        const owner = node ?? siblings.at(-1);
        if (owner) open.push(owner);
        else strayBraces.push(place);
        if (open.length > MAX_BLOCK_NESTING)
          throw inputTooLargeError(
            `${line.file}:${line.line}`,
            `blocks nested more than ${MAX_BLOCK_NESTING} levels deep`,
          );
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
