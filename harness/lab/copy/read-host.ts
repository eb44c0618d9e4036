// Decides which files of a host belong in the copy, reads them, and writes the files that carry over the host's other settings.
import { isIP } from 'node:net';
import { posix } from 'node:path';
import {
  flagValue,
  parseStaticPodManifest,
  type StaticPod,
  toHostPath,
} from '../../cluster/survey/manifests.ts';
import { STATIC_POD_FOLDER } from '../../config/lab-files/host-files.ts';
import { CONFIG_PATH_BY_PROGRAM } from '../../config/lab-files/programs.ts';
import { CONTROL_PLANE_PROGRAMS } from '../../domain/control-plane-pods.ts';
import { networkContains } from '../../domain/topology/addresses.ts';
import { COPIED_FILE_FLAGS } from './flags.ts';
import type { HostFacts, HostReader, TextFile } from './host-reader.ts';
import type { CopyLayout } from './layout.ts';
import type { CopyNotes } from './notes.ts';
import {
  type CollectedFile,
  collectFiles,
  type FileRequest,
  PROXY_PROGRAMS,
  type ProxyProgram,
} from './references.ts';

export const KUBELET_CONFIG_PATH = '/var/lib/kubelet/config.yaml';
const KUBEADM_PODS: readonly string[] = [...CONTROL_PLANE_PROGRAMS, 'etcd'];
const UNIT_FOLDER = '/etc/systemd/system';

export interface PodFile extends TextFile {
  readonly pod: StaticPod;
}

export interface HostReading {
  readonly facts: HostFacts;
  /** The programs that the lab starts as units on this host. */
  readonly services: readonly ProxyProgram[];
  /** The files that are copied once their secrets are removed. */
  readonly files: readonly CollectedFile[];
  /** The static pods that kubeadm wrote. */
  readonly kubeadmPods: readonly PodFile[];
  readonly kubeletConfig: TextFile | undefined;
}

export interface HostReadingOptions {
  readonly facts: HostFacts;
  /** The programs that run outside pods on this host, or on a host with the same task. */
  readonly services: readonly ProxyProgram[];
  /** Set if routers lead to the VIP. A lab has none, so kube-vip is left out. */
  readonly usesBgp: boolean;
}

export async function readHost(
  reader: HostReader,
  { facts, services, usesBgp }: HostReadingOptions,
  notes: CopyNotes,
): Promise<HostReading> {
  const [manifests = [], [config] = []] = await reader.files([
    { pattern: `${STATIC_POD_FOLDER}/*`, as: 'text' },
    { pattern: KUBELET_CONFIG_PATH, as: 'text' },
  ]);
  const kubeadmPods: PodFile[] = [];
  const requests = services.flatMap((program) => serviceRequests(program, facts));
  for (const file of manifests) {
    const [pod] = 'text' in file ? parseStaticPodManifest(file.text) : [];
    const program = pod && [...PROXY_PROGRAMS, 'kube-vip' as const].find((one) => runsProgram(pod, one));
    if (!pod || !('text' in file)) notes.leftOut(`${file.path}, because it cannot be read as a pod`);
    else if (KUBEADM_PODS.includes(pod.name) && file.path === `${STATIC_POD_FOLDER}/${pod.name}.yaml`) {
      kubeadmPods.push({ ...file, pod });
      requests.push(...flagFileRequests(pod));
    } else if (!program)
      notes.leftOut(`the static pod ${file.path}, which is neither a balancer nor the VIP's`);
    else if (program === 'kube-vip' && usesBgp)
      notes.leftOut(`${file.path}, because a lab has no BGP routers`);
    else {
      requests.push({ pattern: file.path, as: 'text', kind: 'pod' }, ...podRequests(pod, program));
      for (const image of pod.images)
        notes.leftOut(`the image ${image}: pull it into this machine's Docker Engine`);
    }
  }
  const files = await collectFiles(reader, requests, notes);
  const hasConfig = (program: ProxyProgram): boolean => files.some(({ kind }) => kind === program);
  for (const program of services.filter((one) => !hasConfig(one)))
    notes.leftOut(`${program}, because holdfast has no configuration of it`);
  return {
    facts,
    services: services.filter(hasConfig),
    files,
    kubeadmPods,
    kubeletConfig: config && 'text' in config ? config : undefined,
  };
}

