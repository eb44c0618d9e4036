// Generates the haproxy.cfg for a topology's load balancer. Labs run this file, and predictions take their timings from it.
import type { HostPlan } from '../../domain/description.ts';
import { API_PORT } from '../../domain/ports.ts';
import type { HaproxyPlan } from '../../domain/topology/topology.ts';

export function renderHaproxyCfg(
  { port, intervalS, fall }: HaproxyPlan,
  masters: readonly Pick<HostPlan, 'name' | 'address'>[],
  apiPort = API_PORT,
): string {
  return `global
    maxconn 4000
    nbthread 1

defaults
    mode tcp
    timeout connect ${intervalS}s
    timeout client 1h
    timeout server 1h
    retries 3
    option redispatch 1

listen api
    bind :${port}
    balance roundrobin
    option httpchk GET /readyz
    default-server check check-ssl verify none inter ${intervalS}s fall ${fall} on-marked-down shutdown-sessions
${masters.map(({ name, address }) => `    server ${name} ${address}:${apiPort}\n`).join('')}`;
}
