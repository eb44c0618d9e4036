// What is really in compiled JavaScript: esbuild begins the code of each source file with a comment that has its path.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** @returns folders such as node_modules/yaml, which are also the keys of package-lock.json */
export function bundledPackages(folder: string): readonly string[] {
  const files = readdirSync(folder).filter((name) => name.endsWith('.js'));
  const paths = files.flatMap(
    (name) => readFileSync(join(folder, name), 'utf8').match(/^\/\/ \S*node_modules\/\S+$/gm) ?? [],
  );
  return [
    ...new Set(
      paths.flatMap((path) => /(?=node_modules).*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []),
    ),
  ];
}
