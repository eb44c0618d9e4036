// The load balancer in keepalived.conf: virtual_server, and the checks of each real_server.
import { API_PORT } from '../../model/ports.ts';
import { isOfK0s } from '../../model/vrrp.ts';
import type { Remark } from './keepalived-settings.ts';
import type { ConfNode } from './keepalived-syntax.ts';

/** Whether a virtual_server with health checks uses one of the addresses, or firewall marks or a group. */
export function balances(virtualAddresses: readonly string[], nodes: readonly ConfNode[]): boolean {
  const addresses = virtualAddresses.map((address) => address.split('/')[0]);
  return nodes.some(
    ({ keyword, words: [target = ''], children }) =>
      keyword === 'virtual_server' &&
      (target === 'fwmark' || target === 'group' || addresses.length === 0 || addresses.includes(target)) &&
      children.some((server) => server.keyword === 'real_server' && server.children.some(isHealthCheck)),
  );
}

function isHealthCheck({ keyword }: ConfNode): boolean {
  return /_(CHECK|GET)$/.test(keyword);
}

export function remarkOnRealServers(nodes: readonly ConfNode[], remark: Remark): void {
  if (nodes.some(({ words: [name = ''] }) => isOfK0s(name))) return;
  for (const node of nodes.filter(({ keyword }) => keyword === 'virtual_server')) {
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
