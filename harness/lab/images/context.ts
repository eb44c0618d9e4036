// Reads a build context from fixtures/images, with the same bytes and modes on every machine.
import { readdir, readFile, stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { pack } from 'tar-stream';

export interface BuildContextFile {
  /** The file's path inside the build context, with forward slashes. */
  readonly path: string;
  /** The mode is 0o755 or 0o644, because Git stores only the executable bit. */
  readonly mode: number;
  readonly content: Buffer;
}

const imagesFolder = fileURLToPath(new URL('../../../fixtures/images/', import.meta.url));

export function buildContextFolder(name: string): string {
  return join(imagesFolder, name);
}

/** Returns all files of the folder except tests, sorted by path. */
export async function readBuildContext(folder: string): Promise<readonly BuildContextFile[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const paths = entries
    .filter((entry) => entry.isFile() && !entry.name.endsWith('.test.ts'))
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)).replaceAll('\\', '/'))
    .sort();
  return Promise.all(
    paths.map(async (path) => {
      const file = join(folder, path);
      const executable = ((await stat(file)).mode & 0o100) !== 0;
      return { path, mode: executable ? 0o755 : 0o644, content: await readFile(file) };
    }),
  );
}

/** Packs files with a fixed timestamp, so that the build cache of the engine works. */
export async function packBuildContext(files: readonly BuildContextFile[]): Promise<Buffer> {
  const archive = pack();
  for (const file of files) {
    archive.entry({ name: file.path, mode: file.mode, mtime: new Date(0) }, file.content);
  }
  archive.finalize();
  return buffer(archive as AsyncIterable<Buffer>);
}