function runsProgram({ name, images, words }: StaticPod, program: string): boolean {
  const named = new RegExp(`(^|[/-])${program}([:@-]|$)`);
  return [name, ...images, words[0] ?? ''].some((one) => named.test(one));
}

/** Returns the configuration files that a command line names, or else the default. */
function configPathsOf(
  program: ProxyProgram,
  words: readonly string[],
  otherwise: readonly string[],
): readonly string[] {
  const option = program === 'nginx' ? '-c' : '-f';
  const named = words.flatMap((word, index) =>
    [option, '--use-file'].includes(word)
      ? (words[index + 1] ?? [])
      : (/^--use-file=(.*)/.exec(word)?.[1] ?? []),
  );
  const paths = named.filter((path) => path.startsWith('/'));
  // HAProxy also takes folders.
  return paths.length === 0
    ? otherwise
    : paths.flatMap((path) =>
        program === 'haproxy' && !path.endsWith('.cfg') ? [path, `${path}/*.cfg`] : path,
      );
}

function serviceRequests(
  program: ProxyProgram,
  { units, commandLines, isDebian }: HostFacts,
): readonly FileRequest[] {
  const configs = configPathsOf(program, commandLines[program] ?? [], [CONFIG_PATH_BY_PROGRAM[program]]);
  const { path = '', dropIns = [] } = units[program] ?? {};
  const unitFiles = [path, ...dropIns].filter((one) => /^\/(?!dev\/|run\/)/.test(one));
  return [
    ...configs.map((pattern): FileRequest => ({ pattern, as: 'text', kind: program })),
    // The units of other distributions differ from the lab's, for example in whether they restart the program.
    ...unitFiles.map((pattern): FileRequest => ({
      pattern,
      as: 'text',
      kind: 'unit',
      isInLab: isDebian && /^(\/usr)?\/lib\//.test(pattern),
    })),
  ];
}

/** Returns the path at which a unit or a drop-in overrides that of the lab. */
export function unitPathInLab(path: string): string {
  return path.replace(/^.*\/systemd\/system(?=\/)/, UNIT_FOLDER);
}

function podRequests(pod: StaticPod, program: ProxyProgram | 'kube-vip'): readonly FileRequest[] {
  const { mounts = {} } = pod;
  const own = Object.values(mounts).filter(
    (path) =>
      !/^\/(?:(?:var\/)?run|dev|proc|sys|lib|etc\/(?:ssl|pki|ca-|localtime|kubernetes\/[\w-]+\.conf)|usr\/(?:share|lib)|var\/log|$)/.test(
        path,
      ),
  );
  const scripts = own.map((path): FileRequest => ({
    pattern: `${path}/*.sh`,
    as: 'program',
    kind: 'script',
    mounts,
  }));
  if (program === 'kube-vip')
    return own.map((path) => ({ pattern: `${path}/*`, as: 'program', kind: 'script' }));
  const name = posix.basename(CONFIG_PATH_BY_PROGRAM[program]);
  // Each image has its own default path, so every mount is tried.
  const mounted = Object.entries(mounts)
    .filter(([, path]) => own.includes(path))
    .map(([mount]) => (/\.(?:conf|cfg)$/.test(mount) ? mount : posix.join(mount, name)));
  const words = pod.words.flatMap((word) => word.split(/\s+/));
  const configs = configPathsOf(program, words, mounted).map((path) => toHostPath(pod, path));
  return [
    ...configs.map((pattern): FileRequest => ({ pattern, as: 'text', kind: program, mounts })),
    ...scripts,
  ];
}

function flagFileRequests(pod: StaticPod): readonly FileRequest[] {
  return COPIED_FILE_FLAGS.flatMap((flag) => flagValue(pod, flag) ?? []).map((path) => ({
    pattern: toHostPath(pod, path),
    as: 'text',
    kind: 'yaml',
    mounts: pod.mounts ?? {},
  }));
}

export function generatedFile(path: string, lines: readonly string[]): readonly TextFile[] {
  return lines.length === 0 ? [] : [{ path, mode: 0o644, text: `${lines.join('\n')}\n` }];
}

