// Bundles programs with esbuild, which runs in a separate process.
import type { BuildOptions, OutputFile } from 'esbuild';
import { asError } from '../errors.ts';

/**
 * Bundles with esbuild, and restarts its process if that has ended. Ctrl-C in a terminal also ends esbuild's process, and the final report
 * page could otherwise not be built.
 */
export async function bundleWithEsbuild(options: BuildOptions): Promise<readonly OutputFile[]> {
  // esbuild is imported on demand, because most commands do not need it.
  const { build, stop } = await import('esbuild');
  const attempt = async (): Promise<readonly OutputFile[]> =>
    (await build({ ...options, bundle: true, write: false, logLevel: 'silent' })).outputFiles;
  try {
    return await attempt();
  } catch (thrown) {
    if (!/^The service (is no longer running|was stopped)/.test(asError(thrown).message)) throw thrown;
    await stop();
    return attempt();
  }
}
