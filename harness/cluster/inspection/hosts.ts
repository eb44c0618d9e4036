// Reads the programs of a host, the files that they name, and what its next boot would change (host.sh, boot.sh).
import { readFile } from 'node:fs/promises';
import { staticPodPidsScript } from '../../config/static-pods.ts';
import { parseYaml } from '../../config/yaml-documents.ts';
import { type Host, shellQuote, LOWER_PRIORITY_COMMAND } from '../../hosts/host.ts';
import { CONTROL_PLANE_PROGRAMS } from '../../domain/control-plane-pods.ts';
import { KUBEADM_ADMIN_KUBECONFIG } from '../../domain/distributions.ts';
import type { FileFacts, HostFact, InspectedHost, ProgramFacts } from '../../domain/inspection.ts';
import {
  BALANCER_PROGRAMS,
  type BalancerProgram,
  type Description,
  isBalancerProgram,
  type ProcessName,
  vipCandidateHosts,
} from '../../domain/description.ts';
import { endpointPort, hasVipHolder, keepalivedConfPath, distributionLayoutOf } from '../../domain/facts.ts';
import { ETCD_PEER_PORT, ETCD_PORT } from '../../domain/ports.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { type HostSurvey, MAIN_PID_SHELL_FUNCTION } from '../survey/host-survey.ts';
import { parseCommandLineFlags, toHostPath, findPodOfProgram, type StaticPod } from '../survey/manifests.ts';
import { findProgramOnHost } from '../survey/settings.ts';
import { parsePemCertificates } from './certificates.ts';
import { versionFromImage } from './objects.ts';

const SHELL_LIBRARY_FILES = [new URL('host.sh', import.meta.url), new URL('boot.sh', import.meta.url)];
const PROGRAMS_WITH_FLAGS = [...CONTROL_PLANE_PROGRAMS, 'etcd', 'kube-vip', 'kubelet'] as const;
const FILE_FLAG_PATTERN = /(file|config|certificate|key|authority)$/;
/** Matches flags whose file may be missing, because the program creates the file or starts without it. */
const OPTIONAL_FILE_FLAG_PATTERN = /bootstrap|log|lock|cloud-config/;
/** Maps each certificate flag to the flag of the matching private key. */
const KEY_FLAG_BY_CERT_FLAG = {
  'tls-cert-file': 'tls-private-key-file',
  'kubelet-client-certificate': 'kubelet-client-key',
  'proxy-client-cert-file': 'proxy-client-key-file',
  'etcd-certfile': 'etcd-keyfile',
  'cert-file': 'key-file',
  'peer-cert-file': 'peer-key-file',
};
const CHECKED_SYSCTLS = [
  'net.ipv4.ip_forward',
  'net.bridge.bridge-nf-call-iptables',
  'net.ipv4.ip_nonlocal_bind',
];
/** The default ports of kubelet, kube-controller-manager and kube-scheduler. */
const COMPONENT_PORTS = [10_250, 10_257, 10_259];
const DEFAULT_BALANCER_CONFIGS = { haproxy: '/etc/haproxy/haproxy.cfg', nginx: '/etc/nginx/nginx.conf' };

interface HostToInspect {
  readonly host: Host;
  readonly survey: HostSurvey;
  readonly topology: Description;
  readonly instance: VrrpInstance | undefined;
}

