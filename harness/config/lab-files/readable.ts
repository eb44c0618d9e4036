// Gives the rules of lint the texts of the user's files, in which they look up the line of a finding.
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { ReadableUserFiles, UserFiles } from '../../domain/topology/user-files.ts';

export function readableUserFiles(userFiles: UserFiles): ReadableUserFiles {
  const texts = new Map<string, string>();
  const read = (source: string): string => {
    const text = texts.get(source) ?? readTextOrEmpty(resolve(userFiles.folder, source));
    texts.set(source, text);
    return text;
  };
  return { ...userFiles, read };
}

function readTextOrEmpty(path: string): string {
  try {
    const content = readFileSync(path);
    return content.includes(0) ? '' : content.toString();
  } catch {
    // A link may lead to a path that exists only on the host. A finding then names the file without a line.
    return '';
  }
}
