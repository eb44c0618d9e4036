// A repository that exists only in memory.
import { SourceTree } from '../../harness/config/repository/source-tree.ts';

export function treeOf(files: Readonly<Record<string, string>>): SourceTree {
  return new SourceTree(Object.keys(files), (path) => (Object.hasOwn(files, path) ? files[path] : undefined));
}
