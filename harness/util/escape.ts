// Escapes untrusted text, such as names and program output, so that it appears literally in the terminal, Markdown and Mermaid.
import { stripVTControlCharacters } from 'node:util';

/** Removes control characters, which could move the cursor or change colours, and those that reverse text. Line breaks and tabs are kept. */
export function stripControlCharacters(text: string): string {
  return stripVTControlCharacters(text).replaceAll(/[^\P{Cc}\n\t]|[\u202A-\u202E\u2066-\u2069]/gu, '');
}

/** Joins the lines of a text with "; ", and removes control characters. */
export function toSingleLine(text: string): string {
  return stripControlCharacters(text)
    .trim()
    .replaceAll(/\s*\n\s*/g, '; ');
}

/** Converts a text to one escaped line of Markdown, which is also safe in a table, heading or list item. */
export function escapeMarkdown(text: string): string {
  return (
    toSingleLine(text)
      // An underscore inside a word is not escaped, because Markdown ignores it and escaping would make most names hard to read.
      .replaceAll(/[\\`*[\]|~]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu, String.raw`\$&`)
      .replaceAll('&', '&amp;')
      .replaceAll('<', '&lt;')
      // GitHub ignores a backslash before the "$" of a formula, the "@" of a mention and the "#" of an issue.
      .replaceAll(/\$|(?<!\w)@(?=\w)|#(?=\d)/g, '<span>$&</span>')
      // At the start of a line, these characters would begin a list, heading or quotation.
      .replace(/^(?:[-+](?=[\s-]|$)|#(?=[#\s]|$)|[>=])/, String.raw`\$&`)
      .replace(/^(\d+)([.)])(?=\s|$)/, String.raw`$1\$2`)
  );
}

/** Converts a text to one line that is safe anywhere in a Mermaid diagram. Special characters become entity codes such as "#35;". */
export function escapeMermaid(text: string): string {
  return toSingleLine(text).replaceAll(/[!-'*:-@[-`{-~]/g, (character) => `#${character.charCodeAt(0)};`);
}