export async function inspectHost(subject: HostToInspect): Promise<InspectedHost> {
  const { host, survey } = subject;
  const found = PROGRAMS_WITH_FLAGS.flatMap((name) => {
    const flags = effectiveFlagsOf(survey, name);
    return flags ? { name, flags } : [];
  });
  const calls = [
    ...found.flatMap(({ name, flags }) => programCheckCommands(subject, name, flags)),
    ...auxiliaryCheckCommands(subject),
    ...rebootCheckCommands(subject, JSON.stringify(found)),
    shellQuote(['needs', ...requiredInspectionTools(subject.topology, found)]),
    'fact end',
  ];
  // The calls form one block with stdin closed, so that no command consumes the rest of the script.
  const stdin = [
    ...(await Promise.all(SHELL_LIBRARY_FILES.map((file) => readFile(file, 'utf8')))),
    MAIN_PID_SHELL_FUNCTION,
    LOWER_PRIORITY_COMMAND,
    '{',
    ...calls,
    '} < /dev/null 2> /dev/null; true',
  ].join('\n');
  const { stdout } = await host.run(['sh', '-s'], { stdin });
  const facts = stdout.split('\n').map((line) => line.split('\t') as unknown as HostFact);
  if (!facts.some(([kind]) => kind === 'end'))
    throw new EnvironmentError('the script that reads them ended early');
  const programs = found.map(({ name, flags }): ProgramFacts => {
    const pod = findPodOfProgram(survey.pods, name);
    const files = parseFileFacts(facts.filter(([kind, program]) => kind === 'file' && program === name));
    return {
      host: host.name,
      name,
      flags,
      files,
      version: versionFromImage(pod?.images[0]),
      isRunning: !pod || name in survey.programs,
    };
  });
  const more = [...duplicateManifestFacts(survey), ...(await checkKubeletConfig(subject, programs, facts))];
  return { host: host.name, programs, facts: [...facts.filter(([kind]) => kind !== 'file'), ...more] };
}

function requiredInspectionTools(
  topology: Description,
  found: readonly Pick<ProgramFacts, 'flags'>[],
): readonly string[] {
  const hasKeys = found.some(({ flags }) => Object.keys(KEY_FLAG_BY_CERT_FLAG).some((flag) => flag in flags));
  return [
    'curl',
    'ip',
    'pgrep',
    'sha256sum',
    ...(hasKeys ? ['openssl'] : []),
    ...(distributionLayoutOf(topology).configuresEachBoot ? [] : ['systemctl']),
  ];
}

/** Returns the flags of a program, including settings from environment variables (etcd, kube-vip) and from etcd's configuration file. */
function effectiveFlagsOf(survey: HostSurvey, name: ProcessName): ProgramFacts['flags'] | undefined {
  const program =
    findProgramOnHost(survey, name) ?? (name === 'kube-apiserver' ? survey.loggedApiserver : undefined);
  const kubeconfig = name === 'kubelet' ? survey.kubeletAccess?.kubeconfig : undefined;
  if (!program) return kubeconfig === undefined ? undefined : { kubeconfig };
  const { words, env = {}, config = '' } = program;
  const etcdFlags = [
    ...Object.entries(env).flatMap(([key, value]) =>
      key.startsWith('ETCD_') ? `--${key.slice(5).toLowerCase().replaceAll('_', '-')}=${value}` : [],
    ),
    ...[...config.matchAll(/^([\w-]+): *"?([^\s"]+)/gm)].map(
      ([, key = '', value = '']) => `--${key}=${value}`,
    ),
  ];
  return {
    ...(name === 'etcd' && parseCommandLineFlags(etcdFlags)),
    ...(name === 'kube-vip' && env),
    ...parseCommandLineFlags(words),
  };
}

function selectProgramCommand(name: string): string {
  return `program ${name} "$(${staticPodPidsScript(name)} | main)"`;
}

function programCheckCommands(
  { host, survey }: HostToInspect,
  name: ProcessName,
  flags: ProgramFacts['flags'],
): string[] {
  const pod = findPodOfProgram(survey.pods, name) ?? {};
  const { mounts = {} }: Pick<StaticPod, 'mounts'> = pod;
  const files = Object.entries(flags)
    .filter(([flag]) => FILE_FLAG_PATTERN.test(flag) && !OPTIONAL_FILE_FLAG_PATTERN.test(flag))
    .flatMap(([flag, value]) => value.split(',').map((path) => ({ flag, path })))
    .filter(({ path }) => /^\/[^:]+$/.test(path));
  return [
    selectProgramCommand(name),
    ...files.map(({ flag, path }) => {
      // Mounted files are read on the host, because a container sees the old version of a replaced file until it restarts.
      const isMounted = Object.keys(mounts).some((mount) => path.startsWith(mount));
      return `${shellQuote(['named_file', flag, toHostPath(pod, path)])} "${isMounted ? '' : '$root'}" ${shellQuote([host.address])}`;
    }),
    ...Object.entries(KEY_FLAG_BY_CERT_FLAG)
      .map((pair) => pair.flatMap((flag) => flags[flag] ?? []))
      .filter((paths) => paths.length === 2)
      .map((paths) => shellQuote(['key_pair', ...paths])),
    ...certPurposeCommands(flags),
  ];
}

