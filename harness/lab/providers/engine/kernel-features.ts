// Detects kernel features from the kernel's configuration and modules.

export interface KernelFeature {
  readonly name: string;
  /** The option's name in the kernel configuration, without the prefix CONFIG_. */
  readonly option: string;
  /** The module's name in /proc/modules. */
  readonly module: string;
}

/** The state is `unknown` if the module is not loaded, and the installed modules cannot be seen, as in a container. */
export type KernelFeatureState = 'present' | 'absent' | 'unknown';

/** The contents of the files that list the kernel's configuration and modules. */
export interface KernelDescription {
  readonly config: string | undefined;
  readonly loadedModules: string;
  /** The contents of modules.builtin and modules.dep. */
  readonly installedModules: string;
}

export function kernelFeatureState(
  kernel: KernelDescription,
  { option, module }: KernelFeature,
): KernelFeatureState {
  const name = module.replaceAll(/[-_]/g, '[-_]');
  if (new RegExp(`^${name} `, 'm').test(kernel.loadedModules)) return 'present';
  if (new RegExp(`/${name}\\.ko`).test(kernel.installedModules)) return 'present';
  if (kernel.config === undefined) return kernel.installedModules === '' ? 'unknown' : 'absent';
  const [, built] = new RegExp(`^CONFIG_${option}=([ym])$`, 'm').exec(kernel.config) ?? [];
  if (built === 'y') return 'present';
  return built === 'm' && kernel.installedModules === '' ? 'unknown' : 'absent';
}
