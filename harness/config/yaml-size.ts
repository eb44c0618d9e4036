// Detects YAML that is too large to parse. It uses only the lexer, because the parser needs hundreds of bytes of memory per token.
import { CST, Lexer } from 'yaml';

export const DEEPEST = 100;
export const TOO_DEEP = `nested more than ${DEEPEST} levels deep`;

/** The lexer inserts these marker tokens, which do not appear in the text. */
const MARKERS: readonly string[] = [CST.DOCUMENT, CST.FLOW_END, CST.SCALAR];

/** @returns the first place at which the text exceeds a limit */
export function excessIn(
  text: string,
  tokensMax: number,
): { readonly offset: number; readonly what: string } | undefined {
  let [offset, tokens, brackets] = [0, 0, 0];
  for (const token of new Lexer().lex(text)) {
    if (MARKERS.includes(token)) continue;
    if (!token.startsWith(' ')) tokens += 1;
    if (token === '[' || token === '{') brackets += 1;
    if (token === ']' || token === '}') brackets -= 1;
    if (brackets > DEEPEST) return { offset, what: TOO_DEEP };
    if (tokens > tokensMax)
      return { offset, what: `more than ${tokensMax} values, punctuation marks and lines` };
    offset += token.length;
  }
  return undefined;
}
