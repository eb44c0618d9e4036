// Settings of the virtual machines, from environment variables.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { z } from 'zod';
import { UsageError } from '../../../util/errors.ts';

export interface VagrantSettings {
  readonly box: string;
  /** Where Vagrant downloads the box from. Default: Vagrant's registry. */
  readonly boxUrl?: string;
  /** Default: libvirt if available, else VirtualBox. */
  readonly hypervisor?: HypervisorName;
  /** Default: kvm if hardware virtualisation works, else qemu. */
  readonly driver?: LibvirtDriver;
  readonly memoryMiB: number;
  readonly cpus: number;
}

export type HypervisorName = 'libvirt' | 'virtualbox';
/** qemu: emulation in software. */
export type LibvirtDriver = 'kvm' | 'qemu';

export const BOX_VARIABLE = 'HOLDFAST_VAGRANT_BOX';

const VARIABLES = z.object({
  // The operating system of the reference design. Only for v1.4.5 and VirtualBox: other machines have a box of holdfast's.
  [BOX_VARIABLE]: z.string().default('centos/7'),
  VAGRANT_DEFAULT_PROVIDER: z.enum(['libvirt', 'virtualbox'], { error: 'libvirt or virtualbox' }).optional(),
  HOLDFAST_VAGRANT_DRIVER: z.enum(['kvm', 'qemu'], { error: 'kvm or qemu' }).optional(),
  HOLDFAST_VAGRANT_MEMORY_MIB: whole(256, 'MiB, such as 2048').default(2048),
  HOLDFAST_VAGRANT_CPUS: whole(1, 'cores, such as 2').default(1),
});

function whole(least: number, what: string): z.ZodCoercedNumber {
  const error = `a whole number of ${what}`;
  return z.coerce
    .number({ error })
    .int({ error })
    .min(least, { error: `at least ${least} ${what}` });
}

export function vagrantSettings(environment: NodeJS.ProcessEnv = process.env): VagrantSettings {
  const { data, error } = VARIABLES.safeParse(
    Object.fromEntries(Object.entries(environment).filter(([, value]) => value !== '')),
  );
  if (error) {
    const [issue] = error.issues;
    const name = String(issue?.path[0]);
    const expected = issue?.message ?? 'another value';
    throw new UsageError(`${name}="${environment[name] ?? ''}" is invalid: expected ${expected}`);
  }
  const { VAGRANT_DEFAULT_PROVIDER: hypervisor, HOLDFAST_VAGRANT_DRIVER: driver } = data;
  return {
    ...boxNamed(data.HOLDFAST_VAGRANT_BOX),
    ...(hypervisor && { hypervisor }),
    ...(driver && { driver }),
    memoryMiB: data.HOLDFAST_VAGRANT_MEMORY_MIB,
    cpus: data.HOLDFAST_VAGRANT_CPUS,
  };
}

/** Accepts the path of a .box file or the name of a box. */
function boxNamed(text: string): Pick<VagrantSettings, 'box' | 'boxUrl'> {
  if (!text.endsWith('.box')) return { box: text };
  const path = resolve(text);
  if (!existsSync(path))
    throw new UsageError(`box not found: ${path}`, { hint: 'build one with vagrant/box/build.sh' });
  // Vagrant identifies boxes by name only, so different files need different names.
  const name = path.slice(path.lastIndexOf('/') + 1, -'.box'.length);
  return { box: `holdfast/${name.replaceAll(/[^\w.-]/g, '-')}`, boxUrl: pathToFileURL(path).href };
}
