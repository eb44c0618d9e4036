// The remedy for every cause in which the mask of the VIP makes it the source of connections.
import type { Description } from '../../../domain/description.ts';

export function maskRemedy({ address, prefixLength }: Description['vip']): string {
  return `Configure the VIP as ${address}/32 (now /${prefixLength}): its holder then connects from its own address.`;
}
