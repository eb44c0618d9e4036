// Translates the facts that inspection/host.sh and boot.sh print into defects that the next boot would expose.
import type { Defect } from '../../domain/finding.ts';

interface BootDefectText extends Pick<Defect, 'id' | 'what' | 'consequence' | 'proof' | 'remedy'> {
  /** If the severity is absent, the defect is a weakness that keeps the host from coming back after a reboot. */
  readonly severity?: 'weakness' | 'note' | undefined;
  /** Set if a restart of this program is enough to expose the defect. */
  readonly program?: string;
}

/** The kernel loads these modules by itself when a mount, a firewall rule or an interface needs them. */
const LOADED_ON_DEMAND_PATTERN =
  /^(overlay|x_tables|vxlan|ipip|dummy|tun|(nf|nft|xt|ipt|ip6?table)_.*|ip6?_(tables|set.*))$/;

/** Maps each kind of host fact to a function that describes the defect, given the host and the fact's fields. */
export const BOOT_DEFECT_BY_FACT_KIND: Readonly<
  Record<string, (host: string, first: string, second: string, third: string) => BootDefectText>
> = {
  unit: (host, unit, state) => ({
    id: 'unit-not-enabled',
    what: `${unit} runs on ${host}, but is not enabled`,
    consequence: `${unit} does not start`,
    proof: `systemctl is-enabled ${unit}: ${state}`,
    remedy: `run ${state === 'masked' ? `systemctl unmask ${unit}; ` : ''}systemctl enable ${unit}`,
  }),
  'own-unit': (host, unit) => ({
    id: 'unit-not-enabled',
    what: `${unit} runs on ${host}, but is not enabled`,
    consequence: `${unit} does not start at the next boot`,
    proof: `systemctl is-enabled ${unit}: disabled`,
    remedy: `if the cluster needs it: systemctl enable ${unit}`,
    severity: 'weakness',
  }),
  'no-restart': (host, unit) => ({
    id: 'would-not-start',
    what: `systemd does not restart ${unit} on ${host}`,
    consequence: `${unit} stays down after a crash`,
    proof: `systemctl show ${unit}: Restart=no`,
    remedy: `set Restart=always in the unit ${unit}`,
    severity: 'weakness',
  }),
  firewall: (host, unit) => ({
    id: 'firewall-returns',
    what: `${unit} is stopped on ${host}, but enabled`,
    consequence: 'the next boot may close ports of the cluster',
    proof: `systemctl is-enabled ${unit}: enabled`,
    remedy: `allow the ports of the cluster in ${unit} and start it, or disable it`,
    severity: 'weakness',
  }),
  'saved-rules': (host, file, rule) => ({
    id: 'firewall-returns',
    what: `the firewall of ${host} is stricter after its next boot`,
    consequence: 'the next boot may close ports of the cluster',
    proof: `${file} and the present rules differ in ${rule}`,
    remedy: `bring the rules for INPUT in ${file} in line with the present ones`,
    severity: 'weakness',
  }),
  swap: (host, source, refuses) => ({
    id: 'swap-returns',
    what: `swap is off on ${host} only until its next boot`,
    consequence: refuses ? 'kubelet refuses to start' : 'the host swaps after its next boot',
    proof: `/etc/fstab has ${source}`,
    remedy: 'add the option noauto to that line of /etc/fstab',
    severity: refuses ? undefined : 'weakness',
  }),
  disk: (host, source, target) => ({
    id: 'disk-missing',
    what: `/etc/fstab of ${host} requires a disk that does not exist`,
    consequence: 'the boot stops in emergency mode',
    proof: `${source} for ${target}`,
    remedy: 'correct that line, or add the option nofail',
  }),
  data: (host, folder, proof) => ({
    id: 'etcd-data-not-kept',
    what: `${folder} on ${host} would be another folder after a boot`,
    consequence: 'its etcd member has no data',
    proof,
    remedy: 'keep that folder on a disk that /etc/fstab mounts',
  }),
  hidden: (host, folder, source) => ({
    id: 'folder-would-be-hidden',
    what: `a boot of ${host} would mount something else over ${folder}`,
    consequence: 'programs do not find their files',
    proof: `/etc/fstab has ${source} for it, which is not mounted now`,
    remedy: 'add the option noauto to that line, until the files have been moved',
  }),
  volatile: (host, program, file) => ({
    id: 'file-not-kept',
    what: `${program} on ${host} uses ${file}, which a boot deletes`,
    consequence: `${program} lacks it after the next boot, unless a program writes it again`,
    proof: 'it is in /run, /tmp or /dev/shm',
    remedy: `keep the file in /etc, and let ${program} use that`,
    severity: 'weakness',
  }),
  'socket-folder': (host, unit, folder) => ({
    id: 'file-not-kept',
    what: `${unit} on ${host} has a socket in ${folder}, which a boot deletes`,
    consequence: `${unit} does not start after the next boot, unless a program creates that folder first`,
    proof: `neither tmpfiles.d nor the unit ${unit} names ${folder}`,
    remedy: `add RuntimeDirectory=${folder.replace('/run/', '')} to the unit ${unit}`,
  }),
  sysctl: (host, key, file) => ({
    id: 'sysctl-not-kept',
    what: `${key} is 1 on ${host} only until its next boot`,
    consequence: key.includes('bind') ? 'programs cannot listen on the VIP' : 'traffic of pods is lost',
    proof: `${file} sets it to 0`,
    remedy: `set it to 1 in ${file}`,
  }),
  unset: (host, name, folder) => ({
    id: name.includes('.') ? 'sysctl-not-kept' : 'module-not-kept',
    what: `${name} is on at ${host}, but no file turns it on`,
    consequence: 'it is off after the next boot, unless a program turns it on',
    proof: `it is not in ${folder}`,
    remedy: `add ${name}${name.includes('.') ? '=1' : ''} to a file in ${folder}`,
    // The other settings are only notes, because most distributions and network plugins turn them on by themselves.
    severity: name.includes('bind') ? 'weakness' : 'note',
  }),
  loaded: (host, name) => ({
    id: 'module-not-kept',
    what: `your installer loads the kernel module ${name} on ${host}, but no file keeps it`,
    consequence: 'it is gone after the next boot, unless a program loads it',
    proof: 'it is in neither /etc/modules-load.d nor a unit',
    remedy: `add ${name} to a file in /etc/modules-load.d`,
    severity: LOADED_ON_DEMAND_PATTERN.test(name) ? 'note' : 'weakness',
  }),
  forgotten: (host, name) => ({
    id: name.includes('.') ? 'sysctl-not-kept' : 'module-not-kept',
    what: `only ${host} has no file that turns on ${name}`,
    consequence: 'it is off after the next boot, unless a program turns it on',
    proof: `all other hosts have it in ${name.includes('.') ? 'sysctl.d' : 'modules-load.d'}`,
    remedy: 'copy that file from another host',
    severity: 'weakness',
  }),
  ports: (host, range, ports) => ({
    id: 'ports-may-be-taken',
    what: `outgoing connections of ${host} may take ports of the control plane`,
    consequence: 'a program that restarts may find its port in use',
    proof: `net.ipv4.ip_local_port_range is ${range}, and ${ports} are not reserved`,
    remedy: `add ${ports} to net.ipv4.ip_local_reserved_ports, in a file in /etc/sysctl.d`,
    severity: 'weakness',
  }),
  image: (host, image) => ({
    id: 'image-missing',
    what: `${host} no longer has the image ${image}`,
    consequence: 'its pod starts again only if the registry has it',
    proof: 'containerd does not list it',
    remedy: 'pull or import it now',
    severity: 'weakness',
  }),
  plugin: (host, plugin, file, folders) => ({
    id: 'network-plugin-missing',
    what: `${host} lacks the network plugin ${plugin}`,
    consequence: 'its pods get no network',
    proof: `${file} names it, but it is not in ${folders}`,
    remedy: 'install the CNI plugins again',
  }),
  hostname: (host, name) => ({
    id: 'hostname-not-kept',
    what: `${host} gets another hostname at its next boot`,
    consequence: 'kubelet may register as another node',
    proof: `/etc/hostname has ${name}`,
    remedy: 'write the present name there',
    severity: 'weakness',
  }),
  keys: (host, program, file) => ({
    id: 'file-changed',
    what: `the keys for Secrets in ${file} on ${host} have changed since its apiserver read them`,
    consequence: 'its apiserver starts only if no key in use was removed',
    proof: 'the file is newer than the process',
    remedy: 'check that it has all former keys, then restart one apiserver, and check again',
    program,
  }),
  module: (host, name, file) => ({
    id: 'module-not-kept',
    what: `${host} uses the kernel module ${name}, but forbids loading it`,
    consequence: 'pods or Services may not work after the next boot',
    proof: `${file} names it`,
    remedy: `allow ${name} in ${file}`,
    severity: 'weakness',
  }),
  address: (host, address) => ({
    id: 'address-not-kept',
    what: `the cluster uses the address ${address} of ${host}, which no file configures`,
    consequence: 'it is gone after the next boot, unless a program adds it',
    proof: 'it is not from DHCP, and in no file of netplan, NetworkManager, networkd or ifupdown',
    remedy: 'add it to the configuration of the network',
    severity: 'weakness',
  }),
  'fixed-vip': (host, vip, file) => ({
    id: 'vip-configured-statically',
    what: `the network of ${host} is configured with the VIP`,
    consequence: 'two hosts may have the VIP after its next boot',
    proof: `${file} has ${vip}`,
    remedy: 'leave that address to the program that moves it',
    severity: 'weakness',
  }),
  manifests: (host, pod) => ({
    id: 'two-manifests',
    what: `${host} has several manifests of ${pod}`,
    consequence: 'kubelet may start another one next time',
    proof: 'kubelet reads every file in its folder of manifests whose name does not start with a dot',
    remedy: 'move copies out of that folder',
    severity: 'weakness',
  }),
  changed: (host, program, file) => ({
    id: 'file-changed',
    what: `${file} on ${host} has changed since ${program} read it`,
    consequence: `${program} uses untried settings after its next start`,
    proof: 'the file is newer than the process',
    remedy: `review the file, and restart ${program} while the other hosts are healthy`,
    severity: 'weakness',
  }),
  refused: (host, program, file, proof) => ({
    id: 'would-not-start',
    what: `${program} on ${host} would not start again with ${file}`,
    consequence: `${program} does not work`,
    proof,
    remedy: `repair ${file} before ${program} restarts`,
    program,
  }),
};
