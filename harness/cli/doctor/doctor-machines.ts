// Doctor finding about virtual machines, which only the provider `vagrant` needs.
import type { Finding } from '../../lab/providers/engine/finding.ts';
import { chooseHypervisor, libvirtDriver } from '../../lab/providers/vagrant/available.ts';

export async function machinesFinding(): Promise<Finding> {
  const base = { requirement: 'Vagrant', required: false } as const;
  const choice = await chooseHypervisor(undefined);
  if ('reason' in choice) {
    return {
      ...base,
      state: 'missing',
      detail: `${choice.reason}: provider vagrant is not available`,
      fix: 'as root: apt-get install vagrant vagrant-libvirt libvirt-daemon-system qemu-system-x86 dnsmasq-base, then start libvirtd',
    };
  }
  const { name } = choice.hypervisor;
  if (name === 'libvirt' && (await libvirtDriver()) === 'qemu') {
    const detail =
      'with libvirt, but without hardware virtualisation: machines are emulated and ten times slower';
    return { ...base, state: 'limited', detail };
  }
  return { ...base, state: 'ok', detail: `with ${name}` };
}
