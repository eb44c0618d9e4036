// Reads the settings of a vrrp_instance that need more parsing than a single word or number.
import ipaddr from 'ipaddr.js';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import type { KeepalivedBlockSettings } from './keepalived-settings.ts';
import type { KeepalivedConfNode } from './keepalived-syntax.ts';

/** Returns undefined if `state` is not set. If it is set several times, MASTER wins over BACKUP. */
export function readInitialVrrpState(settings: KeepalivedBlockSettings): VrrpInstance['state'] | undefined {
  const states = settings.nodes.filter(({ keyword }) => keyword === 'state');
  for (const state of states) {
    // keepalived treats other words, such as SLAVE, as BACKUP.
    if (!['MASTER', 'BACKUP'].includes(state.words[0] ?? ''))
      settings.ignored(state, 'the state is MASTER or BACKUP, which is the default', 'note');
  }
  if (states.length === 0) return undefined;
  return states.some(({ words }) => words[0] === 'MASTER') ? 'MASTER' : 'BACKUP';
}

/** The addresses of a virtual_ipaddress block, with their prefix length if the file has one. */
export function readVirtualAddresses(block: KeepalivedBlockSettings): readonly string[] {
  const valid = block.nodes.filter((node) => {
    const isValid = ipaddr.isValid(node.keyword.split('/')[0] ?? '');
    if (!isValid) block.ignored(node, 'virtual_ipaddress takes IP addresses');
    return isValid;
  });
  const isIpv6 = valid[0]?.keyword.includes(':');
  return valid.flatMap((node) => {
    if (node.keyword.includes(':') === isIpv6) return [node.keyword];
    block.ignored(node, 'all addresses of a vrrp_instance are IPv4, or all are IPv6');
    return [];
  });
}

export function readUnicastPeers({ nodes, remark }: KeepalivedBlockSettings): readonly string[] {
  for (const node of nodes.filter(({ words: [next = ''] }) => /[.:]/.test(next) && ipaddr.isValid(next))) {
    remark(node, {
      id: 'peers-on-one-line',
      severity: 'mistake',
      what: 'a line of unicast_peer has several addresses',
      consequence: 'only the first gets adverts, so the others take the VIP too',
      remedy: 'put each on a line of its own',
    });
  }
  return nodes.map(({ keyword }) => keyword);
}

/**
 * Reports missing settings, without which `keepalived -t` fails.
 * @param open the keywords whose values are placeholders
 */
export function reportMissingSettings(
  instance: KeepalivedConfNode,
  own: KeepalivedBlockSettings,
  open: ReadonlySet<string>,
): void {
  const login = own.in('authentication');
  const hasPassword = login.nodes.some(({ keyword, words }) => keyword === 'auth_pass' && words.length > 0);
  const missing = [
    !own.has('interface') && !own.has('unicast_peer') && ['interface', 'keepalived does not start it'],
    own.in('virtual_ipaddress').nodes.length === 0 &&
      !own.has('no_virtual_ipaddress') && ['virtual_ipaddress', 'it moves no address'],
    login.has('auth_type') && !hasPassword && ['auth_pass', 'keepalived ignores its authentication'],
  ];
  for (const [name = '', consequence = ''] of missing.filter((one) => one !== false)) {
    if (open.has(name)) continue;
    own.remark(instance, {
      id: 'instance-incomplete',
      severity: 'mistake',
      what: `vrrp_instance ${instance.words[0] ?? ''} has no ${name}`,
      consequence,
      remedy: `add the ${name}`,
    });
  }
}

/** VRRP uses only this many bytes of the password (RFC 2338, section 5.3.6.2). */
const AUTH_PASS_BYTES = 8;

/** Returns "<type> <password>", or undefined if either is missing or the type is invalid. */
export function readAuthentication(block: KeepalivedBlockSettings): string | undefined {
  const setting = block.nodes.findLast(({ keyword }) => keyword === 'auth_pass');
  const type = block.nodes.findLast(({ keyword }) => keyword === 'auth_type');
  const password = setting?.words[0] ?? '';
  if (!type || password === '') return undefined;
  if (!['PASS', 'AH'].includes(type.words[0] ?? '')) {
    block.ignored(type, 'auth_type is PASS or AH');
    return undefined;
  }
  if (setting && password.length > AUTH_PASS_BYTES) {
    block.remark(setting, {
      id: 'auth-pass-cut',
      severity: 'note',
      what: `auth_pass has ${password.length} characters`,
      consequence: `only the first ${AUTH_PASS_BYTES} are used, so passwords that differ only after that are equal`,
      remedy: `keep only its first ${AUTH_PASS_BYTES} characters`,
    });
  }
  return `${type.words[0] ?? ''} ${password.slice(0, AUTH_PASS_BYTES)}`;
}
