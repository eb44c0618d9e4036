// Programs as static pod manifests start them: images, commands and arguments of the containers. And as their processes show them.
import { posix } from 'node:path';
import type { V1Pod } from '@kubernetes/client-node';
import { parse } from 'yaml';
import { parseYaml } from '../../config/yaml-documents.ts';

export interface StaticPod {
  readonly name: string;
  readonly namespace?: string;
  readonly images: readonly string[];
  /** Commands and arguments of all containers, in order. */
  readonly words: readonly string[];
  /** Environment variables of all containers that have a fixed value. */
  readonly env: Readonly<Record<string, string>>;
  /** Folder or file in a container → the same on the host. */
  readonly mounts?: Readonly<Record<string, string>>;
}

/** A process of the control plane, etcd or kube-vip. */
export interface RunningProgram {
  /** Its command line. */
  readonly words: readonly string[];
  /** Its variables that holdfast reads; undefined: they are not readable. */
  readonly env?: Readonly<Record<string, string>>;
  /** Text of its configuration file, if it has one and it is readable. */
  readonly config?: string;
}

/** Reads YAML or JSON; returns nothing for a file that is neither. */
export function podsIn(manifest: string): readonly StaticPod[] {
  const [document] = parseYaml(manifest, true).documents;
  if (!document) return [];
  const pod = document.value as V1Pod;
  const { containers = [], volumes = [] } = pod.spec ?? {};
  return [
    {
      name: pod.metadata?.name ?? '',
      ...(pod.metadata?.namespace !== undefined && { namespace: pod.metadata.namespace }),
      images: containers.flatMap(({ image }) => image ?? []),
      words: containers.flatMap(({ command, args }) => [...(command ?? []), ...(args ?? [])]),
      env: Object.fromEntries(
        containers
          .flatMap(({ env }) => env ?? [])
          .flatMap(({ name, value }) => (value === undefined ? [] : [[name, value]])),
      ),
      mounts: Object.fromEntries(
        containers
          .flatMap(({ volumeMounts }) => volumeMounts ?? [])
          .flatMap(({ name, mountPath }) => {
            const path = volumes.find((volume) => volume.name === name)?.hostPath?.path;
            return path === undefined ? [] : [[mountPath, path]];
          }),
      ),
    },
  ];
}

/** Flags that OpenShift's programs read from their configuration file, of YAML or JSON, instead of the command line. */
export function flagsIn(config = ''): readonly string[] {
  if (!/(^|")(apiServer|extended)Arguments"?:/m.test(config)) return [];
  const { apiServerArguments, extendedArguments } = parse(config) as Readonly<
    Record<string, Readonly<Record<string, readonly string[]>> | undefined>
  >;
  const flags = Object.entries({ ...extendedArguments, ...apiServerArguments });
  return flags.map(([flag, values]) => `--${flag}=${values.join(',')}`);
}

/** Finds the pod that runs a program, by pod name, command or image. */
export function podRunning(pods: readonly StaticPod[], program: string): StaticPod | undefined {
  const image = new RegExp(`(^|/)[^/]*${program}[^/]*$`);
  return pods.find(
    ({ words, images, name }) =>
      name === program ||
      words.some((word) => word.split('/').at(-1) === program) ||
      images.some((one) => image.test(one)),
  );
}

/** The path on the host of a path in the pod's containers. */
export function onHost({ mounts = {} }: Pick<StaticPod, 'mounts'>, path: string): string {
  const [mounted] = Object.keys(mounts)
    .filter((one) => path === one || path.startsWith(`${one.replace(/\/$/, '')}/`))
    .toSorted((one, other) => other.length - one.length);
  return mounted === undefined ? path : posix.join(mounts[mounted] ?? '', path.slice(mounted.length));
}

/** The value of "--flag=value" or "--flag value"; of several, the last one counts. Go also accepts a single dash. */
export function flagOf(program: Pick<StaticPod, 'words'> | undefined, flag: string): string | undefined {
  const { words = [] } = program ?? {};
  const named = new RegExp(`^--?${flag}(=|$)`);
  const at = words.findLastIndex((word) => named.test(word));
  const [, value] = /=(.*)$/s.exec(words[at] ?? '') ?? [];
  return at < 0 ? undefined : (value ?? words[at + 1]);
}

/** Flags that add up if they are repeated. */
const LISTS =
  /^(service-account-(key-file|issuer)|api-audiences|feature-gates|runtime-config|.*admission-plugins)$/;

/** All flags, without their dashes, and without passwords. */
export function flagsOf(words: readonly string[]): Readonly<Record<string, string>> {
  const flags: Record<string, string> = {};
  for (const [index, word] of words.entries()) {
    const [, flag, own] = /^--?([\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (flag === undefined) continue;
    const next = words[index + 1] ?? '-';
    const given = own ?? (next.startsWith('-') ? 'true' : next);
    const value = /(pass|password|secret|token|peers)$/i.test(flag)
      ? 'set'
      : given.replaceAll(/\/\/[^/@]+@/g, '//');
    flags[flag] = LISTS.test(flag) && flags[flag] !== undefined ? `${flags[flag]},${value}` : value;
  }
  return flags;
}
