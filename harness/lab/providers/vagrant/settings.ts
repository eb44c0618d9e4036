// Reads the settings of the virtual machines from environment variables.
import { z } from 'zod';
import { UsageError } from '../../../util/errors.ts';

export interface VagrantSettings {
  /** The name, URL or path of the Vagrant box. */
  readonly box?: string;
  /** The default hypervisor is libvirt if it is available, and otherwise VirtualBox. */
  readonly hypervisor?: HypervisorName;
  /** The default driver is kvm if hardware virtualisation works, and otherwise qemu. */
  readonly driver?: LibvirtDriver;
  readonly memoryMiB: number;
  readonly cpus: number;
}

export type HypervisorName = 'libvirt' | 'virtualbox';
/** `kvm` uses hardware virtualisation, and `qemu` emulates the CPU in software. */
export type LibvirtDriver = 'kvm' | 'qemu';

export const BOX_VARIABLE = 'HOLDFAST_VAGRANT_BOX';

const ENVIRONMENT_SCHEMA = z.object({
  [BOX_VARIABLE]: z.string().optional(),
  VAGRANT_DEFAULT_PROVIDER: z.enum(['libvirt', 'virtualbox'], { error: 'libvirt or virtualbox' }).optional(),
  HOLDFAST_VAGRANT_DRIVER: z.enum(['kvm', 'qemu'], { error: 'kvm or qemu' }).optional(),
  HOLDFAST_VAGRANT_MEMORY_MIB: wholeNumberSchema(256, 'MiB, such as 2048').default(2048),
  HOLDFAST_VAGRANT_CPUS: wholeNumberSchema(1, 'cores, such as 2').default(1),
});

function wholeNumberSchema(minimum: number, what: string): z.ZodCoercedNumber {
  const error = `a whole number of ${what}`;
  return z.coerce
    .number({ error })
    .int({ error })
    .min(minimum, { error: `at least ${minimum} ${what}` });
}

export function vagrantSettings(environment: NodeJS.ProcessEnv = process.env): VagrantSettings {
  const { data, error } = ENVIRONMENT_SCHEMA.safeParse(
    Object.fromEntries(Object.entries(environment).filter(([, value]) => value !== '')),
  );
  if (error) {
    const [issue] = error.issues;
    const name = String(issue?.path[0]);
    const expected = issue?.message ?? 'another value';
    throw new UsageError(`${name}="${environment[name] ?? ''}" is invalid: expected ${expected}`);
  }
  const { [BOX_VARIABLE]: box, VAGRANT_DEFAULT_PROVIDER: hypervisor, HOLDFAST_VAGRANT_DRIVER: driver } = data;
  return {
    ...(box !== undefined && { box }),
    ...(hypervisor && { hypervisor }),
    ...(driver && { driver }),
    memoryMiB: data.HOLDFAST_VAGRANT_MEMORY_MIB,
    cpus: data.HOLDFAST_VAGRANT_CPUS,
  };
}
