// Lists the files in a folder that the user passes.
import { type Dirent, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { asError, UsageError } from '../util/errors.ts';

const MAX_FILES_IN_FOLDER = 2_000;

export function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

/**
 * Lists the files recursively, in sorted order. Skips hidden entries, node_modules and symbolic links to folders.
 * @param onUnreadable is called for a subfolder that cannot be read; by default, the error is thrown
 * @throws UsageError if there are too many files, or if a folder cannot be read
 */
export function listFilesRecursively(
  folder: string,
  maxFiles = MAX_FILES_IN_FOLDER,
  onUnreadable?: (subfolder: string, error: UsageError) => void,
): readonly string[] {
  const files: string[] = [];
  const open = [folder];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    for (const entry of readFolderEntries(next, next === folder ? undefined : onUnreadable)) {
      const path = join(next, entry.name);
      if (entry.name.startsWith('.') || entry.name === 'node_modules') continue;
      if (entry.isDirectory()) open.push(path);
      else if (entry.isFile() || (entry.isSymbolicLink() && isFile(path))) files.push(path);
    }
    if (files.length + open.length > maxFiles)
      throw new UsageError(`${folder} has more than ${maxFiles} files and folders`, {
        hint: 'pass the folder of one cluster',
      });
  }
  return files.sort();
}

function readFolderEntries(
  folder: string,
  onUnreadable: ((subfolder: string, error: UsageError) => void) | undefined,
): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (thrown) {
    const error = new UsageError(`cannot read the folder ${folder}`, { cause: asError(thrown) });
    if (!onUnreadable) throw error;
    onUnreadable(folder, error);
    return [];
  }
}

export function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
