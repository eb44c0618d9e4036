// Bundles a program into one JavaScript file, to run it on hosts or independently of this checkout.
import { fileURLToPath } from 'node:url';
import { HoldfastError } from '../errors.ts';
import { bundleWithEsbuild } from './esbuild.ts';

/** By the URL of the main file. */
const bundles = new Map<string, Promise<string>>();

/**
 * @param entry the program's main file
 * @returns the source of an ES module for Node 18 or newer
 */
export function bundleProgram(entry: URL): Promise<string> {
  const bundle = bundles.get(entry.href) ?? bundleOnce(entry);
  bundles.set(entry.href, bundle);
  bundle.catch(() => bundles.delete(entry.href));
  return bundle;
}

async function bundleOnce(entry: URL): Promise<string> {
  const [bundle] = await bundleWithEsbuild({
    entryPoints: [fileURLToPath(entry)],
    platform: 'node',
    format: 'esm',
    target: 'node18',
  });
  if (!bundle) throw new HoldfastError(`esbuild produced no output for ${entry.pathname}`);
  return bundle.text;
}
