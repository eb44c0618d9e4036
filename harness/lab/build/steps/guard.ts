// Installs the guard (fixtures/guard) on the control-plane nodes. The guard is a service that stops keepalived on an unhealthy node, as the
// design document's operating rules require.
import { readFile } from 'node:fs/promises';
import { type HostPlan, hostsWithRole } from '../../../domain/description.ts';
import { GUARD_TIMING } from '../../../domain/guard-rounds.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { type LabStepContext, runOnEachHost } from '../context.ts';

const GUARD_FIXTURES_FOLDER = new URL('../../../../fixtures/guard/', import.meta.url);
const GUARD_UNIT_NAME = 'holdfast-guard.service';

/** kubelet and keepalived must already be running, because the guard stops keepalived on a host where kubelet is not running. */
export async function startGuards(context: LabStepContext): Promise<void> {
  const { topology, signal } = context;
  const program = await readFile(new URL('holdfast-guard.sh', GUARD_FIXTURES_FOLDER));
  const unit = await readFile(new URL(GUARD_UNIT_NAME, GUARD_FIXTURES_FOLDER));
  await runOnEachHost(context, hostsWithRole(topology, 'master'), async (host, plan) => {
    await host.upload('/usr/local/sbin/holdfast-guard', program, { mode: 0o755 });
    await host.upload(`/etc/systemd/system/${GUARD_UNIT_NAME}`, unit);
    await host.upload('/etc/default/holdfast-guard', guardEnvironmentFile(topology, plan));
    const start = `systemctl enable --now --quiet ${GUARD_UNIT_NAME} && systemctl is-active ${GUARD_UNIT_NAME}`;
    await host.run(['sh', '-c', start], { signal, timeoutMs: 20_000 });
  });
}

/** Returns the content of /etc/default/holdfast-guard. */
export function guardEnvironmentFile(topology: DescribedTopology, host: HostPlan): string {
  const others = topology.hosts.filter((one) => one !== host);
  const addresses = (hosts: readonly HostPlan[]): string => hosts.map(({ address }) => address).join(' ');
  return `GUARD_MASTERS="${addresses(others.filter(({ roles }) => roles.includes('master')))}"
GUARD_OTHERS="${addresses(others.filter(({ roles }) => !roles.includes('master')))}"
GUARD_API_PORT=${topology.cluster.apiPort}
GUARD_INTERVAL_S=${GUARD_TIMING.intervalS}
GUARD_FALL=${GUARD_TIMING.fall}
GUARD_RISE=${GUARD_TIMING.rise}
`;
}