function certPurposeCommands(flags: ProgramFacts['flags']): string[] {
  const [, peer = ''] = /^https:\/\/([\d.]+):/.exec(flags['initial-advertise-peer-urls'] ?? '') ?? [];
  const isPeerChecked = flags['peer-client-cert-auth'] === 'true';
  const purposes = [
    [flags['etcd-certfile'], 'client'],
    [flags['cert-file'], 'server'],
    [flags['peer-cert-file'], 'server', peer],
    [isPeerChecked ? (flags['peer-client-cert-file'] ?? flags['peer-cert-file']) : undefined, 'client'],
  ] as const;
  return purposes.flatMap(([path, ...words]) =>
    path === undefined ? [] : shellQuote(['serves', path, ...words]),
  );
}

/**
 * Returns the shell calls that inspect keepalived, load balancers, containerd, kube-proxy and other programs whose flags are not analyzed.
 */
function auxiliaryCheckCommands({ topology, instance, survey, host }: HostToInspect): string[] {
  const scripts = (instance?.trackScripts ?? []).map(
    ({ name, command }) => `${name}=${command.split(' ')[0] ?? ''}`,
  );
  const mayHoldVip =
    hasVipHolder(topology) && vipCandidateHosts(topology).some(({ name }) => name === host.name);
  return [
    selectProgramCommand('keepalived'),
    shellQuote(['keepalived_state', keepalivedConfPath(topology), instance?.interface ?? '', ...scripts]),
    ...(instance?.trackScripts ?? []).map(({ command }) => shellQuote(['check_servers', command])),
    shellQuote(['vip_device', keepalivedConfPath(topology), instance?.interface ?? '', topology.vip.address]),
    hasVipHolder(topology) ? shellQuote(['way_to_vip', topology.vip.address]) : '',
    hasVipHolder(topology) ? shellQuote(['vip_on_host', topology.vip.address, host.address]) : '',
    mayHoldVip
      ? shellQuote(['vip_rules', topology.vip.address, String(endpointPort(topology)), host.address])
      : '',
    ...BALANCER_PROGRAMS.flatMap((program) => balancerCheckCommands(survey, program)),
    survey.units.includes('containerd')
      ? `${selectProgramCommand('containerd')}; own_file /etc/containerd/config.toml containerd config dump`
      : '',
    'forwarders; gateways',
    selectProgramCommand('kube-proxy'),
    'own_kubeconfig; other_kubeconfigs',
    `program kubectl ''; kubeconfig ${KUBEADM_ADMIN_KUBECONFIG} ${KUBEADM_ADMIN_KUBECONFIG}`,
    ...Object.keys(distributionLayoutOf(topology).units ?? {})
      .filter((unit) => survey.units.includes(unit))
      .map(
        (unit) =>
          `program ${unit} "$(property ${unit} MainPID)"; for one in ${distributionLayoutOf(topology).settings ?? ''}; do own_file "$one"; done`,
      ),
  ];
}

/** The newest process is inspected (pgrep -n), because a reload starts a new process. */
function balancerCheckCommands({ balancers = [] }: HostSurvey, program: BalancerProgram): string[] {
  const running = balancers.find((one) => one.program === program)?.files ?? [];
  const files =
    running.length > 0 ? running.map(({ hostPath }) => hostPath) : [DEFAULT_BALANCER_CONFIGS[program]];
  const validation = ['haproxy', '-c', ...files.flatMap((file) => ['-f', file])];
  return [
    `program ${program} "$(pgrep -nx ${program})"`,
    shellQuote(['proxy_servers', ...files]),
    ...(program === 'haproxy' ? files.map((file) => shellQuote(['own_file', file, ...validation])) : []),
  ];
}

/**
 * Returns the shell calls that check what a reboot would change.
 * @param settings the flags of all programs as one text, which is searched for addresses of the host
 */
