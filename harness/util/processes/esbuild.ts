// Bundles programs with esbuild, which works in a process of its own.
import type { BuildOptions, OutputFile } from 'esbuild';
import { asError } from '../errors.ts';

/** Ctrl-C in a terminal also ends esbuild's process, which would then refuse all work, such as the page of the last report. */
export async function bundledFiles(options: BuildOptions): Promise<readonly OutputFile[]> {
  // Imported on demand, because most commands do not need it.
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
