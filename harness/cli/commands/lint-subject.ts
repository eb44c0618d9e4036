// Recognises what holdfast lint is to check by its content, because file names differ between installations.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { parse } from 'yaml';
import { podRunning, podsIn } from '../../cluster/survey/manifests.ts';
import { isSectionKeyword, splitWords } from '../../config/haproxy/haproxy-syntax.ts';
import { type K0sConfig, parseK0sConfig } from '../../config/k0s-config.ts';
import {
  listTopologies,
  type LoadedTopology,
  loadTopology,
  parseTopology,
} from '../../config/read-topology.ts';
import type { KubeVipManifest } from '../../judge/lint/lint-kube-vip.ts';
import { asError, UsageError } from '../../util/errors.ts';

export type Subject =
  | { readonly kind: 'topology'; readonly name: string; readonly topology: LoadedTopology['topology'] }
  | { readonly kind: 'keepalived' | 'haproxy'; readonly file: string; readonly text: string };

const HINT = 'pass a topology (name or YAML file), a keepalived.conf or an haproxy.cfg';

/** @throws UsageError for anything but a topology and a file of keepalived or HAProxy */
export function readSubject(subject: string): Subject {
  const isFile = existsSync(subject) && !listTopologies().includes(subject);
  if (!isFile && !/\.(conf|cfg)$/.test(subject)) {
    return { kind: 'topology', name: subject, topology: loadTopology(subject).topology };
  }
  const text = readText(subject);
  const lines = text.split(/\r\n?|\n/).filter((line) => /^\s*[^\s#!]/.test(line));
  if (lines.length === 0) throw new UsageError(`${subject} is empty`, { hint: HINT });
  if (lines.some((line) => KEEPALIVED.test(line))) return { kind: 'keepalived', file: subject, text };
  if (startsSection(lines)) return { kind: 'haproxy', file: subject, text };
  return { kind: 'topology', name: subject, topology: topologyIn(text, subject) };
}

/** A static pod or a DaemonSet; undefined for any other file. */
export function readKubeVip(file: string): KubeVipManifest | undefined {
  if (!/\.(ya?ml|json)$/.test(file) || !existsSync(file)) return undefined;
  const pods = readText(file)
    .split(/^---.*$/m)
    .flatMap(podsIn);
  const pod = podRunning(pods, 'kube-vip');
  const hasKubeconfig = Object.keys(pod?.mounts ?? {}).some((path) =>
    /^\/etc\/kubernetes(\/admin\.conf|\/)?$/.test(path),
  );
  return pod && { file, image: pod.images.join(), env: pod.env, hasKubeconfig };
}

/** A k0s.yaml or k0sctl.yaml; undefined for any other file. */
export function readK0s(file: string): K0sConfig | undefined {
  return /\.ya?ml$/.test(file) && existsSync(file) ? parseK0sConfig(readText(file), file) : undefined;
}

/** Keywords outside of all blocks (keepalived.conf(5)). A line for one host only starts with @; nginx ends an include with a semicolon. */
const KEEPALIVED =
  /^\s*(@\S+\s+)?((global_defs|vrrp_(instance|script|sync_group|track_process|track_file)|virtual_server(_group)?|static_(ipaddress|routes|rules)|bfd_instance|track_(process|file))\b|include[rmwba]?\s[^;]*$)/;

/** The first statement of an haproxy.cfg starts a section, except for conditions. */
function startsSection(lines: readonly string[]): boolean {
  const first = lines.find((line) => !/^\s*\./.test(line)) ?? '';
  return isSectionKeyword(splitWords(first).words[0] ?? '');
}

function topologyIn(text: string, file: string): LoadedTopology['topology'] {
  const resource = /^kind: *(\S+)/m.exec(text)?.[1];
  if (resource !== undefined && /^apiVersion:/m.test(text)) {
    throw new UsageError(`${file} is a Kubernetes manifest (${resource})`, { hint: HINT });
  }
  // Invalid YAML gets the errors of a topology, with their places.
  const keys = /\.ya?ml$/.test(file) ? keysIn(text) : (keysIn(text) ?? []);
  if (keys?.length === 0) {
    throw new UsageError(`${file} is neither a topology nor a file of keepalived or HAProxy`, { hint: HINT });
  }
  return parseTopology(text, file).topology;
}

/** The keys of a YAML mapping; undefined for invalid YAML. */
function keysIn(text: string): readonly string[] | undefined {
  try {
    const value: unknown = parse(text);
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? Object.keys(value) : [];
  } catch {
    return undefined;
  }
}

/** Text in UTF-8, or in UTF-16 with a byte order mark. */
function readText(file: string): string {
  if (existsSync(file) && statSync(file).isDirectory()) {
    throw new UsageError(`${file} is a directory`, { hint: 'pass the files in it' });
  }
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (thrown) {
    throw new UsageError(`cannot read ${file}`, { cause: asError(thrown) });
  }
  const mark = bytes.subarray(0, 2).toString('hex');
  const text = new TextDecoder(mark === 'fffe' ? 'utf-16le' : mark === 'feff' ? 'utf-16be' : 'utf-8').decode(
    bytes,
  );
  if (text.includes('\0')) throw new UsageError(`${file} is not a text file`, { hint: HINT });
  return text;
}
