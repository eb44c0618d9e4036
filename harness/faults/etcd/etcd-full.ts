// This fault makes etcd refuse writes, as it does when its space quota is reached.
//
// At the quota, etcd raises the NOSPACE alarm, and all members refuse writes until the alarm is disarmed (etcd.io, "Space quota"). The
// fault raises the same alarm through etcd's API. It writes no data and keeps the quota, so the undo only has to disarm the alarm.
import { readEtcdAlarms, queryEtcdGateway } from '../../kube/etcd.ts';
import { etcdShellFunction } from '../../domain/etcd-shell.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstUnavailableReason, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { UNDO_FOLDER, durableWriteCommand } from '../undo/undo-script.ts';

const LIST_ALARMS_COMMAND = `etcd maintenance/alarm '{"action": "GET"}'`;

export const etcdFull = defineHostFault({
  name: 'etcd-full',
  summary: 'Makes etcd refuse every write, with the alarm that it raises when its space quota is reached.',
  effect: () => ({ etcdRefusesWrites: true }),
  unavailable: firstUnavailableReason(whyCannotRaiseAlarm),
  scripts: ({ topology, targets, id }) =>
    targets.map((host) => ({
      host,
      inject: `${etcdShellFunction(topology, host)}
etcd maintenance/status '{}' | sed -n 's/.*"member_id": *"\\([0-9]*\\)".*/\\1/p' | ${durableWriteCommand(memberIdFile(id))}
[ -s ${memberIdFile(id)} ] || { echo "etcd does not answer" >&2; exit 1; }
${noSpaceAlarmCommand('ACTIVATE', id)} | grep -q '"alarm": *"NOSPACE"'`,
      // The undo fails, and is retried, until etcd has quorum. It tells a list of alarms from an error by the `header` field, which errors
      // lack.
      undo: `if [ -s ${memberIdFile(id)} ]; then
  ${etcdShellFunction(topology, host)}
  ${noSpaceAlarmCommand('DEACTIVATE', id)} > /dev/null
  alarms=$(${LIST_ALARMS_COMMAND} | tr -d ' \\n')
  case $alarms in *'"memberID":"'$(cat ${memberIdFile(id)})'"'*) exit 1 ;; *'"header":{'*'}') ;; *) exit 1 ;; esac
fi
rm -f ${memberIdFile(id)}`,
    })),
  evidence: checkEachTarget(checkNoSpaceAlarm, checkWriteRejected),

  remains: checkEachTarget(checkNoSpaceAlarm),
});

function memberIdFile(id: string): string {
  return `${UNDO_FOLDER}/${id}.member`;
}

function noSpaceAlarmCommand(action: 'ACTIVATE' | 'DEACTIVATE', id: string): string {
  return `etcd maintenance/alarm '{"action": "${action}", "alarm": "NOSPACE", "memberID": "'$(cat ${memberIdFile(id)})'"}'`;
}

/** The fault is refused if etcd already has an alarm, because the undo must not disarm a real alarm. */
async function whyCannotRaiseAlarm(
  { testbed, topology }: FaultCall,
  target: string,
): Promise<string | undefined> {
  if (topology.hosts.find(({ name }) => name === target)?.etcdDataDir === undefined)
    return `${target} does not run etcd`;
  const { alarms = [], message } = await readEtcdAlarms(testbed, target);
  if (message !== undefined) return `${target}: etcd does not answer requests in JSON (/v3): ${message}`;
  return alarms.length > 0 ? `${target}: etcd already has an alarm` : undefined;
}

async function checkNoSpaceAlarm({ testbed }: FaultCall, target: string): Promise<Evidence> {
  const { alarms = [], message } = await readEtcdAlarms(testbed, target);
  const holds = alarms.some(({ alarm }) => alarm === 'NOSPACE');
  return {
    witness: `etcd on ${target}`,
    holds,
    detail: message ?? `${holds ? 'has' : 'does not have'} the alarm NOSPACE`,
  };
}

/** The test write is a one-second lease, which leaves nothing behind if etcd accepts it. */
async function checkWriteRejected({ testbed }: FaultCall, target: string): Promise<Evidence> {
  const { message = 'succeeded' } = await queryEtcdGateway(testbed, target, 'lease/grant', '{"TTL": "1"}');
  return {
    witness: `a write on ${target}`,
    holds: message.includes('space exceeded'),
    detail: message,
  };
}
