// The form of etcd-data-lost in a drill: the data stays lost until the user's repair restores it.
//
// The member's unit or manifest stays as it is, because a runbook expects to find it. A member with an empty folder would restart and found
// a new cluster, so an unreadable database takes the place of the data, as after a corruption of the disk.
import type { Evidence } from '../../record/events.ts';
import type { FaultCall, FaultPlan, HostFaultScripts } from '../fault.ts';
import { printPidsCommand } from '../process/processes.ts';

export function corruptDataScripts({ topology }: FaultPlan, host: string, member: string): HostFaultScripts {
  return {
    host,
    inject: `[ -d ${member}/wal ] || { echo "no data of etcd in ${member}" >&2; exit 1; }
pids=$(${printPidsCommand('etcd', topology)})
kill -s STOP $pids
find ${member} -mindepth 1 -delete
mkdir ${member}/snap
head -c 65536 /dev/urandom > ${member}/snap/db
chown -R --reference=${member} ${member}
kill -s KILL $pids`,
    undo: ':',
  };
}

export async function checkDataGone({ testbed }: FaultCall, host: string, member: string): Promise<Evidence> {
  const { stdout } = await testbed.host(host).run(['sh', '-c', `find ${member} -name '*.wal' | wc -l`]);
  const logs = Number(stdout);
  return { witness: `disk of ${host}`, holds: logs === 0, detail: `${logs} log files of etcd in ${member}` };
}
