// Installs the guard (fixtures/guard) on the control-plane nodes. The guard is a service that stops keepalived on an unhealthy node, as the
// design document's operating rules require.
import { readFile } from 'node:fs/promises';
import { type HostPlan, hostsWithRole } from '../../../domain/description.ts';
import { GUARD_ROUNDS } from '../../../domain/guard-rounds.ts';
import { API_PORT } from '../../../domain/ports.ts';
import type { Plan } from '../../../domain/topology/topology.ts';
import { type ClusterContext, onEach } from '../context.ts';

const FILES = new URL('../../../../fixtures/guard/', import.meta.url);
const UNIT = 'holdfast-guard.service';

/** kubelet and keepalived must already be running, because the guard stops keepalived on a host where kubelet is not running. */
export async function startGuards(context: ClusterContext): Promise<void> {
  const { topology, signal } = context;
  const program = await readFile(new URL('holdfast-guard.sh', FILES));
  const unit = await readFile(new URL(UNIT, FILES));
  await onEach(context, hostsWithRole(topology, 'master'), async (host, plan) => {
    await host.upload('/usr/local/sbin/holdfast-guard', program, { mode: 0o755 });
    await host.upload(`/etc/systemd/system/${UNIT}`, unit);
    await host.upload('/etc/default/holdfast-guard', guardDefaults(topology, plan));
    const start = `systemctl enable --now --quiet ${UNIT} && systemctl is-active ${UNIT}`;
    await host.run(['sh', '-c', start], { signal, timeoutMs: 20_000 });
  });
}

/** Returns the content of /etc/default/holdfast-guard. */
export function guardDefaults(topology: Plan, host: HostPlan): string {
  const others = topology.hosts.filter((one) => one !== host);
  const addresses = (hosts: readonly HostPlan[]): string => hosts.map(({ address }) => address).join(' ');
  return `GUARD_MASTERS="${addresses(others.filter(({ roles }) => roles.includes('master')))}"
GUARD_OTHERS="${addresses(others.filter(({ roles }) => !roles.includes('master')))}"
GUARD_API_PORT=${API_PORT}
GUARD_INTERVAL_S=${GUARD_ROUNDS.intervalS}
GUARD_FALL=${GUARD_ROUNDS.fall}
GUARD_RISE=${GUARD_ROUNDS.rise}
`;
}