/** Returns the files that carry over what starts at boot, what restarts, and whether programs may bind the VIP while another host has it. */
export function hostSettingFiles({ facts, services }: HostReading, notes: CopyNotes): readonly TextFile[] {
  const { units, commandLines, bindsNonlocal } = facts;
  for (const program of services) {
    if (!commandLines[program]) notes.changed(`${program} is not running, but the lab starts it`);
    else if (!units[program]?.isActive)
      notes.changed(`${program} runs outside ${program}.service, but the lab starts it with that unit`);
  }
  const isDisabled = (program: ProxyProgram): boolean =>
    units[program]?.isEnabled === false && (units[program].isActive || !commandLines[program]);
  const runtimeUnits = ['kubelet', 'containerd'].flatMap((program) => {
    const unit = units[program];
    if (!unit?.isActive) return [];
    if (!unit.isEnabled) notes.changed(`${program} is not enabled at boot, but the lab enables it`);
    const own = unit.dropIns.filter((path) => path.startsWith('/etc/') && !path.endsWith('/10-kubeadm.conf'));
    for (const path of own) notes.leftOut(`${path}, except for Restart=`);
    const lines = /^(?!always)[a-z-]+$/.test(unit.restart) ? ['[Service]', `Restart=${unit.restart}`] : [];
    return generatedFile(`${UNIT_FOLDER}/${program}.service.d/90-restart.conf`, lines);
  });
  return [
    ...generatedFile(
      '/etc/systemd/system-preset/10-copy.preset',
      services.filter(isDisabled).map((program) => `disable ${program}.service`),
    ),
    ...generatedFile('/etc/sysctl.d/90-copy.conf', bindsNonlocal ? ['net.ipv4.ip_nonlocal_bind = 1'] : []),
    ...runtimeUnits,
  ];
}

/** Returns a drop-in that points kubelet at the same server as on the host. kubeadm writes the two files only when the host joins. */
export function kubeletServerFile(server: string): readonly TextFile[] {
  const files = '/etc/kubernetes/bootstrap-kubelet.conf /etc/kubernetes/kubelet.conf';
  return generatedFile(`${UNIT_FOLDER}/kubelet.service.d/90-server.conf`, [
    '[Service]',
    `ExecStartPre=-/bin/sed -i "s|server: .*|server: ${server}|" ${files}`,
  ]);
}

const NAME_PATTERN =
  /(?:(?<=https?:\/\/|^\s*server\s+\S+\s+)[a-z][\w.-]*|(?<![\w./$:@-])[a-z][\w.-]*(?=:\d{2,5}\b))/gim;

/**
 * Returns /etc/hosts with the names that the host's files use, because a lab has no DNS server of the site.
 * @param texts are already without secrets, so that no secret is sent to a DNS server
 */
export async function namesFile(
  {
    name: host,
    reader,
    facts,
  }: { readonly name: string; readonly reader: HostReader; readonly facts: HostFacts },
  texts: readonly string[],
  { hosts, network, endpointName, vip }: CopyLayout,
  notes: CopyNotes,
): Promise<readonly TextFile[]> {
  const code = texts.join('\n').replaceAll(/^\s*(?:[#!;]|Documentation=|image:).*/gm, '');
  const words = new Set(code.split(/[^\w.-]+/));
  const used = [...(code.match(NAME_PATTERN) ?? []), ...facts.knownNames.filter((name) => words.has(name))];
  const names = [...new Set([...used, endpointName ?? 'localhost'])]
    .filter((name) => isIP(name) === 0 && !/^(?:localhost|ip6-)/.test(name) && name !== host)
    .sort();
  const lines = [...(await reader.resolve(names))].flatMap(([name, address]) => {
    const inLab = name === endpointName ? vip.original : hosts.find((one) => one.name === name)?.address;
    if (inLab === address || isIP(address) !== 4) return [];
    if (inLab !== undefined && name !== endpointName) {
      notes.changed(`${name} resolves to ${address}, but to ${inLab} in the lab`);
      return [];
    }
    if (!address.startsWith('127.') && !networkContains(network, address))
      notes.leftOut(`the machine ${name} (${address}), which the files name`);
    return `${address} ${name}`;
  });
  return generatedFile('/etc/hosts', lines);
}
