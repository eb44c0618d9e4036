// Lists all providers of hosts. To add a provider, add an entry to `PROVIDERS`.
import type { ImageTags, Provider } from '../../hosts/provider.ts';
import type { TopologyPurpose } from '../../domain/topology/rules.ts';
import { unknownNameError } from '../../util/suggest.ts';
import { ContainersProvider } from './containers/containers.ts';
import { findEngine, noEngineError } from './engine/engine.ts';
import { InventoryProvider } from './inventory/inventory.ts';
import { VagrantProvider } from './vagrant/vagrant.ts';

export interface ProviderDefinition {
  readonly name: string;
  /** A one-sentence description, which `holdfast list` prints. */
  readonly summary: string;
  /** Whether hosts are containers of the local Docker Engine. */
  readonly needsImages: boolean;
  /** Whether the hosts use the CPU and memory of this machine. */
  readonly isLocal: boolean;
  /** Set if the machine has no route to a lab and the lab none to the machine, so that a lab can have the addresses of real hosts. */
  readonly isSealed?: true;
  /**
   * Without images, the provider can list, attach to and destroy labs, but not create them. Installs and starts nothing.
   * @param box path of the box for virtual machines
   * @throws EnvironmentError when the Docker Engine does not respond
   */
  open(images?: ImageTags, box?: string): Promise<Provider>;
}

export const PROVIDERS: readonly ProviderDefinition[] = [
  {
    name: 'containers',
    summary: 'privileged systemd containers on an internal network of the local Docker Engine',
    needsImages: true,
    isLocal: true,
    isSealed: true,
    open: async (images?: ImageTags): Promise<Provider> => {
      const docker = await findEngine();
      if (!docker) throw noEngineError();
      return new ContainersProvider({ docker, ...(images && { images }) });
    },
  },
  {
    name: 'inventory',
    summary: 'existing hosts, reached over SSH (ssh: in the topology, for all hosts or for each one)',
    needsImages: false,
    isLocal: false,
    open: () => Promise.resolve(new InventoryProvider()),
  },
  {
    name: 'vagrant',
    summary: 'virtual machines that Vagrant creates from a box, with libvirt or VirtualBox',
    needsImages: false,
    isLocal: true,
    open: (_, box) => Promise.resolve(new VagrantProvider({ box })),
  },
];

export function providerDefinition(name: string): ProviderDefinition {
  const kind = PROVIDERS.find((one) => one.name === name);
  if (kind) return kind;
  throw unknownNameError(
    'provider',
    name,
    PROVIDERS.map((one) => one.name),
  );
}

/** Returns the purpose of a topology on this provider, which selects the validation rules and defaults for the topology. */
export function topologyPurposeOf({ isLocal }: ProviderDefinition): TopologyPurpose {
  return isLocal ? 'lab' : 'existing hosts';
}
