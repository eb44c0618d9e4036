// Lists the networks to which this machine has a route. Virtual machines must avoid them, because the machine gets an address in their
// network.
import { runLocal } from '../../../hosts/local.ts';
import type { TakenNetwork } from '../containers/instances.ts';

export async function routedNetworks(): Promise<readonly TakenNetwork[]> {
  return parseRoutes((await runLocal(['sh', '-c', 'PATH=$PATH:/usr/sbin:/sbin ip -4 -j route'])).stdout);
}

/** No private network is larger. A VPN replaces the default route with larger networks, such as 0.0.0.0/1 and 128.0.0.0/1. */
const SHORTEST_PRIVATE_PREFIX = 8;

/** Parses `ip -4 -j route`, without the default route and its replacements. */
export function parseRoutes(json: string): readonly TakenNetwork[] {
  const routes = JSON.parse(json || '[]') as readonly { readonly dst: string; readonly dev?: string }[];
  return routes
    .filter(({ dst }) => dst !== 'default' && Number(dst.split('/')[1] ?? 32) >= SHORTEST_PRIVATE_PREFIX)
    .map(({ dst, dev }) => ({
      cidr: dst.includes('/') ? dst : `${dst}/32`,
      holder: `a route of this machine (${dev ?? 'no interface'})`,
    }));
}
