// Implements the file edits that the design document makes by hand. Each function returns the text unchanged if the edit is already done.
import { parse, parseAllDocuments, stringify } from 'yaml';
import { isMapping } from '../../../config/yaml-documents.ts';
import { HoldfastError } from '../../../util/errors.ts';
import { V14_API_GROUPS, CLUSTER_DNS_ADDRESS } from './names.ts';
import type { FileEditName } from './row.ts';

const KUBELET_DNS_ARGS_LINE = `Environment="KUBELET_DNS_ARGS=--cluster-dns=${CLUSTER_DNS_ADDRESS} --cluster-domain=cluster.local"`;
const KEEPALIVED_OPTIONS_LINE = 'KEEPALIVED_OPTIONS="-D -d -S 0"';
const MASTER_NODE_SELECTOR = { 'kubeadm.alpha.kubernetes.io/role': 'master' };
/** The apiserver sets these metadata fields, so they must not appear in a manifest. */
const SERVER_SET_METADATA = ['creationTimestamp', 'generation', 'resourceVersion', 'selfLink', 'uid'];

type ManifestObject = Record<string, unknown>;

/** @throws HoldfastError when the file has unexpected content */
export function applyFileEdit(edit: FileEditName, text: string): string {
  switch (edit) {
    case 'cluster-dns':
      return replaceOrInsertLine(
        text,
        /^Environment="KUBELET_DNS_ARGS=.*$/m,
        KUBELET_DNS_ARGS_LINE,
        '[Service]',
      );
    case 'keepalived-options':
      return replaceOrInsertLine(text, /^KEEPALIVED_OPTIONS=.*$/m, KEEPALIVED_OPTIONS_LINE);
    case 'leader-elect':
      return withLeaderElection(text);
    case 'kube-dns-on-masters':
      return moveKubeDnsToMasters(text, 'Deployment');
    case 'kube-dns-as-daemonset':
      return moveKubeDnsToMasters(text, 'DaemonSet');
  }
}

/** Converts a manifest to the API groups and fields of Kubernetes v1.4. */
export function convertManifestToV14(text: string): string {
  return parseAllDocuments(text)
    .map((document) => {
      const object = document.toJS() as ManifestObject;
      const kind = String(object['kind']);
      const group = V14_API_GROUPS[kind];
      if (group === undefined) return stringify(object);
      const template = requireChildObject(requireChildObject(object, 'spec'), 'template');
      // Kubernetes v1.4 has no field for tolerations, and no field for the type of a hostPath volume.
      const { volumes, ...others } = omitKeys(requireChildObject(template, 'spec'), ['tolerations']);
      const podSpec = {
        ...others,
        ...(Array.isArray(volumes) && { volumes: volumes.map(withoutHostPathType) }),
      };
      const spec = { ...requireChildObject(object, 'spec'), template: { ...template, spec: podSpec } };
      return stringify({ ...object, apiVersion: group, spec });
    })
    .join('---\n');
}

/** Replaces the matching line. Without one, inserts the line after the line `after`, or at the end. */
function replaceOrInsertLine(text: string, matching: RegExp, line: string, after?: string): string {
  // A replacer function is used, because a replacement string would expand "$&" and similar patterns.
  if (matching.test(text)) return text.replace(matching, () => line);
  if (after !== undefined && text.includes(`${after}\n`)) {
    return text.replace(`${after}\n`, () => `${after}\n${line}\n`);
  }
  return `${text === '' || text.endsWith('\n') ? text : `${text}\n`}${line}\n`;
}

/** Adds --leader-elect to the command in the manifest of a static pod that has one container. */
function withLeaderElection(text: string): string {
  const pod = JSON.parse(text) as { spec?: { containers?: { command?: string[] }[] } };
  const words = pod.spec?.containers?.[0]?.command;
  if (!words) throw new HoldfastError('expected a pod with a container and its command in the manifest');
  if (words.some((word) => word === '--leader-elect' || word === '--leader-elect=true')) return text;
  const others = words.filter((word) => !word.startsWith('--leader-elect='));
  words.splice(0, words.length, ...others, '--leader-elect');
  return `${JSON.stringify(pod, undefined, 2)}\n`;
}

function moveKubeDnsToMasters(text: string, kind: 'Deployment' | 'DaemonSet'): string {
  const object = parse(text) as ManifestObject;
  if (object['kind'] !== 'Deployment' && object['kind'] !== kind) {
    throw new HoldfastError(`expected the exported Deployment kube-dns, not kind ${String(object['kind'])}`);
  }
  const rest = omitKeys(object, ['status']);
  const spec = requireChildObject(rest, 'spec');
  const template = requireChildObject(spec, 'template');
  const { replicas, strategy, ...common } = spec;
  const after = {
    ...rest,
    apiVersion: V14_API_GROUPS[kind],
    kind,
    metadata: omitKeys(requireChildObject(rest, 'metadata'), SERVER_SET_METADATA),
    spec: {
      ...(kind === 'Deployment' && {
        ...(replicas !== undefined && { replicas }),
        ...(strategy !== undefined && { strategy }),
      }),
      ...common,
      template: {
        ...template,
        metadata: omitKeys(requireChildObject(template, 'metadata'), SERVER_SET_METADATA),
        spec: { ...requireChildObject(template, 'spec'), nodeSelector: MASTER_NODE_SELECTOR },
      },
    },
  };
  return stringify(after) === stringify(object) ? text : stringify(after);
}

function withoutHostPathType(volume: ManifestObject): ManifestObject {
  return 'hostPath' in volume
    ? { ...volume, hostPath: omitKeys(requireChildObject(volume, 'hostPath'), ['type']) }
    : volume;
}

function requireChildObject(parent: ManifestObject, key: string): ManifestObject {
  const value = parent[key];
  if (isMapping(value)) return value;
  throw new HoldfastError(`expected a mapping under "${key}" in the manifest`);
}

function omitKeys(object: ManifestObject, keys: readonly string[]): ManifestObject {
  return Object.fromEntries(Object.entries(object).filter(([key]) => !keys.includes(key)));
}