function rebootCheckCommands({ host, survey, topology }: HostToInspect, settings: string): string[] {
  if (distributionLayoutOf(topology).configuresEachBoot) return [];
  const { address: vip } = topology.vip;
  const named = new Set([host.address, ...(settings.match(/\d+(\.\d+){3}/g) ?? [])]);
  const used = survey.addresses
    .map((one) => one.replace(/\/.*/, ''))
    .filter((one) => one !== vip && named.has(one));
  const { etcdDataDir: data, roles = [] } = topology.hosts.find(({ name }) => name === host.name) ?? {};
  const ports = [
    ...(roles.includes('etcd') ? [topology.cluster.etcd.port ?? ETCD_PORT, ETCD_PEER_PORT] : []),
    ...(roles.includes('master') ? [topology.cluster.apiPort, ...COMPONENT_PORTS] : []),
  ];
  const balancerUnits = topology.cluster.components.flatMap((one) =>
    one.host === host.name && isBalancerProgram(one.program) ? (one.unit ?? []) : [],
  );
  const units = new Set([
    ...survey.units,
    ...balancerUnits.filter((unit) => survey.balancers?.some((one) => one.unit === unit)),
  ]);
  return [
    ...[...units].map((unit) => ['unit', unit]),
    ['other_units', ...units],
    [
      'fstab',
      '/etc/kubernetes',
      '/var/lib/kubelet',
      '/var/lib/containerd',
      ...(data === undefined ? [] : [data]),
    ],
    ['host_name'],
    ['saved_firewall'],
    ...(survey.units.includes('containerd') && topology.cluster.runtime === 'containerd'
      ? [['images', ...survey.pods.flatMap(({ images }) => images)], ['network_plugins']]
      : []),
    ['sysctls', ...CHECKED_SYSCTLS],
    ['modules'],
    ...(ports.length > 0 ? [['ports', ...ports.map(String)]] : []),
    ['addresses', hasVipHolder(topology) ? vip : '', ...used],
    ...(data === undefined ? [] : [['data_folder', data]]),
  ].map(shellQuote);
}

function parseFileFacts(facts: readonly HostFact[]): readonly FileFacts[] {
  const files = facts.map(([, , flag = '', path = '', state, plain = '', neutral = '', pems = '']) => ({
    ...{
      flag,
      path,
      state: state as FileFacts['state'],
      fingerprints: [plain, neutral].map((sum) => sum.slice(0, 12)),
    },
    chain: parsePemCertificates(pems.replaceAll('|', '\n')),
  }));
  return files.map(({ chain, ...file }) => {
    const signers = files.filter((other) =>
      other.chain.some(({ publicKey }) => chain.some((one) => one.verify(publicKey))),
    );
    return { ...file, signedBy: chain.length > 0 ? signers.map(({ flag }) => flag) : undefined };
  });
}

/** Finds static pods with more than one manifest. kubelet also reads backup copies such as kube-apiserver.yaml.bak. */
function duplicateManifestFacts({ pods }: HostSurvey): HostFact[] {
  return [...Map.groupBy(pods, ({ name }) => name)]
    .filter(([name, same]) => name !== '' && same.length > 1)
    .map(([name]) => ['manifests', name]);
}

/**
 * Checks whether kubelet would restart correctly with its configuration file. The file is downloaded only if it has changed or a boot would
 * enable swap.
 */
async function checkKubeletConfig(
  { host, survey }: HostToInspect,
  programs: readonly ProgramFacts[],
  facts: readonly HostFact[],
): Promise<HostFact[]> {
  const kubelet = programs.find(({ name }) => name === 'kubelet');
  const file = kubelet?.files?.find(({ flag, state }) => flag === 'config' && state !== 'missing');
  if (!file || (file.state === 'read' && !facts.some(([kind]) => kind === 'swap'))) return [];
  const [document] = parseYaml((await host.download(file.path)).toString(), true).documents;
  const {
    kind,
    staticPodPath,
    failSwapOn = true,
  } = (document?.value ?? {}) as { kind?: string; staticPodPath?: string; failSwapOn?: boolean };
  if (kind !== 'KubeletConfiguration')
    return [['refused', 'kubelet', file.path, 'it is no valid KubeletConfiguration']];
  const manifests = staticPodPath ?? kubelet?.flags['pod-manifest-path'] ?? kubelet?.flags['config-dir'];
  if (file.state === 'changed' && survey.pods.length > 0 && !manifests)
    return [['refused', 'kubelet', file.path, 'without staticPodPath it starts no static pod']];
  return (kubelet?.flags['fail-swap-on'] ?? String(failSwapOn)) === 'true' ? [['refuses-swap']] : [];
}
