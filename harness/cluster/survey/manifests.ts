// Parses static pod manifests and command lines, to find the images, flags and mounts of a cluster's programs.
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
  /** Maps each mount path in the containers to its path on the host. */
  readonly mounts?: Readonly<Record<string, string>>;
}

/** A running process of a control-plane component, etcd or kube-vip. */
export interface RunningProgram {
  /** The command line, split into arguments. */
  readonly words: readonly string[];
  /** The environment variables that holdfast needs, or undefined if the environment is not readable. */
  readonly env?: Readonly<Record<string, string>>;
  /** The text of the program's configuration file, if it has a readable one. */
  readonly config?: string;
}

/** Parses a manifest in YAML or JSON. Returns an empty list if the file is neither. */
export function parseStaticPodManifest(manifest: string): readonly StaticPod[] {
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

/** Extracts the flags that OpenShift's components read from their configuration file (YAML or JSON) instead of the command line. */
export function parseOpenShiftConfigFlags(config = ''): readonly string[] {
  if (!/(^|")(apiServer|extended)Arguments"?:/m.test(config)) return [];
  const { apiServerArguments, extendedArguments } = parse(config) as Readonly<
    Record<string, Readonly<Record<string, readonly string[]>> | undefined>
  >;
  const flags = Object.entries({ ...extendedArguments, ...apiServerArguments });
  return flags.map(([flag, values]) => `--${flag}=${values.join(',')}`);
}

/** Finds the pod that runs a program, by pod name, command or image. */
export function findPodOfProgram(pods: readonly StaticPod[], program: string): StaticPod | undefined {
  const image = new RegExp(`(^|/)[^/]*${program}[^/]*$`);
  return pods.find(
    ({ words, images, name }) =>
      name === program ||
      words.some((word) => word.split('/').at(-1) === program) ||
      images.some((one) => image.test(one)),
  );
}

/** Translates a path in the pod's containers to the corresponding path on the host. */
export function toHostPath({ mounts = {} }: Pick<StaticPod, 'mounts'>, path: string): string {
  const [mounted] = Object.keys(mounts)
    .filter((one) => path === one || path.startsWith(`${one.replace(/\/$/, '')}/`))
    .toSorted((one, other) => other.length - one.length);
  return mounted === undefined ? path : posix.join(mounts[mounted] ?? '', path.slice(mounted.length));
}

/**
 * Returns the value of "--flag=value" or "--flag value". If the flag is repeated, the last value wins. A single dash is accepted too, as in
 * Go.
 */
export function flagValue(program: Pick<StaticPod, 'words'> | undefined, flag: string): string | undefined {
  const { words = [] } = program ?? {};
  const named = new RegExp(`^--?${flag}(=|$)`);
  const at = words.findLastIndex((word) => named.test(word));
  const [, value] = /=(.*)$/s.exec(words[at] ?? '') ?? [];
  return at < 0 ? undefined : (value ?? words[at + 1]);
}

/** Matches the flags whose values accumulate when the flag is repeated. */
const REPEATABLE_FLAG_PATTERN =
  /^(service-account-(key-file|issuer)|api-audiences|feature-gates|runtime-config|.*admission-plugins)$/;

/** Parses all flags of a command line. The names have no dashes, and passwords are removed from the values. */
export function parseCommandLineFlags(words: readonly string[]): Readonly<Record<string, string>> {
  const flags: Record<string, string> = {};
  for (const [index, word] of words.entries()) {
    const [, flag, own] = /^--?([\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (flag === undefined) continue;
    const next = words[index + 1] ?? '-';
    const given = own ?? (next.startsWith('-') ? 'true' : next);
    const value = /(pass|password|secret|token|peers)$/i.test(flag)
      ? 'set'
      : given.replaceAll(/\/\/[^/@]+@/g, '//');
    flags[flag] =
      REPEATABLE_FLAG_PATTERN.test(flag) && flags[flag] !== undefined ? `${flags[flag]},${value}` : value;
  }
  return flags;
}
