// Checks keepalived's IPVS load balancer: the virtual_server blocks and the health checks of their real servers.
import { API_PORT } from '../../domain/ports.ts';
import { isK0sVrrpInstance } from '../../domain/vrrp.ts';
import { type ReportConfFinding, KeepalivedBlockSettings } from './keepalived-settings.ts';
import type { KeepalivedConfNode } from './keepalived-syntax.ts';

/**
 * Returns true if a virtual_server with health checks serves one of the addresses. A virtual_server that uses a firewall mark or a group is
 * assumed to do so.
 */
export function hasCheckedVirtualServer(
  virtualAddresses: readonly string[],
  nodes: readonly KeepalivedConfNode[],
): boolean {
  const addresses = virtualAddresses.map((address) => address.split('/')[0]);
  return nodes.some(
    ({ keyword, words: [target = ''], children }) =>
      keyword === 'virtual_server' &&
      (target === 'fwmark' || target === 'group' || addresses.length === 0 || addresses.includes(target)) &&
      children.some((server) => server.keyword === 'real_server' && server.children.some(isHealthCheck)),
  );
}

function isHealthCheck({ keyword }: KeepalivedConfNode): boolean {
  return /_(CHECK|GET)$/.test(keyword);
}

export function reportVirtualServerProblems(
  nodes: readonly KeepalivedConfNode[],
  remark: ReportConfFinding,
): void {
  if (nodes.some(({ words: [name = ''] }) => isK0sVrrpInstance(name))) return;
  for (const node of nodes.filter(({ keyword }) => keyword === 'virtual_server')) {
    reportForwardingProblems(node, nodes, remark);
    const checks = node.children
      .filter(({ keyword, words: [, port] }) => keyword === 'real_server' && Number(port) === API_PORT)
      .flatMap(({ children }) => children.filter(isHealthCheck));
    if (checks.length === 0 || checks.some(({ keyword }) => keyword !== 'TCP_CHECK')) continue;
    remark(node, {
      id: 'real-server-checks-port-only',
      severity: 'weakness',
      what: `the checks of virtual_server ${node.words.join(' ')} only open a connection`,
      consequence: 'an apiserver that hangs or has lost etcd still gets clients',
      remedy:
        'if the apiservers answer /readyz without credentials, replace TCP_CHECK by SSL_GET with a url of path /readyz and status_code 200',
    });
  }
}

/** The IPVS scheduling algorithms that keepalived accepts. */
const IPVS_SCHEDULERS = [
  'rr',
  'wrr',
  'lc',
  'wlc',
  'lblc',
  'lblcr',
  'sh',
  'mh',
  'dh',
  'fo',
  'ovf',
  'sed',
  'nq',
  'twos',
];

function reportForwardingProblems(
  server: KeepalivedConfNode,
  nodes: readonly KeepalivedConfNode[],
  remark: ReportConfFinding,
): void {
  const settings = new KeepalivedBlockSettings(server.children, remark);
  for (const setting of server.children.filter(({ keyword }) => /^(lb_algo|lvs_sched)$/.test(keyword))) {
    if (!IPVS_SCHEDULERS.includes(setting.words[0] ?? ''))
      settings.ignored(setting, `the schedulers are ${IPVS_SCHEDULERS.join(', ')}`);
  }
  const instances = nodes
    .filter(({ keyword }) => keyword === 'vrrp_instance')
    .flatMap(({ children }) => children);
  const own = instances.flatMap(({ keyword, words }) =>
    /^(unicast|mcast)_src_ip$/.test(keyword) ? words : [],
  );
  const isRealServer = server.children.some(
    ({ keyword, words: [address = ''] }) => keyword === 'real_server' && own.includes(address),
  );
  const method = settings.text('lb_kind') ?? settings.text('lvs_method');
  if (!isRealServer || method !== 'DR' || server.words[0] === 'fwmark') return;
  remark(server, {
    id: 'directors-loop',
    severity: 'weakness',
    what: `this host both balances virtual_server ${server.words.join(' ')} by direct routing, and is one of its real servers`,
    consequence:
      'if the standbys have the same rules, they pass packets back and forth, and some clients hang',
    remedy:
      'balance by fwmark, and mark only packets that do not come from the other hosts; or use HAProxy instead',
    seenIn: ['https://github.com/k0sproject/k0s/issues/5178'],
  });
}
