// Finds the VIP, its interface and its names in the configuration of keepalived, kube-vip and kubeadm, or else in variables.
import { isIPv4 } from 'node:net';
import type { SourceTree } from '../../config/repository/source-tree.ts';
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
  readonly isKubeVip: boolean;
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
const VIP_VARIABLE_PATTERN =
  /(^|[._])((kube)?vip|(virtual|floating)_?ip|control_?plane_endpoint|(api(_?server)?|lb|load_?balancer)_(ip|endpoint))(_(ip|addr|address))?$/i;
const NAME_VARIABLE_PATTERN =
  /(vip|api|lb|load_?balancer|control_?plane|master).*_(fqdn|dns|dns_name|domain_name|hostname)$/i;
/** These belong to other addresses than that of the API. */
const OTHER_PURPOSE_PATTERN = /ingress|metallb|traefik/i;

function distinct(all: readonly Evidence[]): readonly Evidence[] {
  return all.filter(({ value }, index) => all.findIndex((one) => one.value === value) === index);
}

/** Removes the scheme, and the port or the prefix length. */
function hostOf({ value, source }: Evidence): Evidence {
  return { value: value.replace(/^https:\/\//, '').replace(/[:/].*/, ''), source };
}

export function findEndpoint(
  tree: SourceTree,
  paths: readonly string[],
  variables: Variables,
  hostAddresses: readonly string[],
): EndpointEvidence {
  const resolve = (text: string, source: string): readonly Evidence[] =>
    variables.resolve(text).map((value) => ({ value, source }));
  const filesOf = (program: RegExp): readonly string[] =>
    paths.filter((path) => !OTHER_PURPOSE_PATTERN.test(path) && program.test(tree.code(path)));
  const search = (program: RegExp, patterns: readonly RegExp[]): readonly Evidence[] =>
    filesOf(program).flatMap((path) =>
      patterns.flatMap((one) =>
        [...tree.code(path).matchAll(one)].flatMap(([, text = '']) => resolve(text, path)),
      ),
    );
  const named = (name: RegExp): readonly Evidence[] =>
    variables
      .matching(name)
      .filter((one) => !OTHER_PURPOSE_PATTERN.test(one.name))
      .flatMap((one) => resolve(one.value, `${one.name} in ${one.file}`).map(hostOf));
  const addressesIn = (found: readonly Evidence[]): readonly Evidence[] =>
    found.map(hostOf).filter(({ value }) => isLabAddress(value));
  const [ofKeepalived = [], ofKubeVip = []] = [KEEPALIVED, KUBE_VIP].map((one) =>
    addressesIn(search(one.file, one.address)),
  );
  const endpoints = search(/kubeadm/, ENDPOINT_PATTERNS).map(hostOf);
  const held = [...ofKeepalived, ...ofKubeVip];
  const agreed = held.filter(({ value }) => endpoints.some((one) => one.value === value));
  const ofVariables = addressesIn(named(VIP_VARIABLE_PATTERN)).filter(
    ({ value }) => !hostAddresses.includes(value),
  );
  const isKubeVip =
    ofKeepalived.length === 0 &&
    (ofKubeVip.length > 0 || (filesOf(KEEPALIVED.file).length === 0 && filesOf(KUBE_VIP.file).length > 0));
  const program = isKubeVip ? KUBE_VIP : KEEPALIVED;
  return {
    addresses: distinct(
      [agreed, held, addressesIn(endpoints), ofVariables].find(({ length }) => length > 0) ?? [],
    ),
    isKubeVip,
    // An interface that comes from facts or from a command fits any name.
    interfaces: distinct(
      search(program.file, program.interface).filter(({ value }) => /^(?!lo$)[a-z][\w.-]{1,14}$/.test(value)),
    ),
    names: distinct(
      [...endpoints, ...named(NAME_VARIABLE_PATTERN)].filter(
        ({ value }) => /^[a-z][a-z\d.-]+$/i.test(value) && !isIPv4(value) && value !== 'localhost',
      ),
    ),
  };
}
