// Bundles a program into one JavaScript file, to run it on hosts or independently of this checkout.
import { fileURLToPath } from 'node:url';
import { HoldfastError } from '../errors.ts';
import { bundleWithEsbuild } from './esbuild.ts';

/**
 * @param entry the program's main file
 * @returns the source of an ES module for Node 18 or newer
 */
export async function bundleProgram(entry: URL): Promise<string> {
  const [bundle] = await bundleWithEsbuild({
    entryPoints: [fileURLToPath(entry)],
    platform: 'node',
    format: 'esm',
    target: 'node18',
  });
  if (!bundle) throw new HoldfastError(`esbuild produced no output for ${entry.pathname}`);
  return bundle.text;
}
