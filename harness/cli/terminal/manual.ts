// Messages and help texts refer to the manual as docs/<page>.md. This module points those references to the folder in which holdfast is
// installed.
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const DOCS_FOLDER = fileURLToPath(new URL('../../../docs/', import.meta.url));

/** Replaces each docs/<page>.md in a text with a path that the user can open from the current directory. */
export function resolveDocPaths(text: string): string {
  return text.replaceAll(/\bdocs\/([\w.-]+\.md)\b/g, (_, page: string) => {
    const path = join(DOCS_FOLDER, page);
    const shorter = relative('', path);
    return shorter.startsWith('..') ? path : shorter;
  });
}
