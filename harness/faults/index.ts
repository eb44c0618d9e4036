// The list of all faults. To add a fault, create its file, and list the fault here and in domain/fault-kinds.ts.
import type { HostFaultKind, ProcessFaultKind } from '../domain/fault-kinds.ts';
import { unknownNameError } from '../util/suggest.ts';
import { apiFlood } from './api/api-flood.ts';
import { drain } from './api/drain.ts';
import { expiredCerts } from './api/expired-certs.ts';
import { leaveCluster } from './api/leave-cluster.ts';
import { webhookSilent } from './api/webhook-silent.ts';
import { etcdDataLost } from './etcd/etcd-data-lost.ts';
import { etcdDefragment } from './etcd/etcd-defragment.ts';
import { etcdFull } from './etcd/etcd-full.ts';
import type { Fault } from './fault.ts';
import { clockStep } from './machine/clock-step.ts';
import { cpuHog } from './machine/cpu-hog.ts';
import { destroyHost } from './machine/destroy-host.ts';
import { diskFull } from './machine/disk-full.ts';
import { diskSlow } from './machine/disk-slow.ts';
import { freeze } from './machine/freeze.ts';
import { memoryPressure } from './machine/memory-pressure.ts';
import { powerOff } from './machine/power-off.ts';
import { reboot } from './machine/reboot.ts';
import { bandwidth } from './network/bandwidth.ts';
import { cutLink } from './network/cut-link.ts';
import { delay } from './network/delay.ts';
import { dropVrrp } from './network/drop-vrrp.ts';
import { flapLink } from './network/flap-link.ts';
import { interfaceDown } from './network/interface-down.ts';
import { isolateHost } from './network/isolate-host.ts';
import { largePacketsLost } from './network/large-packets-lost.ts';
import { packetLoss } from './network/packet-loss.ts';
import { partition } from './network/partition.ts';
import { crashLoop } from './process/crash-loop.ts';
import { killProcess } from './process/kill-process.ts';
import { pauseProcess } from './process/pause-process.ts';
import { stopProcess } from './process/stop-process.ts';

const faults = [
  killProcess,
  stopProcess,
  pauseProcess,
  crashLoop,
  powerOff,
  destroyHost,
  reboot,
  freeze,
  cpuHog,
  memoryPressure,
  diskFull,
  diskSlow,
  etcdDataLost,
  etcdFull,
  etcdDefragment,
  expiredCerts,
  clockStep,
  isolateHost,
  partition,
  cutLink,
  dropVrrp,
  flapLink,
  packetLoss,
  largePacketsLost,
  bandwidth,
  delay,
  interfaceDown,
  leaveCluster,
  drain,
  webhookSilent,
  apiFlood,
] satisfies readonly Fault<ProcessFaultKind | HostFaultKind>[];

export type KnownFault = (typeof faults)[number];
export type FaultName = KnownFault['name'];
export const FAULTS: readonly Fault[] = faults;

/** @throws UsageError for an unknown name; the error lists the known faults */
export function faultByName(name: string): Fault {
  const fault = FAULTS.find((one) => one.name === name);
  if (fault) return fault;
  throw unknownNameError(
    'fault',
    name,
    FAULTS.map((one) => one.name),
  );
}
