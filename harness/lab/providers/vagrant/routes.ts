// Lists the networks to which this machine has a route. Virtual machines must avoid them, because the machine gets an address in their
// network.
import { runLocal } from '../../../hosts/local.ts';
import type { TakenNetwork } from '../containers/instances.ts';

export async function routedNetworks(): Promise<readonly TakenNetwork[]> {
  return parseRoutes((await runLocal(['sh', '-c', 'PATH=$PATH:/usr/sbin:/sbin ip -4 -j route'])).stdout);
}

/** Parses `ip -4 -j route`, without the default route. */
export function parseRoutes(json: string): readonly TakenNetwork[] {
  const routes = JSON.parse(json || '[]') as readonly { readonly dst: string; readonly dev?: string }[];
  return routes
    .filter(({ dst }) => dst !== 'default')
    .map(({ dst, dev }) => ({
      cidr: dst.includes('/') ? dst : `${dst}/32`,
      holder: `a route of this machine (${dev ?? 'no interface'})`,
    }));
}
