// Detects kernel features from the kernel's configuration and modules.
import { readFile } from 'node:fs/promises';
import { release } from 'node:os';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';

export interface KernelFeature {
  readonly name: string;
  /** The option's name in the kernel configuration, without the prefix CONFIG_. */
  readonly option: string;
  /** The module's name in /proc/modules. */
  readonly module: string;
}

/** The state is `unknown` if the module was not found and the kernel configuration is not available. */
export type KernelFeatureState = 'present' | 'absent' | 'unknown';

/** The contents of the files that list the kernel's configuration and modules. */
export interface KernelDescription {
  readonly config: string | undefined;
  readonly loadedModules: string;
  /** The contents of modules.builtin and modules.dep. */
  readonly installedModules: string;
}

export async function readKernelDescription(): Promise<KernelDescription> {
  const read = (path: string): Promise<string | undefined> => readFile(path, 'utf8').catch(() => undefined);
  const folder = `/lib/modules/${release()}`;
  const zipped = await readFile('/proc/config.gz').catch(() => undefined);
  const config = zipped
    ? (await promisify(gunzip)(zipped)).toString('utf8')
    : await read(`/boot/config-${release()}`);
  const installed = await Promise.all([read(`${folder}/modules.builtin`), read(`${folder}/modules.dep`)]);
  return {
    config,
    loadedModules: (await read('/proc/modules')) ?? '',
    installedModules: installed.map((text) => text ?? '').join('\n'),
  };
}

export function kernelFeatureState(
  kernel: KernelDescription,
  { option, module }: KernelFeature,
): KernelFeatureState {
  const name = module.replaceAll(/[-_]/g, '[-_]');
  if (new RegExp(`^${name} `, 'm').test(kernel.loadedModules)) return 'present';
  if (new RegExp(`/${name}\\.ko`).test(kernel.installedModules)) return 'present';
  if (kernel.config === undefined) return 'unknown';
  // Only built-in features (=y) count here, because an installed module (=m) would have been found above.
  return new RegExp(`^CONFIG_${option}=y$`, 'm').test(kernel.config) ? 'present' : 'absent';
}
