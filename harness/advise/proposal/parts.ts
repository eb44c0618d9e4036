// What the names of a host and its groups say about its part. A lab finds the roles on the hosts, so this only tells which hosts belong to it.
import type { HostRole } from '../../domain/description.ts';

export type Part = HostRole | 'control machine' | 'vip' | 'other';

/** The first pattern that matches decides, so that postgres_master is no control-plane node, and etcd_nodes no workers. */
const PART_PATTERNS: readonly (readonly [Part, RegExp])[] = [
  ['control machine', /^localhost$/],
  ['vip', /^(\w+ )?(vip|(floating|virtual) ?ip)$/],
  [
    'other',
    /\b(db|databases?|postgres\w*|mysql|mariadb|redis|mongo\w*|nfs|bastion|jump\w*|registry|harbor|backups?|monitor\w*|jenkins|gitlab)\b/,
  ],
  ['balancer', /\b(e?lbs?|haproxy|keepalived|proxy)\b|balancer/],
  ['master', /master|control ?plane|\b(control|controllers?|ctrl|cps?)\b|^((kube|k s|rke) )?servers?$/],
  ['etcd', /etcd/],
  ['node', /worker|minion|slave|\b(agents?|compute)\b|nodes?$/],
];

function partOfName(name: string): readonly Part[] {
  const words = name
    .toLowerCase()
    .replaceAll('k8s', 'kube ')
    .replaceAll(/[^a-z]+/g, ' ')
    .trim();
  if (/\b(not|non|ansible)\b/.test(words.replace('non primary', ''))) return [];
  return PART_PATTERNS.filter(([, pattern]) => pattern.test(words))
    .slice(0, 1)
    .map(([part]) => part);
}

/** Returns no part if the names say nothing. */
export function partOfHost({
  name,
  groups,
}: {
  readonly name: string;
  readonly groups: readonly string[];
}): readonly Part[] {
  const ofGroups = groups.flatMap(partOfName);
  const ofName = name === '127.0.0.1' ? (['control machine'] as const) : partOfName(name.split('.')[0] ?? '');
  const parts = new Set(ofGroups.length > 0 ? ofGroups : ofName);
  const inCluster = [...parts].filter((part) => !['other', 'vip', 'control machine'].includes(part));
  if (parts.size === 0 && groups.some((group) => /cluster|^(k8s|kube\w*)$/.test(group))) return ['node'];
  return inCluster.length > 0 ? inCluster : [...parts];
}
