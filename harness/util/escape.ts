// Makes text from elsewhere, such as names and program output, appear as it is in other formats.
import { stripVTControlCharacters } from 'node:util';

/** Without control characters, which could move the cursor or change colours. Keeps line breaks and tabs. */
export function printable(text: string): string {
  return stripVTControlCharacters(text).replaceAll(/[^\P{Cc}\n\t]/gu, '');
}

/** Joins the lines into one. */
export function oneLine(text: string): string {
  return printable(text)
    .trim()
    .replaceAll(/\s*\n\s*/g, '; ');
}

/** One line for Markdown, also in a table, heading or list item. */
export function escapeMarkdown(text: string): string {
  return (
    oneLine(text)
      // "_" within a word has no meaning, and most names would become hard to read.
      .replaceAll(/[\\`*[\]|~]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu, String.raw`\$&`)
      .replaceAll('&', '&amp;')
      .replaceAll('<', '&lt;')
      // GitHub ignores a backslash before the "$" of a formula, the "@" of a mention and the "#" of an issue.
      .replaceAll(/\$|(?<!\w)@(?=\w)|#(?=\d)/g, '<span>$&</span>')
      // At the beginning, these would start a list, heading or quotation.
      .replace(/^(?:[-+](?=[\s-]|$)|#(?=[#\s]|$)|[>=])/, String.raw`\$&`)
      .replace(/^(\d+)([.)])(?=\s|$)/, String.raw`$1\$2`)
  );
}

/** One line for any text in a Mermaid diagram, which writes special characters as #35; */
export function escapeMermaid(text: string): string {
  return oneLine(text).replaceAll(/[!-'*:-@[-`{-~]/g, (character) => `#${character.charCodeAt(0)};`);
}
