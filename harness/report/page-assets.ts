// Bundles the script and the style of the report page.
import { fileURLToPath } from 'node:url';
import { HoldfastError } from '../util/errors.ts';
import { bundleWithEsbuild } from '../util/processes/esbuild.ts';
import type { PageAssets } from './report.ts';

const PAGE_ENTRY_POINT = new URL('./page/main.ts', import.meta.url);

export async function buildPageAssets(): Promise<PageAssets> {
  const files = await bundleWithEsbuild({
    entryPoints: [fileURLToPath(PAGE_ENTRY_POINT)],
    minify: true,
    outdir: 'page',
    platform: 'browser',
    format: 'iife',
    target: 'es2022',
    charset: 'utf8',
  });
  const [script, style] = ['.js', '.css'].map(
    (ending) => files.find(({ path }) => path.endsWith(ending))?.text,
  );
  if (script === undefined || style === undefined)
    throw new HoldfastError('esbuild produced no script or style from harness/report/page/main.ts');
  return { script, style };
}
