// The remedy for all causes in which the VIP's netmask makes the VIP the source address of outgoing connections.
import type { Description } from '../../../../domain/description.ts';

export function vipNetmaskRemedy({ address, prefixLength }: Description['vip']): string {
  return `Configure the VIP as ${address}/32 (now /${prefixLength}): its holder then connects from its own address.`;
}
