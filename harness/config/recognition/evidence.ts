// Finds the programs whose settings a text contains, without parsing it. This separates the relevant files of a repository from the rest,
// also where a file is a template, is damaged, or has the settings inside another format.
import { basename } from 'node:path';
import { isRancherConfig, isTalosConfig } from './installer-evidence.ts';

export type ConfiguredProgram =
  'keepalived' | 'HAProxy' | 'nginx' | 'kube-vip' | 'kubeadm' | 'k0s' | 'Talos' | 'k3s or RKE2';

/** Documentation and programs quote configurations, but are none. */
const NEVER_CONFIGURATION_PATTERN =
  /\.(mdx?|markdown|rst|adoc|html?|ipynb|log|patch|diff|snap|go|py|rb|rs|java|php|[ch](pp)?|[cm]?[jt]sx?|s?css|map|lock|svg|png|jpe?g|gif|webp|ico|pdf|woff2?|ttf|zip|t?gz|xz|jar)$/i;
const PROGRAM_BY_FILE_NAME: readonly (readonly [ConfiguredProgram, RegExp])[] = [
  ['keepalived', /^keepalived[^.]*\.conf\b/i],
  ['HAProxy', /^haproxy[^.]*\.(cfg|conf)\b/i],
  ['kube-vip', /^kube-?vip\.ya?ml\b/i],
  ['kubeadm', /^kubeadm[^.]*\.ya?ml\b/i],
  ['k0s', /^k0s(ctl)?\.ya?ml\b/i],
  ['Talos', /^control-?plane\.ya?ml\b/i],
];
const API_PATTERN =
  /\b1?6443\b|apiserver|(kube(rnetes)?|k8s|k3s|rke2?)[-_]?(api|master|control)|control[-_]?plane/i;
/** Most patches for Talos are about other things, such as disks or kernel modules. */
const TALOS_CHECKED_KEY_PATTERN =
  /\b(controlplane|init|worker)\b|\b(interfaces|apiServer|etcd|scheduler|controllerManager):|Layer2VIPConfig/i;

/** A text has settings of a program if it matches all patterns of one row. */
const EVIDENCE: readonly (readonly [ConfiguredProgram, ...RegExp[]])[] = [
  ['keepalived', /\bvrrp_instance[ \t]+[^\s=:]/, /\bvirtual_(ipaddress|router_id)\b/],
  // Container images of keepalived write its configuration from such variables.
  [
    'keepalived',
    /\bKEEPALIVED_(VIRTUAL_IP\w*|VIP)\b/,
    /\bKEEPALIVED_(PRIORITY|(VIRTUAL_)?ROUTER_ID|INTERFACE)\b/,
    /\bimage"?:|\b(docker|podman) run\b/,
  ],
  [
    'HAProxy',
    /^[ \t]*(backend|listen)[ \t]+([\w.-]+([ \t]+\S*:\d+)?[ \t]*$|[\w.-]*(\{\{|\$|<)[^\n;]*$)/m,
    /^[ \t]*(server[ \t]+\S+[ \t][^\n;]*[:{$][^\n;]*$|balance[ \t]+(roundrobin|leastconn|source|first))|["'}][ \t]*server[ \t][^\n;]*:[\d{$]/m,
    API_PATTERN,
  ],
  ['nginx', /^[ \t]*proxy_pass\s/m, /\b1?6443\b/],
  ['nginx', /^[ \t]*proxy_pass[ \t]+(?!https?:|\s)/m, API_PATTERN],
  [
    'kube-vip',
    /(name"?: *["']?(cp_enable|vip_arp)\b|^[ \t]*(cp_enable|vip_arp):)|kube-vip\S* manifest (pod|daemonset)/m,
  ],
  ['kubeadm', /apiVersion"?: *["']?kubeadm\.k8s\.io\//, /kind"?: *["']?(Cluster|Init|Join)Configuration\b/],
  ['k0s', /apiVersion"?: *["']?k0s(ctl)?\.k0sproject\.io\//],
  ['Talos', /^[ \t]*machine:/m, /^[ \t]*vip:\s+ip:/m],
  ['Talos', /^[ \t]*cluster:/m, /^[ \t]*controlPlane:\s+endpoint:/m],
  // This row matches the input of talhelper and topf, which generate the files of Talos.
  ['Talos', /^clusterName:/m, /^(endpoint|clusterEndpoint):/m, /^nodes:/m],
  ['k3s or RKE2', /\b(tls-san|cluster-init)["']?[ \t]*[:=]|--(tls-san|cluster-init)\b/],
  // Nodes of RKE2 join through this port.
  ['k3s or RKE2', /\bserver["']?: *["']?https:\/\/.{1,200}:9345\b/],
];

export function isNeverConfiguration(file: string): boolean {
  return NEVER_CONFIGURATION_PATTERN.test(file);
}

/** The name is the only evidence for a file without readable text, such as an empty, binary or encrypted file. */
export function programsByFileName(file: string): ConfiguredProgram[] {
  return PROGRAM_BY_FILE_NAME.flatMap(([program, pattern]) => (pattern.test(basename(file)) ? program : []));
}

export function programsInText(file: string, text: string): ConfiguredProgram[] {
  const code = text.replaceAll(/^[ \t]*[#!].*/gm, '');
  const outline = outlinesOfYaml(code);
  return [
    ...new Set<ConfiguredProgram>([
      ...EVIDENCE.flatMap(([program, ...patterns]) =>
        patterns.every((pattern) => pattern.test(code)) ? program : [],
      ),
      ...(isTalosConfig(outline) && TALOS_CHECKED_KEY_PATTERN.test(code) ? (['Talos'] as const) : []),
      ...(isRancherConfig(file, outline) ? (['k3s or RKE2'] as const) : []),
    ]),
  ];
}

/**
 * Returns the top-level keys of each document in a text that may not be valid YAML. A key has the rest of its line as value, or a mapping
 * of all the keys that are indented below it.
 */
export function outlinesOfYaml(text: string): readonly Record<string, unknown>[] {
  return text.split(/^---/m).map(outlineOfDocument);
}

function outlineOfDocument(text: string): Record<string, unknown> {
  const outline = new Map<string, string | Map<string, string>>();
  let parent = '';
  for (const [, indent, key = '', rest = ''] of text.matchAll(
    /^([^\S\n]*)["']?([\w+-]+)["']?:(?!\S)(.*)/gm,
  )) {
    const value = rest.replace(/\s#.*/, '').replaceAll(/["']/g, '').trim();
    const section = outline.get(parent);
    if (indent === '') outline.set((parent = key), value);
    else if (section === '') outline.set(parent, new Map([[key, value]]));
    else if (section instanceof Map && !section.has(key)) section.set(key, value);
  }
  return Object.fromEntries(
    [...outline].map(([key, value]) => [key, value instanceof Map ? Object.fromEntries(value) : value]),
  );
}
