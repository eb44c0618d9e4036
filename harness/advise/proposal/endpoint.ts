// Finds the VIP, its interface and its names in the configuration of keepalived, kube-vip and kubeadm.
import type { SourceTree } from './source-tree.ts';
import { isLabAddress } from './hosts.ts';
import type { Variables } from './variables.ts';

export interface Evidence {
  readonly value: string;
  /** The file or variable that has the value. */
  readonly source: string;
}

export interface EndpointEvidence {
  /** The addresses that may be the VIP. */
  readonly addresses: readonly Evidence[];
  readonly interfaces: readonly Evidence[];
  readonly names: readonly Evidence[];
}

/** A word, in which a reference to a variable may have spaces. */
const WORD = String.raw`["']?((?:\{\{.*?\}\}|[^\s"'])+)`;
const pattern = (before: string): RegExp => new RegExp(`${before}${WORD}`, 'gm');

const KEEPALIVED = {
  file: /vrrp_instance/,
  address: [pattern(String.raw`virtual_ipaddress\s*\{\s*`)],
  interface: [pattern(String.raw`^[ \t]*interface[ \t]+`)],
};
const KUBE_VIP = {
  file: /kube-vip/,
  address: [pattern('--(?:address|vip)[ =]+'), pattern(String.raw`name: (?:vip_)?address\s+value: `)],
  interface: [pattern('--interface[ =]+'), pattern(String.raw`name: vip_interface\s+value: `)],
};
const ENDPOINT_PATTERNS = [pattern('--control-plane-endpoint[ =]+'), pattern('controlPlaneEndpoint: +')];
/** These belong to other addresses than that of the API. */
const OTHER_PURPOSE_PATTERN = /ingress|metallb|traefik/i;

function distinct(all: readonly Evidence[]): readonly Evidence[] {
  return all.filter(({ value }, index) => all.findIndex((one) => one.value === value) === index);
}

/** Removes the scheme, and the port or the prefix length. */
function hostOf({ value, source }: Evidence): Evidence {
  return { value: value.replace(/^https:\/\//, '').replace(/[:/].*/, ''), source };
}

/** @param inline commands that are in no file */
export function findEndpoint(
  tree: SourceTree,
  paths: readonly string[],
  variables: Variables,
  inline = '',
): EndpointEvidence {
  const texts = [
    ...paths
      .filter((path) => !OTHER_PURPOSE_PATTERN.test(path))
      .map((path) => [path, tree.code(path)] as const),
    ['the Vagrantfile', inline] as const,
  ];
  const search = (program: RegExp, patterns: readonly RegExp[]): readonly Evidence[] =>
    texts
      .filter(([, text]) => program.test(text))
      .flatMap(([source, text]) =>
        patterns.flatMap((one) =>
          [...text.matchAll(one)].flatMap(([, word = '']) =>
            variables.resolve(word).map((value) => ({ value, source })),
          ),
        ),
      );
  const addressesIn = (found: readonly Evidence[]): readonly Evidence[] =>
    found.map(hostOf).filter(({ value }) => isLabAddress(value));
  const endpoints = search(/kubeadm/, ENDPOINT_PATTERNS).map(hostOf);
  const held = [KEEPALIVED, KUBE_VIP].flatMap((one) => addressesIn(search(one.file, one.address)));
  return {
    // If kubeadm names an address, that is the endpoint, whatever else a host holds.
    addresses: distinct([addressesIn(endpoints), held].find(({ length }) => length > 0) ?? []),
    // An interface that comes from facts or from a command fits any name.
    interfaces: distinct(
      [KEEPALIVED, KUBE_VIP]
        .flatMap((one) => search(one.file, one.interface))
        .filter(({ value }) => /^(?!lo$)[a-z][\w.-]{1,14}$/.test(value)),
    ),
    names: distinct(
      endpoints.filter(({ value }) => /^[a-z][a-z\d.-]+$/i.test(value) && value !== 'localhost'),
    ),
  };
}
