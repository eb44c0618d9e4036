// The files that give a container of Debian this machine's Node.js, because Debian's own is too old.
import { realpathSync } from 'node:fs';

const { sharedObjects } = process.report.getReport() as { readonly sharedObjects: readonly string[] };

/** Each file on this machine, with its path in the container. A minimal Debian has the other libraries of Node.js. */
export const NODE_FILES: readonly (readonly [from: string, to: string])[] = [
  [process.execPath, '/usr/local/bin/node'],
  ...sharedObjects
    .filter((path) => path.includes('/libatomic.'))
    .map((path) => [realpathSync(path), '/usr/lib/libatomic.so.1'] as const),
];
