// Finds reasons why a host would not come back from a reboot in its present state.
import type { Defect } from '../../domain/finding.ts';
import type { HostFact, ProgramFacts } from '../../domain/inspection.ts';
import { defineRuleSet, weaknessRule } from '../rule.ts';
import { BOOT_DEFECT_BY_FACT_KIND } from './boot-facts.ts';
import { hostFactsOfKind, type InspectedCluster, inspectedClusterOf } from './inspected.ts';

export const BOOT_RULES = defineRuleSet({
  subject: 'The next boot',
  needs: ['hosts'],
  uses: ['nodes'],
  rules: {
    'would-not-start': weaknessRule(
      'A program would not start again with its present files, or systemd would not restart it.',
      'Repair the file before the program restarts.',
    ),
    'unit-not-enabled': weaknessRule('A unit runs, but is not enabled.', 'Enable it.'),
    'firewall-returns': weaknessRule(
      'The next boot would load stricter firewall rules.',
      'Save the present rules, or disable that firewall.',
    ),
    'swap-returns': weaknessRule(
      'Swap is off only until the next boot.',
      'Add noauto to its line in /etc/fstab.',
    ),
    'disk-missing': weaknessRule(
      '/etc/fstab requires a disk that does not exist.',
      'Correct the line, or add nofail.',
    ),
    'etcd-data-not-kept': weaknessRule(
      'The data of etcd is on a file system that a boot does not mount again.',
      'Keep it on a disk in /etc/fstab.',
    ),
    'folder-would-be-hidden': weaknessRule(
      'The next boot would mount a file system over a folder that the cluster uses.',
      'Add noauto to the line in /etc/fstab until you have moved the files.',
    ),
    'file-not-kept': weaknessRule(
      'A program uses a file in /run, /tmp or /dev/shm.',
      'Keep the file in /etc.',
    ),
    'file-changed': weaknessRule(
      'A file has changed since its program read it.',
      'Review it, and restart the program while the other hosts are healthy.',
    ),
    'sysctl-not-kept': weaknessRule(
      'A kernel setting is on only until the next boot.',
      'Set it in /etc/sysctl.d.',
    ),
    'module-not-kept': weaknessRule(
      'A kernel module in use would not be loaded again.',
      'List it in /etc/modules-load.d, and allow it.',
    ),
    'ports-may-be-taken': weaknessRule(
      'The range of ephemeral ports covers ports of the control plane.',
      'Reserve them with net.ipv4.ip_local_reserved_ports.',
    ),
    'image-missing': weaknessRule('A host no longer has the image of a static pod.', 'Pull or import it.'),
    'network-plugin-missing': weaknessRule('A CNI plugin in use was deleted.', 'Install the plugins again.'),
    'hostname-not-kept': weaknessRule(
      'A host gets another name at its next boot.',
      'Write the present name to /etc/hostname.',
    ),
    'address-not-kept': weaknessRule(
      'The cluster uses an address that was added by hand.',
      'Add it to the configuration of the network.',
    ),
    'vip-configured-statically': weaknessRule(
      'The network of a host is configured with the VIP.',
      'Remove the VIP from the network configuration; keepalived or kube-vip assigns it.',
    ),
    'two-manifests': weaknessRule(
      'A static pod has several manifests.',
      'Move the copies out of the folder.',
    ),
  },
  check: (snapshot) => bootDefects(inspectedClusterOf(snapshot)),
});

/** A change to the file behind one of these flags is not reported, because the program reloads the file or holdfast tests it directly. */
const RELOADED_FILE_FLAGS =
  /kubeconfig$|^(tls-|proxy-client|kubelet-client|cluster-signing|peer-(cert|key)|cert-file|key-file|etcd-(cert|key))|client-ca-file|^(authentication|authorization)-config$/;

function bootDefects(inspected: InspectedCluster): readonly Defect[] {
  const { hosts, nodes } = inspected;
  const persistedSettings = [...Map.groupBy(hostFactsOfKind(inspected, 'kept'), ([, name = '']) => name)];
  return hosts.flatMap(({ host, facts, programs }) => {
    const refusesSwap = facts.some(([kind]) => kind === 'refuses-swap');
    const isNode = hosts.length > 2 && nodes.some(({ name }) => name === host);
    const forgotten = persistedSettings.filter(
      ([, same]) => isNode && same.length === hosts.length - 1 && same.every(([other]) => other !== host),
    );
    // Direct routing needs the VIP in the configuration of the loopback, and hides it from ARP.
    const isVipHidden = facts.some(([kind, , arp]) => kind === 'vip-present' && arp === 'silent');
    const all = [
      ...facts.filter(([kind]) => kind !== 'fixed-vip' || !isVipHidden),
      ...forgotten.map(([name]): HostFact => ['forgotten', name]),
      ...programs.flatMap(bootFactsOfProgram),
    ].map(([kind, ...fields]): HostFact => {
      if (kind === 'swap' && refusesSwap) return [kind, ...fields, 'refuses'];
      return [
        kind === 'login' && ['kubelet', 'kube-proxy'].includes(fields[0] ?? '') ? 'refused' : kind,
        ...fields,
      ];
    });
    const refused = all.filter(([kind]) => kind === 'refused').map(([, , file]) => file);
    const defects = all.flatMap(([kind, first = '', second = '', third = '']): Defect[] => {
      const meaning = BOOT_DEFECT_BY_FACT_KIND[kind]?.(host, first, second, third);
      if (!meaning || (kind === 'changed' && refused.includes(second))) return [];
      const { severity, program, ...texts } = meaning;
      const shows = severity ? undefined : ({ when: 'boot', hosts: [host], program } as const);
      return [
        {
          ...texts,
          severity: severity ?? 'weakness',
          where: host,
          shows,
          about: aboutFact(kind, first, second),
        },
      ];
    });
    return [...new Map(defects.map((one) => [one.what, one])).values()];
  });
}

/** Facts of these kinds name a program or unit, and then one of its files. */
const PROGRAM_FACT_KINDS: ReadonlySet<string> = new Set([
  'refused',
  'volatile',
  'socket-folder',
  'changed',
  'keys',
]);

function aboutFact(kind: string, first: string, second: string): NonNullable<Defect['about']> {
  if (PROGRAM_FACT_KINDS.has(kind)) return { programs: [first], text: second };
  if (kind === 'no-restart') return { programs: [`${first}.service`], text: 'Restart' };
  return kind.endsWith('unit')
    ? { programs: [first, 'system-preset'], text: `disable ${first}` }
    : { programs: [] };
}

function bootFactsOfProgram({ name, flags, files = [] }: ProgramFacts): HostFact[] {
  const fileFacts = files.flatMap(({ flag, path, state }): HostFact[] => {
    if (state === 'missing') return [['refused', name, path, `--${flag} names it, but it does not exist`]];
    const isReloaded = RELOADED_FILE_FLAGS.test(flag) || flags[`${flag}-automatic-reload`] === 'true';
    return state === 'changed' && !isReloaded
      ? [[flag === 'encryption-provider-config' ? 'keys' : 'changed', name, path]]
      : [];
  });
  const isForced = flags['force-new-cluster'] === 'true';
  return isForced
    ? [...fileFacts, ['refused', name, 'its flags', '--force-new-cluster makes it leave the other members']]
    : fileFacts;
}
