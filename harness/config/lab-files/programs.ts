// Reads what the user's files say about keepalived, kube-vip and the balancer.
import { posix } from 'node:path';
import type { BalancerFile } from '../../domain/balancer.ts';
import {
  type Description,
  type HostPlan,
  vipCandidateHosts,
  BALANCER_PROGRAMS,
  type BalancerProgram,
} from '../../domain/description.ts';
import { findApiBackends } from '../haproxy/api-backends.ts';
import { isLoopbackAddress } from '../../domain/endpoint.ts';
import type { KubeVipManifest } from '../../domain/kube-vip.ts';
import type { CheckScriptFile } from '../../domain/vrrp.ts';
import { readBalancerFiles } from '../haproxy/balancer-files.ts';
import type { KeepalivedConfFile } from '../keepalived/keepalived-files.ts';
import { includeMatcher } from '../keepalived/keepalived-includes.ts';
import { findStartProblem, MAX_SCRIPT_BYTES, programOfCommand } from '../keepalived/keepalived-scripts.ts';
import { findKubeVipManifests } from '../kube-vip/manifests.ts';
import {
  readUserText,
  readUserTexts,
  type TextOnHost,
  userStaticPodOf,
  userStaticPods,
} from './host-files.ts';

type LabWithFiles = Pick<Description, 'userFiles' | 'hosts'>;

/** The main configuration file of each program, where its unit reads it. */
export const CONFIG_PATH_BY_PROGRAM = {
  keepalived: '/etc/keepalived/keepalived.conf',
  haproxy: '/etc/haproxy/haproxy.cfg',
  nginx: '/etc/nginx/nginx.conf',
} as const;

/** Returns the keepalived.conf of each host that can hold the VIP and has one. Includes and scripts are read from that host's files. */
export function userKeepalivedConfs(topology: LabWithFiles): readonly KeepalivedConfFile[] {
  return vipCandidateHosts(topology).flatMap(({ name: host, address }): KeepalivedConfFile[] => {
    const main =
      readUserText(topology, host, CONFIG_PATH_BY_PROGRAM.keepalived) ??
      readUserTexts(topology, host, /\/keepalived\.conf$/)[0];
    if (!main) return [];
    const pathOfFile = new Map([[main.file, main.path]]);
    const readInclude: KeepalivedConfFile['readInclude'] = (pattern, from, line) => {
      const path = posix.resolve(posix.dirname(pathOfFile.get(from) ?? main.path), pattern);
      const found = readUserTexts(topology, host, includeMatcher(path, `${from}:${line}`));
      for (const one of found) pathOfFile.set(one.file, one.path);
      return found;
    };
    const readScript = (command: string): CheckScriptFile | undefined => {
      const { text: raw, isExecutable } = readUserText(topology, host, programOfCommand(command)) ?? {};
      if (raw === undefined || raw.length >= MAX_SCRIPT_BYTES) return undefined;
      const needsInterpreter = !userStaticPodOf(topology, host, 'keepalived');
      return { content: raw, ...findStartProblem(command, { raw, isExecutable, needsInterpreter }) };
    };
    return [{ host, address, file: main.file, text: main.text, readInclude, readScript }];
  });
}

/** Returns the configuration files of HAProxy or nginx on a host, the main file first. */
export function userBalancerTexts(
  topology: LabWithFiles,
  { name }: HostPlan,
  program: BalancerProgram,
): readonly TextOnHost[] {
  const found = readUserTexts(topology, name, program === 'nginx' ? /nginx.*\.conf$/ : /haproxy.*\.cfg$/);
  const isMain = ({ path }: TextOnHost): number => Number(path === CONFIG_PATH_BY_PROGRAM[program]);
  return found.toSorted((one, other) => isMain(other) - isMain(one));
}

/** Returns the configuration of HAProxy and of nginx on a host. The files of one program are read together. */
export function userBalancerFiles(topology: LabWithFiles, host: HostPlan): readonly BalancerFile[] {
  return BALANCER_PROGRAMS.flatMap((program) => {
    const files = userBalancerTexts(topology, host, program);
    const sourceOf = (path: string): string => files.find((one) => one.path === path)?.file ?? path;
    return files.length > 0 ? readBalancerFiles(program, files, sourceOf) : [];
  });
}

/** Returns the ports on which the user's balancer on a host serves the API, and whether it listens only on the loopback. */
export function userApiBalancerOn(
  topology: LabWithFiles,
  host: HostPlan,
): { readonly ports: readonly number[]; readonly isLocal: boolean } | undefined {
  const binds = findApiBackends(userBalancerFiles(topology, host)).flatMap(({ backend }) =>
    backend.frontends.flatMap((frontend) => frontend.binds),
  );
  if (binds.length === 0) return undefined;
  return {
    ports: binds.map(({ port }) => port),
    isLocal: binds.every(({ address }) => isLoopbackAddress(address)),
  };
}

export function userKubeVipManifest(topology: LabWithFiles, { name }: HostPlan): KubeVipManifest | undefined {
  const files = userStaticPods(topology, name).map((pod) => ({ ...pod, documents: [pod.document] }));
  return findKubeVipManifests(files).manifests[0];
}
