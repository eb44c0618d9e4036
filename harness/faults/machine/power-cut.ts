// Cuts the power of hosts, for the faults power-off and reboot, and checks that they fall silent.
import type { Duplex } from 'node:stream';
import type { Description, HostRole } from '../../domain/description.ts';
import { ETCD_PORT } from '../../domain/ports.ts';
import type { Power, PreparedPowerCut } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import { sleepFor, withTimeout } from '../../util/wait.ts';
import type { FaultCall, InjectionResult } from '../fault.ts';

/** A host that another fault has cut off must not delay its power cut for longer. */
const CONNECT_TIMEOUT_MS = 1_000;
/** The time for the end of a connection to get from the observer to holdfast. */
const CLOSE_NOTICE_MS = 200;

/** For each role, the port of a server that lets a new connection idle for half a minute or more. */
const IDLE_PORT_BY_ROLE: Readonly<Record<HostRole, (topology: Description) => number>> = {
  master: ({ cluster }) => cluster.apiPort,
  etcd: ({ cluster }) => cluster.etcd.port ?? ETCD_PORT,
  node: () => 10_250,
  balancer: () => 22,
};

/** Arms the watchdog, and then cuts the power of all targets at once. */
export async function cutPower(call: FaultCall): Promise<InjectionResult> {
  const { testbed, id, targets, limitMs } = call;
  const preparing = targets.map((target) => prepareCut(testbed.power(target)));
  const connecting = Promise.all(targets.map((target) => openIdleConnections(call, target)));
  try {
    const [cuts, connections] = await Promise.all([
      Promise.all(preparing),
      connecting,
      testbed.watchdog.arm(id, targets, limitMs),
    ]);
    const idle = connections.map((all) => all.filter(isOpen));
    const fromNs = process.hrtime.bigint();
    const ofDisks = await Promise.all(cuts.map((one) => one.cut()));
    const toNs = process.hrtime.bigint();
    await sleepFor(CLOSE_NOTICE_MS);
    const silences = targets.map((target, index) => checkSilence(call, target, idle[index] ?? []));
    return {
      fromNs,
      toNs,
      evidence: silences.filter((one) => typeof one !== 'string'),
      caveats: [...silences.filter((one) => typeof one === 'string'), ...ofDisks.flat()],
    };
  } finally {
    for (const one of await Promise.allSettled(preparing)) if (one.status === 'fulfilled') one.value.cancel();
    for (const connection of (await connecting).flat()) connection.destroy();
  }
}

async function prepareCut(power: Power): Promise<PreparedPowerCut> {
  return (await power.prepareCut?.()) ?? { cut: () => power.off().then(() => []), cancel: () => undefined };
}

/** Leaves out the servers that cannot be reached, for example because of another fault. */
async function openIdleConnections({ testbed, topology }: FaultCall, target: string): Promise<Duplex[]> {
  const { address = '', roles = [] } = topology.hosts.find(({ name }) => name === target) ?? {};
  const attempts = roles.map(async (role) => {
    const opening = testbed.observer.dial(address, IDLE_PORT_BY_ROLE[role](topology));
    try {
      const connection = await withTimeout('an idle connection', CONNECT_TIMEOUT_MS, opening);
      return connection.on('error', () => undefined).resume();
    } catch {
      opening.then((late) => late.destroy()).catch(() => undefined);
      return [];
    }
  });
  return (await Promise.all(attempts)).flat();
}

function isOpen({ destroyed, readableEnded }: Duplex): boolean {
  return !destroyed && !readableEnded;
}

/**
 * A machine without power cannot close a connection, so a closed one shows that the cut was too gentle. The user's own power command is
 * the fault that the user asked for, so it only gets a caveat.
 * @returns the evidence, or a caveat
 */
function checkSilence({ topology }: FaultCall, target: string, idle: readonly Duplex[]): Evidence | string {
  if (idle.length === 0)
    return `the silence of ${target} was not checked: it accepted no connection from the observer before its power cut`;
  const holds = idle.every(isOpen);
  if (!holds && topology.hosts.some(({ name, power }) => name === target && power))
    return `power.off of ${target} is gentler than a power cut: it closed an open connection, so peers learned of the failure early`;
  return {
    witness: 'idle connection from the observer',
    holds,
    detail: holds
      ? `${target} did not close it`
      : `${target} closed it, which a host without power cannot do`,
  };
}
