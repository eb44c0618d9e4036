// Detects YAML that is too large to parse. It uses only the lexer, because the parser needs hundreds of bytes of memory per token.
import { CST, Lexer } from 'yaml';

export const MAX_YAML_DEPTH = 100;
export const TOO_DEEP_MESSAGE = `nested more than ${MAX_YAML_DEPTH} levels deep`;

/** The lexer inserts these marker tokens, which do not appear in the text. */
const LEXER_MARKER_TOKENS: readonly string[] = [CST.DOCUMENT, CST.FLOW_END, CST.SCALAR];

/** @returns the first place at which the text exceeds a limit */
export function findExceededYamlLimit(
  text: string,
  tokensMax: number,
): { readonly offset: number; readonly what: string } | undefined {
  let [offset, tokens, brackets] = [0, 0, 0];
  for (const token of new Lexer().lex(text)) {
    if (LEXER_MARKER_TOKENS.includes(token)) continue;
    if (!token.startsWith(' ')) tokens += 1;
    if (token === '[' || token === '{') brackets += 1;
    if (token === ']' || token === '}') brackets -= 1;
    if (brackets > MAX_YAML_DEPTH) return { offset, what: TOO_DEEP_MESSAGE };
    if (tokens > tokensMax)
      return { offset, what: `more than ${tokensMax} values, punctuation marks and lines` };
    offset += token.length;
  }
  return undefined;
}
